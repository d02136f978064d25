//go:build e2e

package admission

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// cluster is the lab. It runs two replicas of the controller, and has the objects of
// testdata/configuration.yaml.
var cluster *lab.Lab

// configuration holds the objects that exist before each test.
//
//go:embed testdata/configuration.yaml
var configuration string

func TestMain(m *testing.M) {
	// The tests do not need speakers, so the speaker pods run no program.
	programs := herald.Programs(root)
	delete(programs, "ghcr.io/herald-lb/speaker")
	herald.Fixture{Lab: lab.Options{Name: "admission", Nodes: 2, Light: true, Programs: programs}, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error { return l.ApplyFile(ctx, herald.Manifest(root)) }

func enter(ctx context.Context, l *lab.Lab) error {
	cluster = l
	if err := awaitWebhook(ctx); err != nil {
		return err
	}
	return l.Apply(ctx, configuration)
}

// awaitWebhook waits until all replicas are ready and the API server calls them.
func awaitWebhook(ctx context.Context) error {
	if err := cluster.AwaitRollout(ctx, herald.Namespace, "deployment/controller"); err != nil {
		return err
	}
	return herald.Await(ctx, "the webhook", func(ctx context.Context) error {
		output, err := kubectl(ctx, "L2Advertisement elsewhere default {}", "create", "--dry-run=server")
		if err == nil || !strings.Contains(output, "resource must be created in metallb-system namespace") {
			return fmt.Errorf("kubectl printed %q", output)
		}
		return nil
	})
}

// kubectl runs kubectl on an object that is given as "KIND NAME NAMESPACE SPEC", and returns the
// output.
func kubectl(ctx context.Context, object string, args ...string) (string, error) {
	part := strings.SplitN(object, " ", 4)
	version := "v1beta1"
	if kind, old := strings.CutSuffix(part[0], "/v1beta1"); old {
		part[0] = kind
	} else if part[0] == "BGPPeer" {
		version = "v1beta2"
	}
	manifest := fmt.Sprintf("{apiVersion: metallb.io/%s, kind: %s, metadata: {name: %s, namespace: %s}, spec: %s}", version, part[0], part[1], part[2], part[3])
	return run(cluster.Kubectl(ctx, append(args, "-f", "-")...), manifest)
}

func run(command *exec.Cmd, input string) (string, error) {
	command.Stdin = lab.Manifest(input)
	output, err := command.CombinedOutput()
	return string(output), err
}

// testContext returns a context with a long timeout, which only a hanging test reaches.
func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	return ctx
}
