//go:build e2e

package bgp

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// commandsOfPitfall returns the sh blocks in a section of the page "Pitfalls". It fails if the
// section has more or fewer blocks than the test runs.
func commandsOfPitfall(t *testing.T, section string, want int) (blocks []string) {
	t.Helper()
	page := must.Get(os.ReadFile(root + "/website/content/docs/how-to/routers/pitfalls.md"))(t)
	_, text, _ := strings.Cut(string(page), "\n## "+section+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	for _, found := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, found[1])
	}
	must.Succeed(t, checkEqual("number of blocks with commands in "+section, len(blocks), want))
	return blocks
}
