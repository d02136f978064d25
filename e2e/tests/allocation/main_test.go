//go:build e2e

package allocation

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var (
	labName = flag.String("lab", "allocation", "name of the lab")
	seed    = flag.Uint64("seed", 1, "seed of the tests that make random changes")
)

// All tests share an environment and a controller. Each test has its own Services, pools and
// address ranges.
var (
	env           *Environment
	controller    *Controller
	observer      *serviceObserver
	controllerLog = &logBuffer{}
	// controllerKubeconfig is the kubeconfig file of the service account "controller".
	controllerKubeconfig string
)

func TestMain(m *testing.M) {
	herald.RunTestMain(func(ctx context.Context) (code int, err error) {
		defer func() { err = errors.Join(err, tearDown(ctx)) }()
		if err := setUp(ctx, lab.Options{Name: *labName, Progress: os.Stdout}); err != nil {
			return 0, err
		}
		return m.Run(), nil
	})
}

// setUp creates the environment, the observer and the controller.
func setUp(ctx context.Context, o lab.Options) error {
	var err error
	env, controller, observer = nil, nil, nil
	if env, err = NewEnvironment(ctx, o, root); err != nil {
		return err
	}
	controllerKubeconfig = filepath.Join(os.TempDir(), o.Name+".kubeconfig")
	if err := env.WriteKubeconfig(ctx, controllerKubeconfig); err != nil {
		return err
	}
	if observer, err = newObserver(ctx, env.Client); err != nil {
		return err
	}
	if err := convertWithoutWebhook(ctx); err != nil {
		return err
	}
	if err := env.Lab.Apply(ctx, canaryPool); err != nil {
		return err
	}
	controller, err = startController(ctx, controllerKubeconfig)
	return err
}

// convertWithoutWebhook makes the API server convert BGPPeers itself. The API server cannot call
// the conversion webhook in this lab.
func convertWithoutWebhook(ctx context.Context) error {
	const patch = `[{"op": "replace", "path": "/spec/conversion", "value": {"strategy": "None"}}]`
	output, err := env.Lab.Kubectl(ctx, "patch", "crd", "bgppeers.metallb.io", "--type=json", "--patch="+patch).CombinedOutput()
	if err != nil {
		return fmt.Errorf("patch the CRD of BGPPeers: %w: %s", err, output)
	}
	// The API server needs some time to notice the change.
	const peer = `{"apiVersion": "metallb.io/v1beta1", "kind": "BGPPeer", "metadata": {"name": "old", "namespace": "default"},
		"spec": {"myASN": 64500, "peerASN": 64501, "peerAddress": "192.0.2.1"}}`
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		command := env.Lab.Kubectl(ctx, "create", "--dry-run=server", "--filename=-")
		command.Stdin = lab.Manifest(peer)
		output, err := command.CombinedOutput()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("create a BGPPeer of version v1beta1: %w: %s", err, output)
		}
	}
}

// tearDown removes what setUp has created, even if setUp failed.
func tearDown(ctx context.Context) error {
	if controller != nil {
		controller.Stop()
	}
	if observer != nil {
		observer.stop()
	}
	if env == nil {
		return nil
	}
	return errors.Join(env.Down(context.WithoutCancel(ctx)), os.Remove(controllerKubeconfig))
}

// useSeparateEnvironment creates a second environment for the duration of a test.
func useSeparateEnvironment(t *testing.T, o lab.Options) {
	t.Helper()
	savedEnv, savedController, savedObserver, savedKubeconfig := env, controller, observer, controllerKubeconfig
	t.Cleanup(func() {
		if err := tearDown(t.Context()); err != nil {
			t.Error(err)
		}
		env, controller, observer, controllerKubeconfig = savedEnv, savedController, savedObserver, savedKubeconfig
	})
	if err := setUp(t.Context(), o); err != nil {
		t.Fatal(err)
	}
}

// likeMetalLB holds flags that turn off two delays. A Service then immediately loses an address
// that is in no pool, and a released address is immediately free.
var likeMetalLB = []string{"--pool-grace-period=0s", "--address-reuse-delay=0s"}

// startController starts a controller and waits until it is ready.
func startController(ctx context.Context, kubeconfig string, args ...string) (*Controller, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	args = slices.Concat(likeMetalLB, args)
	c, err := env.StartController(context.WithoutCancel(ctx), ControllerOptions{Binary: Binary(root), Kubeconfig: kubeconfig, Args: args, Log: controllerLog})
	if err != nil {
		return nil, err
	}
	return c, c.AwaitReady(ctx)
}

// startSecondController starts an additional replica for the duration of a test.
func startSecondController(ctx context.Context, t *testing.T) *Controller {
	t.Helper()
	return startSecond(ctx, t, ControllerOptions{Kubeconfig: controllerKubeconfig})
}

// startSecond starts an additional replica with the given options, on the host lab.Client.
func startSecond(ctx context.Context, t *testing.T, s ControllerOptions) *Controller {
	t.Helper()
	s.Binary, s.Log, s.Host = Binary(root), controllerLog, lab.Client
	s.Args = slices.Concat(likeMetalLB, s.Args)
	c, err := env.StartController(context.WithoutCancel(ctx), s)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	if err := c.AwaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	return c
}

// restartController stops the controller, calls betweenRuns, and starts a new controller.
func restartController(ctx context.Context, t *testing.T, stop func(*Controller), betweenRuns func()) {
	t.Helper()
	replaceController(ctx, t, stop, betweenRuns, controllerKubeconfig)
}

// useController restarts the controller with other arguments, and restores the defaults at the end
// of the test.
func useController(ctx context.Context, t *testing.T, kubeconfig string, args ...string) {
	t.Helper()
	replaceController(ctx, t, (*Controller).Stop, func() {}, kubeconfig, args...)
	t.Cleanup(func() {
		replaceController(context.WithoutCancel(ctx), t, (*Controller).Stop, func() {}, controllerKubeconfig)
	})
}

func replaceController(ctx context.Context, t *testing.T, stop func(*Controller), betweenRuns func(), kubeconfig string, args ...string) {
	t.Helper()
	stop(controller)
	betweenRuns()
	c, err := startController(ctx, kubeconfig, args...)
	if err != nil {
		t.Fatal(err)
	}
	controller = c
}

// begin returns the context for a test. Its timeout stops a test that hangs. If the test fails, the
// controller's log is printed.
func begin(t *testing.T) context.Context {
	t.Helper()
	from := controllerLog.length()
	return herald.BeginWith(t, func(context.Context) { t.Logf("controller log:\n%s", lastLines(controllerLog.since(from), 60)) })
}

func lastLines(text string, lines int) string {
	all := strings.SplitAfter(text, "\n")
	return strings.Join(all[max(0, len(all)-lines):], "")
}

// logBuffer stores the output of all controllers.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logBuffer) length() int { return len(l.since(0)) }

func (l *logBuffer) since(from int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()[from:]
}
