//go:build e2e

package lab_test

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// web is a Deployment with three pods, and a NodePort Service.
const web = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: lab.herald/web:1
        env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  ipFamilyPolicy: RequireDualStack
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080, nodePort: 30080}]
`

func up(t *testing.T, options lab.Options) *lab.Lab {
	t.Helper()
	options.Progress = t.Output()
	l, err := lab.Up(t.Context(), options)
	t.Cleanup(func() {
		if err := lab.Down(context.Background(), options.Name); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// deployWeb applies the manifest "web" and waits until the hosts "client" and "far" can connect to
// the node port on each node.
func deployWeb(t *testing.T, l *lab.Lab) {
	t.Helper()
	must.Succeed(t, l.Apply(t.Context(), web))
	must.Succeed(t, l.AwaitRollout(t.Context(), "default", "deployment/web"))
	for _, host := range []lab.Host{lab.Client, lab.Far} {
		for _, node := range l.NodeNames() {
			own := lab.AddressesOf(node)
			awaitAnswer(t, l, host, own.V4)
			awaitAnswer(t, l, host, own.V6)
		}
	}
}

func awaitAnswer(t *testing.T, l *lab.Lab, from lab.Host, node netip.Addr) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	p := probe.Start(probe.Options{Dial: l.DialFrom(from), Address: netip.AddrPortFrom(node, 30080), Path: "/node"})
	defer p.Stop()
	if err := p.AwaitSuccess(ctx, time.Now()); err != nil {
		t.Fatalf("from %s: %v", from, err)
	}
}

func TestLab(t *testing.T) {
	l := up(t, lab.Options{Name: "labtest"})
	deployWeb(t, l)

	t.Run("two labs run side by side", func(t *testing.T) {
		other := up(t, lab.Options{Name: "labtest2", Nodes: 1, Light: true, ProxyMode: "iptables"})
		deployWeb(t, other)
		awaitAnswer(t, l, lab.Client, lab.AddressesOf("node1").V4)
	})
	t.Run("a killed node does not answer, and works again after power on", func(t *testing.T) { killAndPowerOn(t, l) })
	t.Run("a node restarts its programs when they exit", func(t *testing.T) {
		for _, program := range []string{"kubelet", "containerd", "kube-proxy"} {
			before := awaitProgram(t, l, program, "")
			_, err := l.Exec(t.Context(), "node1", "kill", "-KILL", before)
			must.Succeed(t, err)
			awaitProgram(t, l, program, before)
		}
	})
	t.Run("a disconnected cable causes an outage", func(t *testing.T) { cable(t, l) })
	t.Run("API server and etcd restart after a kill", func(t *testing.T) {
		for _, program := range []string{lab.APIServer, lab.Etcd} {
			must.Succeed(t, l.KillComponent(program))
			must.Succeed(t, l.StartComponent(t.Context(), program))
		}
		must.Succeed(t, l.AwaitNodesReady(t.Context()))
		must.Succeed(t, l.Apply(t.Context(), web))
	})
	t.Run("the error of a command contains its stderr", func(t *testing.T) {
		_, err := l.Exec(t.Context(), "node1", "sh", "-c", "echo broken >&2; exit 3")
		if err == nil || !strings.Contains(err.Error(), "broken") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("a command that hangs returns when its context ends", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := l.Exec(ctx, "node1", "sh", "-c", "sleep 60; echo awake >&2")
		if !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), ": awake") {
			t.Errorf("got %v, want a timeout before the command's end", err)
		}
	})
	t.Run("the error for an unknown host lists the known hosts", func(t *testing.T) {
		for _, err := range []error{l.Kill(t.Context(), "node9"), l.PowerOn(t.Context(), "client"), l.CableOut(t.Context(), "unknown")} {
			if err == nil || !strings.Contains(err.Error(), "it has") {
				t.Errorf("got %v", err)
			}
		}
	})
	t.Run("Down removes everything, even after a crash", func(t *testing.T) {
		must.Succeed(t, lab.Down(t.Context(), "labtest"))
		checkGone(t, "labtest")
		if _, err := lab.Open(t.Context(), "labtest"); !errors.Is(err, lab.ErrDown) {
			t.Errorf("open: got %v, want ErrDown", err)
		}
		crashDuringUp(t)
		must.Succeed(t, lab.Down(t.Context(), "labtest"))
		checkGone(t, "labtest")
	})
}

// awaitProgram waits until a program runs on node1 with a PID other than the given one, and returns
// the new PID. It takes the lowest PID, because pidof may also list children of the program:
// between fork and exec, a child has its parent's name.
func awaitProgram(t *testing.T, l *lab.Lab, program, before string) (pid string) {
	t.Helper()
	for pid == "" || pid == before {
		time.Sleep(50 * time.Millisecond)
		output, err := l.Exec(t.Context(), "node1", "sh", "-c", "pidof "+program+" | tr ' ' '\\n' | sort -n | head -n 1")
		must.Succeed(t, err)
		pid = strings.TrimSpace(output)
	}
	return pid
}

func killAndPowerOn(t *testing.T, l *lab.Lab) {
	node := lab.AddressesOf("node2")
	must.Succeed(t, l.Kill(t.Context(), "node2"))
	if _, err := l.Exec(t.Context(), lab.Client, "ping", "-c1", "-W1", node.V4.String()); err == nil {
		t.Error("the killed node answers pings")
	}
	hosts, err := l.Status(t.Context())
	must.Succeed(t, err)
	for _, h := range hosts {
		if !h.Host.OnLAN() {
			continue
		}
		if off := h.Host == "node2"; h.On == off || h.Cables[lab.LAN] == off {
			t.Errorf("status of %s: running %v, cable connected %v", h.Host, h.On, h.Cables)
		}
	}
	must.Succeed(t, l.PowerOn(t.Context(), "node2"))
	awaitAnswer(t, l, lab.Client, node.V4)

	must.Succeed(t, l.PowerOff(t.Context(), "node2"))
	must.Succeed(t, l.PowerOn(t.Context(), "node2"))
	awaitAnswer(t, l, lab.Client, node.V6)
}

func cable(t *testing.T, l *lab.Lab) {
	node := netip.AddrPortFrom(lab.AddressesOf("node3").V4, 30080)
	p := probe.Start(probe.Options{Dial: l.DialFrom(lab.Client), Address: node})
	must.Succeed(t, p.AwaitSuccess(t.Context(), time.Now()))
	must.Succeed(t, l.CableOut(t.Context(), "node3"))
	for failed := 0; failed < 5; time.Sleep(10 * time.Millisecond) {
		failed = probe.Summarize(p.Attempts()).Failed
	}
	must.Succeed(t, l.CableIn(t.Context(), "node3"))
	// Require only one success: on a busy machine, a delayed attempt may still fail after the first
	// success.
	must.Succeed(t, p.AwaitSuccess(t.Context(), time.Now()))
	if r := p.Stop(); r.Failed == 0 {
		t.Errorf("got no failed connection: %v", r)
	}
}

// crashDuringUp interrupts the start of a lab.
func crashDuringUp(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := lab.Up(ctx, lab.Options{Name: "labtest"}); err == nil {
		t.Fatal("the lab was up before the timeout")
	}
}

func checkGone(t *testing.T, name string) {
	t.Helper()
	for _, pattern := range []string{
		"/run/netns/" + name + "-*", "/var/lib/herald-lab/" + name + "*",
		"/sys/fs/cgroup/*/herald-lab-" + name, "/sys/fs/cgroup/*/*/*/herald-lab-" + name, "/sys/fs/cgroup/herald-lab-" + name,
	} {
		if left, _ := filepath.Glob(pattern); len(left) > 0 {
			t.Errorf("still exists: %v", left)
		}
	}
	programs, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range programs {
		if env, _ := os.ReadFile(file); strings.Contains(string(env), "/var/lib/herald-lab/"+name+"/") {
			t.Errorf("still running: %s", filepath.Dir(file))
		}
	}
}
