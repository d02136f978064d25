//go:build e2e

package plugin

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// oldServices lists the addresses that another load balancer has given the Services, and those that
// they must have afterwards.
var oldServices = []struct{ name, before, after, url string }{
	{"plain", "192.168.10.221", "192.168.10.221", "192.168.10.221:80"},
	{"secure", "192.168.10.221", "192.168.10.221", "192.168.10.221:443"},
	{"twice", "192.168.10.222 192.168.10.223", "192.168.10.222 192.168.10.223", "192.168.10.223:80"},
	{"dns", "192.168.10.224", "192.168.10.224", "192.168.10.224:53"},
	{"leased", "192.168.10.224", "192.168.10.224", "192.168.10.224:80"},
	{"dual", "192.168.10.226 fd00:10::226", "192.168.10.226 fd00:10::226", "[fd00:10::226]:80"},
}

// ownBlock matches the commands of a page that this suite runs.
var ownBlock = regexp.MustCompile("(?s)```sh \\{tested=\"e2e/tests/plugin\"\\}\n(.*?)```")

func TestMigrateFromOthers(t *testing.T) {
	blocks := ownBlock.FindAllStringSubmatch(string(must.Get(os.ReadFile(root+"/website/content/docs/migrate/others.md"))(t)), -1)
	if len(blocks) != 3 {
		t.Fatalf("the page has %d blocks of commands, want adopt, plan and apply", len(blocks))
	}
	for name, clearsStatuses := range map[string]bool{"the statuses stay": false, "the old load balancer clears the statuses": true} {
		t.Run(name, func(t *testing.T) {
			inDirectory := beginMigration(t)
			wantTexts(t, inDirectory+blocks[0][1], "all Services keep their addresses", "service/secure annotated")
			wantTexts(t, inDirectory+blocks[1][1])
			if clearsStatuses {
				for _, s := range oldServices {
					setStatus(t, s.name, "")
				}
			}
			wantTexts(t, inDirectory+blocks[2][1], "ipaddresspool.metallb.io/adopted created")
			awaitAdoption(t)
		})
	}
}

func TestTheOutputOfAdoptCanBeAppliedAsItIs(t *testing.T) {
	beginMigration(t)
	awaitText(t, "kubectl get events --field-selector reason=RequestWarning,involvedObject.name=dns", "of kube-vip has no effect; set metallb.io/loadBalancerIPs")
	wantTexts(t, "kubectl herald adopt | kubectl apply -f -", "service/secure configured")
	awaitAdoption(t)
	wantTexts(t, "kubectl herald adopt", "There is nothing to apply.")
}

// beginMigration leaves Herald without a pool, and with the Services of another load balancer. It
// returns a command that enters an empty directory.
func beginMigration(t *testing.T) (inDirectory string) {
	t.Helper()
	const ours, theirs = " -f ../../internal/manifests/pool.yaml -f ../../internal/manifests/service.yaml", " -f testdata/other-load-balancer.yaml"
	run(t, lab.Client, "kubectl delete"+ours)
	t.Cleanup(func() {
		run(t, lab.Client, "kubectl delete"+theirs)
		run(t, lab.Client, "kubectl -n metallb-system delete --ignore-not-found ipaddresspool/adopted l2advertisement/adopted")
		run(t, lab.Client, "kubectl delete events --all") // other tests list the moves of all Services
		run(t, lab.Client, "kubectl apply"+ours)
		run(t, lab.Client, "kubectl wait service/web --for=condition=metallb.io/Announced --timeout=2m")
	})
	run(t, lab.Client, "kubectl apply"+theirs)
	for _, s := range oldServices {
		setStatus(t, s.name, s.before)
	}
	return "cd " + t.TempDir() + "\n"
}

func setStatus(t *testing.T, service, addresses string) {
	t.Helper()
	var ingress []string
	for address := range strings.FieldsSeq(addresses) {
		ingress = append(ingress, fmt.Sprintf(`{"ip":%q}`, address))
	}
	patch := `{"status":{"loadBalancer":{"ingress":[` + strings.Join(ingress, ",") + `]}}}`
	run(t, lab.Client, fmt.Sprintf("kubectl patch service %s --subresource=status --field-manager=other --patch '%s'", service, patch))
}

// awaitAdoption waits until Herald has assigned the addresses, and a client gets an answer from
// each Service.
func awaitAdoption(t *testing.T) {
	t.Helper()
	for _, s := range oldServices {
		const template = `{.metadata.annotations.metallb\.io/ip-allocated-from-pool}: {.status.loadBalancer.ingress[*].ip};`
		awaitText(t, fmt.Sprintf("kubectl get service %s -o jsonpath='%s'", s.name, template), "adopted: "+s.after+";")
		awaitText(t, fmt.Sprintf("curl --silent --globoff --noproxy '*' --max-time 2 --output /dev/null --write-out 'status %%{http_code}' 'http://%s/'", s.url), "status 200")
	}
}

func awaitText(t *testing.T, command, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	must.Succeed(t, herald.AwaitTexts(ctx, func(ctx context.Context) string {
		text, _ := output(ctx, t, lab.Client, command)
		return text
	}, want))
}

func wantTexts(t *testing.T, command string, texts ...string) {
	t.Helper()
	got, status := output(t.Context(), t, lab.Client, command)
	if status != 0 {
		t.Fatalf("%s\n%s\nexit status %d", command, got, status)
	}
	for _, want := range texts {
		if !strings.Contains(got, want) {
			t.Fatalf("%s\n%s\nwant %q", command, got, want)
		}
	}
}
