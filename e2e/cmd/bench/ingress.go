package main

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// ingressPower cuts the power of the node that announces Traefik's address. Each run gets a new lab.
func ingressPower(applications int) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		var tried, failed, last []float64
		for range t.runs {
			targets, err := t.installTraefik(ctx, applications)
			if err != nil {
				return err
			}
			clients, cut, err := t.killIngressNode(ctx, targets)
			if err != nil {
				return err
			}
			tally := clients.Since(cut)
			tried = append(tried, float64(tally.Tried))
			failed = append(failed, float64(len(tally.Failures)))
			last = append(last, milliseconds(ingress.LastFailure(clients, cut)))
		}
		t.add("requests", "", tried...)
		t.add("requests that fail", "", failed...)
		t.add("last failure", "ms", last...)
		return nil
	}
}

// installTraefik creates a lab with the recipe of the manual, without Gateway API.
func (t *trial) installTraefik(ctx context.Context, applications int) ([]ingress.Target, error) {
	recipe, err := ingress.ReadRecipe(t.root)
	if err != nil {
		return nil, err
	}
	traefik, err := ingress.Traefik(ctx, t.root)
	if err != nil {
		return nil, err
	}
	controller := strings.Replace(recipe.Controller, "- --providers.kubernetesgateway", "", 1)
	options := lab.Options{Light: true, Programs: map[string]string{"traefik": traefik}}
	if err := t.install(ctx, options, manifests.Pool+controller+recipe.Service); err != nil {
		return nil, err
	}
	addresses, err := herald.AwaitAddresses(ctx, t.cluster, "default", "ingress", 1)
	if err != nil {
		return nil, err
	}

	var objects strings.Builder
	var targets []ingress.Target
	for i := range applications {
		name := fmt.Sprint("shop", i)
		objects.WriteString(ingress.For(name, recipe.Application+recipe.Ingress))
		targets = append(targets, ingress.Target{
			From: lab.Client, Address: netip.AddrPortFrom(addresses[0], 80), Application: name,
		})
	}
	return targets, steps(
		func() error { return t.cluster.Apply(ctx, objects.String()) },
		func() error { return ingress.AwaitPods(ctx, t.cluster) },
		func() error { return herald.AwaitGossip(ctx, t.cluster, t.cluster.NodeNames()...) },
	)
}

// killIngressNode returns the stopped clients, and the time of the power cut.
func (t *trial) killIngressNode(
	ctx context.Context, targets []ingress.Target,
) (clients patient.New, cut time.Time, err error) {
	// The address may have begun on another node, whose pod was ready first.
	address := targets[0].Address.Addr()
	owner := herald.Ranking(address, t.cluster.NodeNames())[0]
	if _, err := herald.AwaitOwner(ctx, t.cluster, address, herald.Only(owner)); err != nil {
		return nil, cut, err
	}
	every := max(50*time.Millisecond, time.Duration(len(targets))*20*time.Millisecond)
	if clients, err = ingress.StartClients(ctx, t.cluster, targets, every); err != nil {
		return nil, cut, err
	}
	defer clients.Stop()
	if cut, err = t.pullCables(ctx, owner); err != nil {
		return nil, cut, err
	}
	t.progress("%s loses power", owner)
	if err := t.cluster.Kill(ctx, owner); err != nil {
		return nil, cut, err
	}
	return clients, cut, sleep(ctx, t.idle-time.Since(cut))
}

// ingressRest measures the leading controller before and after the Ingresses are created.
func ingressRest(ctx context.Context, t *trial) error {
	return steps(
		func() error { return t.installWeb(ctx) },
		func() error { return t.awaitQuiet(ctx) },
		func() error { return t.measureController(ctx, "the controller without Ingresses") },
		func() error { return t.createIngresses(ctx, 1000) },
		func() error { return t.measureController(ctx, "the controller with Ingresses") },
	)
}

// createIngresses creates no backends, because the controller caches Services in any case.
func (t *trial) createIngresses(ctx context.Context, number int) error {
	recipe, err := ingress.ReadRecipe(t.root)
	if err != nil {
		return err
	}
	ingresses := t.cluster.Client().NetworkingV1().Ingresses("default")
	for i := range number {
		var object networkingv1.Ingress
		manifest := ingress.For(fmt.Sprint("shop", i), recipe.Ingress)
		if err := yaml.Unmarshal([]byte(manifest), &object); err != nil {
			return err
		}
		if _, err := ingresses.Create(ctx, &object, metav1.CreateOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// measureController records the API requests and the memory of the leading controller.
func (t *trial) measureController(ctx context.Context, who string) error {
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	leader, err := t.processes(ctx, pods[:1])
	if err != nil {
		return err
	}
	log, err := t.startAudit()
	if err != nil {
		return err
	}
	if err := sleep(ctx, t.idle); err != nil {
		return err
	}
	requests, err := log.read()
	if err != nil {
		return err
	}
	t.addRequests(who, pods[:1], requests, t.idle)
	return t.addResident(ctx, who, leader)
}
