package ingress

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
)

func TestThePageHasTheTraefikOfTheLab(t *testing.T) {
	const root = "../../.."
	recipe := must.Get(ReadRecipe(root))(t)
	tools := must.Get(os.ReadFile(root + "/tools/tool.sh"))(t)
	version := regexp.MustCompile(`traefik=(\S+)`).FindStringSubmatch(string(tools))[1]
	if !strings.Contains(recipe.Controller, "image: traefik:v"+version+"\n") {
		t.Errorf("%s does not use Traefik %s", pageFile, version)
	}
}
