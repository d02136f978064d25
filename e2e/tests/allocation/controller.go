package allocation

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Binary returns the controller binary that "make build" creates. root is the root directory of the
// repository.
func Binary(root string) string { return filepath.Join(root, "build", "bin", "controller") }

// ControllerOptions configure a controller process.
type ControllerOptions struct {
	Binary     string
	Kubeconfig string
	Args       []string  // additional arguments
	Log        io.Writer // may be nil
	Host       lab.Host  // default: lab.Control; each host can run only one controller, because the ports are fixed
}

// Controller is a running controller process.
type Controller struct {
	env     *Environment
	host    lab.Host
	command *exec.Cmd
	http    *http.Client
	exited  chan struct{}
}

// healthAddress is the address of /readyz.
const healthAddress = "127.0.0.1:17472"

// StartController starts a controller. The controller runs until ctx ends, or until the caller
// calls Stop or Kill.
func (e *Environment) StartController(ctx context.Context, s ControllerOptions) (*Controller, error) {
	binary, err := filepath.Abs(s.Binary)
	if err != nil {
		return nil, err
	}
	host := cmp.Or(s.Host, lab.Control)
	// The host name is the identity for leader election, like the pod name in a cluster.
	args := append([]string{
		"unshare", "--uts", "sh", "-c", `hostname "$0" && exec "$@"`, string(host),
		"env", "KUBECONFIG=" + s.Kubeconfig, "METALLB_NAMESPACE=" + herald.Namespace,
		"METALLB_ML_SECRET_NAME=memberlist", "METALLB_DEPLOYMENT=controller", binary, "--port=9120",
	}, s.Args...)
	command, err := e.Lab.Command(ctx, host, args...)
	if err != nil {
		return nil, err
	}
	command.Stdout, command.Stderr = s.Log, s.Log
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start the controller: %w", err)
	}
	c := &Controller{env: e, host: host, command: command, exited: make(chan struct{})}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return e.Lab.Dial(ctx, host, network, address)
	}
	c.http = &http.Client{Transport: &http.Transport{DialContext: dial}}
	go func() { _ = command.Wait(); close(c.exited) }() // the controller's log shows why it exited
	return c, nil
}

// AwaitReady waits until /readyz returns 200.
func (c *Controller) AwaitReady(ctx context.Context) error {
	for {
		if c.isReady(ctx) {
			return nil
		}
		if err := c.waitBeforeRetry(ctx); err != nil {
			return fmt.Errorf("wait for the controller to be ready: %w", err)
		}
	}
}

// waitBeforeRetry returns an error if ctx ends or the controller has exited.
func (c *Controller) waitBeforeRetry(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.exited:
		return fmt.Errorf("it exited with %s", c.command.ProcessState)
	case <-time.After(5 * time.Millisecond):
		return nil
	}
}

func (c *Controller) isReady(ctx context.Context) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+healthAddress+"/readyz", nil)
	if err != nil {
		return false
	}
	response, err := c.http.Do(request)
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// Stop sends SIGTERM and waits until the controller has exited.
func (c *Controller) Stop() { c.stop(syscall.SIGTERM) }

// Kill sends SIGKILL and waits until the controller has exited.
func (c *Controller) Kill() { c.stop(syscall.SIGKILL) }

// Freeze suspends the process.
func (c *Controller) Freeze() error { return c.command.Process.Signal(syscall.SIGSTOP) }

// Unfreeze resumes the suspended process.
func (c *Controller) Unfreeze() error { return c.command.Process.Signal(syscall.SIGCONT) }

func (c *Controller) stop(signal syscall.Signal) {
	_ = c.command.Process.Signal(signal) // it may have exited already
	<-c.exited
}

// Memory returns the resident memory in bytes.
func (c *Controller) Memory() (int64, error) { return c.bytesOf("VmRSS") }

// bytesOf returns a field of proc_pid_status(5).
func (c *Controller) bytesOf(field string) (int64, error) {
	file := fmt.Sprintf("/proc/%d/status", c.command.Process.Pid)
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if fields := strings.Fields(lines.Text()); fields[0] == field+":" {
			kib, err := strconv.ParseInt(fields[1], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("find %s in %s", field, file)
}
