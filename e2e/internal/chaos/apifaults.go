package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// This file injects faults into the API server and the connections to it. This program's own
// connections start on the API server's host, so that network faults do not affect them.

// cutAPIConnections resets all connections between nodes and API server. It has no effect on
// kernels in which "ss --kill" does nothing.
func cutAPIConnections(ctx context.Context, c *cluster, _ fault) error {
	filter := "--no-header --numeric --tcp state established sport = :6443 and not dst [::1] and not dst " + lab.AddressesOf(lab.Control).V4.String()
	killed, err := c.lab.Exec(ctx, lab.Control, "sh", "-c", "ss --kill "+filter)
	if err != nil {
		return err
	}
	remaining, err := c.lab.Exec(ctx, lab.Control, "sh", "-c", "ss "+filter)
	if err != nil {
		return err
	}
	count := len(removed(parseConnections(killed), parseConnections(remaining)))
	c.log.debugf("cut %d connections to the API server", count)
	if count == 0 {
		return fmt.Errorf("%w: ss cut no connection", errNoEffect)
	}
	return nil
}

// parseConnections returns both endpoints of each connection in the output of ss. A client that
// reconnects uses a new port, so it gets a new entry.
func parseConnections(output string) (all []string) {
	for line := range strings.Lines(output) {
		if words := strings.Fields(line); len(words) >= 4 {
			all = append(all, words[2]+" "+words[3])
		}
	}
	return all
}

// removed returns the connections that are in the first list but not in the second.
func removed(before, remaining []string) []string {
	return slices.DeleteFunc(before, func(c string) bool { return slices.Contains(remaining, c) })
}

// slowDownAPI limits the bandwidth of the control plane and drops 10 % of the packets in each
// direction.
func slowDownAPI(ctx context.Context, c *cluster, f fault) error {
	limit := "tc qdisc add dev eth0 root tbf rate 1mbit burst 16kb latency 400ms"
	if err := c.shell(ctx, lab.Control, limit+"\n"+filterAPIPackets("numgen random mod 10 == 0 drop")); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.shell(ctx, lab.Control, "tc qdisc delete dev eth0 root && nft delete table inet api")
}

// blockAPI drops all packets between the nodes and the API server, so that clients see only timeouts.
func blockAPI(ctx context.Context, c *cluster, f fault) error {
	if err := c.shell(ctx, lab.Control, filterAPIPackets("drop")); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.shell(ctx, lab.Control, "nft delete table inet api")
}

// filterAPIPackets returns a shell command that applies an nftables statement to the packets
// between nodes and API server.
func filterAPIPackets(statement string) string {
	return "nft -f - <<'END'\n" +
		"add table inet api\n" +
		"add chain inet api in { type filter hook input priority -300; }\n" +
		"add chain inet api out { type filter hook output priority -300; }\n" +
		"add rule inet api in iifname eth0 tcp dport 6443 " + statement + "\n" +
		"add rule inet api out oifname eth0 tcp sport 6443 " + statement + "\n" +
		"END"
}

func killEtcd(ctx context.Context, c *cluster, _ fault) error {
	if err := c.lab.KillComponent(lab.Etcd); err != nil {
		return err
	}
	return c.startAPI(ctx)
}

func stopAPI(ctx context.Context, c *cluster, f fault) error {
	return c.withoutAPI(ctx, f, func() error { return nil })
}

// stopAPIAndDisconnectNode disconnects a node during an API server outage. It reconnects the node
// when other nodes have taken over its addresses.
func stopAPIAndDisconnectNode(ctx context.Context, c *cluster, f fault) error {
	return c.withoutAPI(ctx, f, func() error {
		sleep(ctx, f.duration/4)
		if err := c.lab.CableOut(ctx, f.node); err != nil {
			return err
		}
		return errors.Join(c.awaitSingleResponders(ctx), c.lab.CableIn(ctx, f.node))
	})
}

// stopAPIAndKillSpeaker kills a speaker during an API server outage. The new process cannot read
// its configuration, so other speakers must take over.
func stopAPIAndKillSpeaker(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.speaker(ctx, f.node)
	if err != nil {
		return err
	}
	return c.withoutAPI(ctx, f, func() error {
		sleep(ctx, f.duration/4)
		return herald.Kill(ctx, c.lab, pod)
	})
}

// withoutAPI kills the API server and calls the given function. It starts the API server again when
// the duration of the fault has passed and each address has exactly one responder.
func (c *cluster) withoutAPI(ctx context.Context, f fault, during func() error) error {
	end := time.Now().Add(f.duration)
	if err := c.lab.KillComponent(lab.APIServer); err != nil {
		return err
	}
	err := during()
	sleep(ctx, time.Until(end))
	return errors.Join(err, c.awaitSingleResponders(ctx), c.startAPI(ctx))
}

// awaitSingleResponders waits until each address of a static Service has had exactly one responder
// for a while. On the first LAN, the responder must not be one of the nodes in cutOff.
func (c *cluster) awaitSingleResponders(ctx context.Context, cutOff ...lab.Host) error {
	ctx, cancel := context.WithTimeout(ctx, stableTimeout/2)
	defer cancel()
	return herald.Await(ctx, "one responder for each address of a static Service", func(context.Context) (err error) {
		addresses := slices.Concat(slices.Collect(maps.Values(c.services.staticOnLAN()))...)
		readErr := c.responders.read(func(t *timeline) {
			for _, a := range addresses {
				responders, since := t.current(a)
				if len(responders) != 1 || t.end.Sub(since) < stableTime || (lab.NetworkOf(a) == lab.LAN && slices.Contains(cutOff, responders[0])) {
					err = fmt.Errorf("%v answer for %s", responders, a)
				}
			}
		})
		return errors.Join(err, readErr)
	})
}

// startAPI starts etcd and the API server, and waits until a Service can be created. The API server
// accepts Services only some time after /readyz succeeds. startAPI retries the start, because the
// port may still be in use.
func (c *cluster) startAPI(ctx context.Context) error {
	return herald.Await(ctx, "the API server to accept Services", func(ctx context.Context) error {
		if err := errors.Join(c.lab.StartComponent(ctx, lab.Etcd), c.lab.StartComponent(ctx, lab.APIServer)); err != nil {
			return err
		}
		_, err := c.client.CoreV1().Services("default").Create(ctx, newService("test", dualStack), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return err
	})
}
