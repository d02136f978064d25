//go:build e2e

package interop

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// fault is something that happens to every site. The function happen returns when the fault is over.
type fault struct {
	name   string
	happen func(*site, context.Context) error
}

var faults = []fault{
	{"the switch drops frames", (*site).dropFrames},
	{"the cable of the router is out", (*site).pullCable},
	{"the speakers restart", (*site).restartSpeakers},
	{"a node loses power", (*site).cutPower},
	{"the router restarts", (*site).restartRouter},
}

const (
	// gap is how long a link fails. It is longer than the hold time and the detection time of BFD
	// on the pages.
	gap = 5 * time.Second
	// patience limits one attempt to recover. It is shorter than the waits that the pages must
	// avoid: 30 s or more for a router that holds a session down, and 90 s for the default hold time.
	patience = 20 * time.Second
)

// checkRecovery checks that after the fault, clients are served and the router uses all nodes again.
func (s *site) checkRecovery(t *testing.T, f fault) {
	ctx := herald.Begin(t, s.lab)
	must.Succeed(t, herald.Repeat(t.Logf, patience/4, func() error {
		must.Succeed(t, s.awaitRouter(ctx, s.lab.NodeNames()))
		if err := f.happen(s, ctx); err != nil {
			return err
		}
		over := time.Now()
		if err := s.awaitService(ctx, s.lab.NodeNames()); err != nil {
			return err
		}
		t.Logf("all nodes serve clients %v after the end of the fault", time.Since(over).Round(100*time.Millisecond))
		return nil
	}))
}

// awaitService waits until the router uses these nodes, and clients are served.
func (s *site) awaitService(ctx context.Context, nodes []lab.Host) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := s.awaitRouter(ctx, nodes); err != nil {
		return err
	}
	return herald.Await(ctx, "clients to be served", s.checkClients)
}

// checkClients sends requests from behind the router: enough of them to reach each next hop and
// each pod.
func (s *site) checkClients(ctx context.Context) error {
	const requests = 20
	for _, a := range s.addresses {
		for range requests {
			if err := s.request(ctx, a); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *site) request(ctx context.Context, address netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	url := "http://" + netip.AddrPortFrom(address, 80).String()
	status, _, err := herald.Get(ctx, s.lab.DialFrom(lab.Far), url, "")
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("%s answers with the status %d", url, status)
	}
	return err
}

func (s *site) dropFrames(ctx context.Context) error {
	err := s.lab.Isolate(ctx, lab.LAN, lab.Router)
	time.Sleep(gap)
	return errors.Join(err, s.lab.Unisolate(ctx, lab.LAN, lab.Router))
}

func (s *site) pullCable(ctx context.Context) error {
	err := s.lab.CableOut(ctx, lab.Router)
	time.Sleep(gap)
	return errors.Join(err, s.lab.CableIn(ctx, lab.Router))
}

func (s *site) restartSpeakers(ctx context.Context) error {
	output, err := s.lab.Kubectl(ctx, "rollout", "restart", "--namespace", herald.Namespace, "daemonset/speaker").CombinedOutput()
	if err != nil {
		return fmt.Errorf("restart the speakers: %w: %s", err, output)
	}
	return herald.AwaitRollouts(ctx, s.lab, "daemonset/speaker")
}

// cutPower takes the power from a node that gets connections, until the other nodes serve all clients.
func (s *site) cutPower(ctx context.Context) error {
	hops, err := s.nextHops(ctx, s.addresses[0])
	if err != nil {
		return err
	}
	node := hops[0]
	if err := s.lab.Kill(ctx, node); err != nil {
		return err
	}
	others := slices.DeleteFunc(s.lab.NodeNames(), herald.Only(node))
	err = s.awaitService(ctx, others)
	return errors.Join(err, s.lab.PowerOn(ctx, node), herald.AwaitReady(ctx, s.lab))
}

func (s *site) restartRouter(ctx context.Context) error {
	if err := s.router.Stop(ctx); err != nil {
		return err
	}
	return s.router.Start(ctx, s.config)
}
