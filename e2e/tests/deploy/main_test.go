//go:build e2e

package deploy

import (
	"context"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/registry"
	"github.com/herald-lb/herald/e2e/internal/workstation"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

const makeDeploy = "make deploy IMAGES=registry.example.org/herald"

// All tests share the lab and the clone, which is fresh in the first test. Each test starts without
// Herald.
var (
	cluster *lab.Lab
	machine *workstation.Workstation
)

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab:         lab.Options{Name: "deploy"},
		SetUp:       func(ctx context.Context, l *lab.Lab) error { return registry.Start(ctx, l, root) },
		BeforeTests: enter,
	}.Run(m)
}

func enter(ctx context.Context, l *lab.Lab) (err error) {
	cluster = l
	machine, err = workstation.New(ctx, l, root)
	return err
}

// user runs the commands of one test.
type user struct {
	*workstation.Workstation
	t   *testing.T
	ctx context.Context
}

// begin removes what the previous test has left. The nodes can pull from the registry.
func begin(t *testing.T) (context.Context, user) {
	herald.Begin(t, cluster)
	// With a cold cache, a test compiles Herald, which takes longer than the usual limit.
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Minute)
	t.Cleanup(cancel)
	u := user{machine, t, ctx}
	u.run("git reset --hard origin/main; git clean --force")
	u.run("kubectl delete services --field-selector spec.type=LoadBalancer; kubectl delete --ignore-not-found -f config/manifests/herald.yaml")
	must.Succeed(t, registry.ConfigureNodes(ctx, cluster, true))
	return ctx, u
}

// run returns the output of commands that must succeed.
func (u user) run(commands string) string {
	u.t.Helper()
	return strings.TrimSpace(must.Get(u.Run(u.ctx, commands))(u.t))
}

// fails runs commands that must end with one error message, which has the given parts.
func (u user) fails(commands string, parts ...string) (message string) {
	u.t.Helper()
	output, err := u.Run(u.ctx, commands)
	if err == nil || strings.Count(output, "Error: ") != 1 {
		u.t.Fatalf("%s: want one error, got %v:\n%s", commands, err, output)
	}
	_, message, _ = strings.Cut(output, "Error: ")
	u.t.Logf("%s\nError: %s", commands, message)
	u.wantIn(message, parts...)
	return message
}

func (u user) wantIn(text string, parts ...string) {
	u.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			u.t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// follow runs the first block of commands in a section of a page.
func (u user) follow(page, section string) string {
	u.t.Helper()
	return u.run(u.commandsOf(page, section))
}

var commandBlock = regexp.MustCompile("(?s)```sh[^\n]*\n(.*?)```")

func (u user) commandsOf(page, section string) string {
	u.t.Helper()
	_, text, _ := strings.Cut(string(must.Get(os.ReadFile(root+"/website/content/docs/"+page))(u.t)), "# "+section+"\n")
	block := commandBlock.FindStringSubmatch(text)
	if block == nil {
		u.t.Fatalf("%s has no commands in the section %q", page, section)
	}
	return block[1]
}

// serve creates a pool and the Service "web", and returns the addresses of the Service when they
// answer.
func (u user) serve() []netip.Addr {
	u.t.Helper()
	must.Succeed(u.t, herald.DeployWeb(u.ctx, cluster, manifests.Pool+"---\n"+manifests.Service))
	return u.awaitAnswer()
}

func (u user) awaitAnswer() []netip.Addr {
	u.t.Helper()
	addresses := must.Get(herald.AwaitAddresses(u.ctx, cluster, "default", "web", 2))(u.t)
	must.Get(herald.AwaitOwners(u.ctx, cluster, addresses, herald.AnyHost))(u.t)
	must.Get(herald.StartSlowClients(u.ctx, cluster, lab.Client, addresses))(u.t).Stop()
	return addresses
}

// pods returns the names of the pods in Herald's namespace, and images returns their images.
func (u user) pods() string { return u.run("kubectl -n metallb-system get pods -o name") }

func (u user) images() string {
	return u.run(`kubectl -n metallb-system get pods -o jsonpath='{range .items[*].spec.containers[*]}{.image}{"\n"}{end}' | sort -u`)
}

// wantBuiltImages checks that all pods run the images that the last command has built, and that
// these have the prefix.
func (u user) wantBuiltImages(prefix string) {
	u.t.Helper()
	must.Succeed(u.t, herald.AwaitRollouts(u.ctx, cluster))
	built := u.run("sed -n 's/^ *image: //p' build/install/herald.yaml | sort -u")
	if running := u.images(); running != built || !strings.HasPrefix(built, prefix+"/controller:") {
		u.t.Errorf("the pods run\n%s\nwant these images, from %s:\n%s", running, prefix, built)
	}
}
