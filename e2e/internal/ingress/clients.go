package ingress

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// Target is an application at one address of Traefik.
type Target struct {
	// From is the host of the client.
	From        lab.Host
	Address     netip.AddrPort
	Application string
}

// Host returns the name by which Traefik finds the application.
func (t Target) Host() string { return t.Application + ".example.org" }

// Way says how a request has reached the application.
type Way struct {
	// Client is the address that Traefik has seen.
	Client netip.Addr
	// Proxy is the address of Traefik's pod.
	Proxy netip.Addr
	// Backend runs the pod of the application.
	Backend lab.Host
}

// ParseWay parses an answer of the lab's web server.
func ParseWay(answer string) (w Way, err error) {
	var proxy, client string
	if _, err := fmt.Sscan(answer, &w.Backend, &proxy, &client); err != nil {
		return w, fmt.Errorf("parse the answer %q: %w", answer, err)
	}
	source, err := netip.ParseAddrPort(proxy)
	if err != nil {
		return w, fmt.Errorf("parse the answer %q: %w", answer, err)
	}
	w.Proxy = source.Addr()
	w.Client, err = netip.ParseAddr(client)
	return w, err
}

// StartClients starts a client for each target, and returns when each has reached the pods on all
// nodes. A request has a new connection, and may take 10 s. The caller must call Stop.
func StartClients(
	ctx context.Context, l *lab.Lab, targets []Target, every time.Duration,
) (patient.New, error) {
	var clients patient.New
	for _, t := range targets {
		clients = append(clients, probe.Start(probe.Options{
			Dial: l.DialFrom(t.From), Address: t.Address, Host: t.Host(), Path: "/way",
			Every: every, Timeout: patient.NewTimeout,
		}))
		time.Sleep(every / time.Duration(len(targets)))
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := herald.Await(ctx, "answers through Traefik", func(context.Context) error {
		for i, client := range clients {
			if err := checkSteady(client.Attempts(), len(l.NodeNames())); err != nil {
				return fmt.Errorf("%v: %w", targets[i], err)
			}
		}
		return nil
	})
	if err != nil {
		clients.Stop()
		return nil, err
	}
	return clients, nil
}

// checkSteady requires that the latest requests have succeeded, and have reached all nodes.
func checkSteady(attempts []probe.Attempt, nodes int) error {
	const latest = 20
	if len(attempts) < latest {
		return fmt.Errorf("only %d requests have ended", len(attempts))
	}
	backends := map[lab.Host]int{}
	for _, a := range attempts[len(attempts)-latest:] {
		if a.Err != nil {
			return a.Err
		}
		way, err := ParseWay(a.Answer)
		if err != nil {
			return err
		}
		backends[way.Backend]++
	}
	if len(backends) < nodes {
		return fmt.Errorf("the answers come from %v", backends)
	}
	return nil
}

// LastFailure returns how long after a time the last failed request began, or 0.
func LastFailure(clients patient.New, since time.Time) (last time.Duration) {
	for _, client := range clients {
		for _, a := range client.Attempts() {
			if a.Err != nil {
				last = max(last, a.Start.Sub(since))
			}
		}
	}
	return last
}

// AwaitPods waits until all Deployments in the namespace "default" have their ready pods.
func AwaitPods(ctx context.Context, l *lab.Lab) error {
	return herald.Await(ctx, "Traefik and the applications", func(ctx context.Context) error {
		all, err := l.Client().AppsV1().Deployments("default").List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, d := range all.Items {
			if d.Status.ReadyReplicas != *d.Spec.Replicas {
				time.Sleep(250 * time.Millisecond) // the pods need the CPU
				return fmt.Errorf("%s has %d ready pods", d.Name, d.Status.ReadyReplicas)
			}
		}
		return nil
	})
}
