package scenarios

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// codeBlock matches a block of YAML or shell code in Markdown, indented or not. The groups are its
// indentation, language and text.
var codeBlock = regexp.MustCompile("(?ms)^( *)```(yaml|sh)\n(.*?)^ *```$")

// websitePages returns the text of each page by its path below website/content.
func websitePages(t *testing.T) map[string]string {
	t.Helper()
	content, pages := os.DirFS("../../../website/content"), map[string]string{}
	err := fs.WalkDir(content, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".md") {
			return err
		}
		text, err := fs.ReadFile(content, name)
		pages[name] = string(text)
		return err
	})
	if err != nil || len(pages) < 20 {
		t.Fatalf("found %d pages, error %v", len(pages), err)
	}
	return pages
}

// Readers must be able to apply the manifests on the website: no object has an unknown field, and
// config.Parse reports no problem.
func TestManifestsOfTheWebsiteAreValid(t *testing.T) {
	pages := websitePages(t)
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.apply(strings.Join(manifestsOf(pages[name]), "\n---\n"))
			_, problems := config.Parse(c.configuration())
			for _, problem := range problems {
				t.Error(problem)
			}
		})
	}
}

// Readers come to a how-to with the pool and the advertisement of the page Start.
func TestPoolsOfTheHowTosFitThePageStart(t *testing.T) {
	pages := websitePages(t)
	testedBy := regexp.MustCompile(` \{tested=.*\}`)
	for name, page := range pages {
		if !strings.HasPrefix(name, "docs/how-to/") || !strings.Contains(page, "kind: IPAddressPool") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			both := pages["docs/start/_index.md"] + testedBy.ReplaceAllString(page, "")
			for _, manifest := range manifestsOf(both) {
				c.apply(manifest)
			}
			parsed, problems := config.Parse(c.configuration())
			for _, problem := range problems {
				t.Error(problem)
			}
			var advertised []lb.PoolName
			for _, a := range parsed.L2Advertisements {
				advertised = append(advertised, a.Pools...)
			}
			for _, a := range parsed.BGPAdvertisements {
				advertised = append(advertised, a.Pools...)
			}
			for _, pool := range parsed.Pools {
				if pool.Nodes == nil && !pool.AnnouncedExternally && !slices.Contains(advertised, pool.Name) {
					t.Errorf("no advertisement selects the pool %s", pool.Name)
				}
			}
		})
	}
}

// No test can apply the configuration files of other projects, such as Talos and k3s. This test
// checks only that their YAML is well-formed.
func TestYAMLOfTheWebsiteIsWellFormed(t *testing.T) {
	for name, page := range websitePages(t) {
		for _, document := range documentsOf(page, "yaml") {
			if _, err := yaml.YAMLToJSONStrict([]byte(document)); err != nil {
				t.Errorf("website/content/%s: %v", name, err)
			}
		}
	}
}

// documentsOf returns a page's code blocks in the given languages, split at YAML document separators.
func documentsOf(page string, languages ...string) (documents []string) {
	for _, block := range codeBlock.FindAllStringSubmatch(page, -1) {
		if slices.Contains(languages, block[2]) {
			documents = append(documents, strings.Split(strings.ReplaceAll("\n"+block[3], "\n"+block[1], "\n"), "\n---\n")...)
		}
	}
	return documents
}

// manifestsOf returns the Kubernetes objects of a page, except those of other projects, such as
// Argo CD.
func manifestsOf(page string) []string {
	return slices.DeleteFunc(documentsOf(page, "yaml", "sh"), func(document string) bool { return !isObject.MatchString(document) })
}

var isObject = regexp.MustCompile(`(?m)^apiVersion: (v1|apps/v1|metallb\.io/.*)$`)
