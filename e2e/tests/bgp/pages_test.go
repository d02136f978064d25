//go:build e2e

package bgp

import (
	"os"
	"regexp"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// commandsOf returns the sh blocks of a page on routers. It fails if the page has more or fewer blocks than the test runs.
func commandsOf(t *testing.T, page string, want int) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile(root + "/website/content/docs/how-to/routers/" + page)
	must.Succeed(t, err)
	for _, found := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, found[1])
	}
	must.Succeed(t, checkEqual("number of blocks with commands in "+page, len(blocks), want))
	return blocks
}
