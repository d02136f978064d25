package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// Kill simulates a power cut: it disconnects all cables and kills all processes of a node. With a
// cable connected, the kernel would still answer ARP requests and forward packets.
func (l *Lab) Kill(ctx context.Context, node Host) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	if err := l.forAllNetworks(ctx, node, l.Unplug); err != nil {
		return err
	}
	return l.stopNode(node)
}

// PowerOff shuts a node down: it sends SIGTERM to all processes, waits for the pods, and then
// disconnects all cables.
func (l *Lab) PowerOff(ctx context.Context, node Host) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	if l.isGuest(node) {
		return fmt.Errorf("%s is a guest: the lab can only cut its power", node)
	}
	if _, running := l.firstProcess(node); running {
		if _, err := l.Exec(ctx, node, "kill", "-TERM", "-1"); err != nil && ctx.Err() != nil {
			return err
		}
		l.awaitPodsGone(node, shutdownTime)
	}
	if err := l.stopNode(node); err != nil {
		return err
	}
	return l.forAllNetworks(ctx, node, l.Unplug)
}

// shutdownTime limits how long PowerOff waits for pods.
const shutdownTime = 10 * time.Second

// awaitPodsGone waits until no pod runs on the node.
func (l *Lab) awaitPodsGone(node Host, limit time.Duration) {
	st, err := l.store().load()
	if err != nil {
		return
	}
	for end := time.Now().Add(limit); time.Now().Before(end) && st.runsPods(node); {
		time.Sleep(20 * time.Millisecond)
	}
}

// runsPods reports whether the control groups of the node's pods have a process. On a light node it
// looks for light-kubelet, which exits last.
func (st state) runsPods(node Host) bool {
	for _, top := range st.Cgroups {
		group := filepath.Join(top, string(node))
		if len(groupMembers(filepath.Join(group, "kubepods"))) > 0 {
			return true
		}
		for _, p := range groupMembers(group) {
			if p.runs("light-kubelet") {
				return true
			}
		}
	}
	return false
}

// PowerOn connects the cables of a node, starts the node unless it is running, and waits until it
// is Ready. A node that starts has lost its rules, its tracked connections and its pod network.
func (l *Lab) PowerOn(ctx context.Context, node Host) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	_, running := l.firstProcess(node)
	if !running {
		if err := l.resetKernel(ctx, node); err != nil {
			return err
		}
	}
	if err := l.forAllNetworks(ctx, node, l.PlugIn); err != nil {
		return err
	}
	if running {
		return l.awaitNodes(ctx, []Host{node}, time.Time{})
	}
	started := time.Now()
	if err := l.startNode(ctx, node); err != nil {
		return err
	}
	if err := l.startStacked(ctx, node); err != nil {
		return err
	}
	return l.awaitNodes(ctx, []Host{node}, started)
}

// resetKernel removes what the kernel of a machine loses with its power: the rules of nftables and
// iptables, tracked connections, and the links and routes of the pod network. The kernel would
// remove the links of dead pods too, but only after a new pod may have got the same address.
func (l *Lab) resetKernel(ctx context.Context, node Host) error {
	_, err := l.NetnsOnly().Exec(ctx, node, "sh", "-ec", `
nft flush ruleset
conntrack --flush
for link in /sys/class/net/veth* $1; do ip link delete "${link##*/}" 2>/dev/null || true; done`, "sh", podBridge)
	return errors.Join(err, l.removePodRoutes(ctx, node))
}

func (l *Lab) checkNode(node Host) error {
	if !slices.Contains(l.NodeNames(), node) {
		return fmt.Errorf("lab %s has no node %q; it has %s", l.Name, node, join(l.NodeNames()))
	}
	return nil
}

// stopNode kills the unshare process of a node. The kernel then kills the node's PID 1
// (--kill-child) and all other processes in the PID namespace.
func (l *Lab) stopNode(node Host) error {
	st, err := l.store().load()
	if err != nil {
		return err
	}
	process := st.Processes[string(node)]
	if err := process.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	if err := errors.Join(l.stopStacked(node), l.stopDaemons(node), process.wait()); err != nil {
		return err
	}
	for _, top := range st.Cgroups {
		group := filepath.Join(top, string(node))
		for _, p := range groupMembers(group) {
			if err := p.wait(); err != nil {
				return err
			}
		}
		if err := removeGroup(group); err != nil {
			return err
		}
	}
	return nil
}
