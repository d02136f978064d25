//go:build e2e

package gitops

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
)

const (
	startPage   = "start/_index.md"
	gitOpsPage  = "start/helm.md"
	migratePage = "migrate/_index.md"
)

var yamlBlock = regexp.MustCompile("(?ms)^```yaml[^\n]*\n(.*?)^```$")

func readPage(t *testing.T, page string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(root + "/website/content/docs/" + page))(t))
}

// example returns the first block of YAML on a page that contains a text.
func example(t *testing.T, page, text string) string {
	t.Helper()
	for _, block := range yamlBlock.FindAllStringSubmatch(readPage(t, page), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	t.Fatalf("%s has no example with %q", page, text)
	return ""
}

// firstPool returns the pool "lan" and its advertisement.
func firstPool(t *testing.T) string { return example(t, startPage, "kind: IPAddressPool") }

// manifestApplications returns the Applications "herald" and "herald-config".
func manifestApplications(t *testing.T) string {
	return example(t, gitOpsPage, "kind: Application")
}

// chartApplications returns them with the line that the page adds for the chart.
func chartApplications(t *testing.T) string {
	t.Helper()
	advice := regexp.MustCompile("For the chart, add `(.*?)` to the first `source`")
	line := advice.FindStringSubmatch(readPage(t, gitOpsPage))
	if line == nil {
		t.Fatalf("%s does not say how Argo CD installs the chart", gitOpsPage)
	}
	return replace(t, manifestApplications(t), "  source:\n", "  source:\n    "+line[1]+"\n")
}

// replace replaces the first occurrence of a part, which must exist.
func replace(t *testing.T, text, part, by string) string {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q is not in\n%s", part, text)
	}
	return strings.Replace(text, part, by, 1)
}
