package repocheck

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// testedBy matches the parameter "tested" of a page.
var testedBy = regexp.MustCompile(`(?m)^tested: (\S+)$`)

// websitePages returns the text of each page by its path below website/content.
func websitePages(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	err := filepath.WalkDir("website/content", func(name string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(name) == ".md" {
			pages[strings.TrimPrefix(name, "website/content/")] = readText(t, name)
		}
		return err
	})
	if err != nil || len(pages) < 20 {
		t.Fatalf("found %d pages, error %v", len(pages), err)
	}
	return pages
}

// Either a test runs the commands of a page, or the page tells its readers that the commands are
// not tested.
func TestCommandsOfTheWebsiteAreTested(t *testing.T) {
	for name, page := range websitePages(t) {
		if !strings.Contains(page, "```sh\n") {
			continue
		}
		by := testedBy.FindStringSubmatch(page)
		if by == nil {
			t.Errorf("website/content/%s has commands. In its front matter, set \"tested\" to the directory of the test that runs them, such as e2e/tests/website, or to false", name)
		} else if _, err := os.Stat(by[1]); by[1] != "false" && err != nil {
			t.Errorf("website/content/%s: the test %s does not exist", name, by[1])
		}
	}
}

// The pages about annotations and ports are written by hand, so the following tests compare them
// with the sources.

func TestEveryAnnotationIsDescribed(t *testing.T) {
	page := readText(t, "website/content/docs/reference/annotations.md")
	for _, name := range inSources(t, `annotation\w+ += .*"(.+)"`, "internal/kube/service.go") {
		if !strings.Contains(page, "\n| `metallb.io/"+name+"` |") {
			t.Errorf("the page Annotations does not describe %s", name)
		}
	}
}

func TestEveryPortIsDescribed(t *testing.T) {
	page := readText(t, "website/content/docs/security.md")
	for _, port := range inSources(t, `(?:containerPort: |[pP]ort += )(\d+)`, "config/manifests/herald.yaml", "internal/bfd/kernel.go", "internal/bgp/listener.go") {
		if !regexp.MustCompile(`(?m)^\|[^|]*\b` + port + `\b`).MatchString(page) {
			t.Errorf("the page Security does not describe port %s", port)
		}
	}
}

// inSources searches the files for a pattern, and returns the first group of each match. Each file
// must have a match.
func inSources(t *testing.T, pattern string, files ...string) (found []string) {
	t.Helper()
	for _, file := range files {
		matches := regexp.MustCompile(pattern).FindAllStringSubmatch(readText(t, file), -1)
		if len(matches) == 0 {
			t.Fatalf("%s does not match %s", file, pattern)
		}
		for _, match := range matches {
			found = append(found, match[1])
		}
	}
	return found
}
