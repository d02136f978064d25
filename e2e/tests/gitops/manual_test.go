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

// advice returns the groups of a pattern in the prose of a page, wherever its lines break.
func advice(t *testing.T, page, pattern string) []string {
	t.Helper()
	prose := strings.Join(strings.Fields(readPage(t, page)), " ")
	found := regexp.MustCompile(pattern).FindStringSubmatch(prose)
	if found == nil {
		t.Fatalf("%s has no match for %q", page, pattern)
	}
	return found[1:]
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
	line := advice(t, gitOpsPage, "For the chart, add `([^`]*)` to the first `source`")[0]
	return replace(t, manifestApplications(t), "  source:\n", "  source:\n    "+line+"\n")
}

// replace replaces the first occurrence of a part, which must exist.
func replace(t *testing.T, text, part, by string) string {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q is not in\n%s", part, text)
	}
	return strings.Replace(text, part, by, 1)
}
