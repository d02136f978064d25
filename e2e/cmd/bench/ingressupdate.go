package main

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// movingReplicas changes the recipe, so that each update takes the pods to other nodes. An old pod
// accepts requests for 5 s more, and Traefik then gives them 10 s to finish.
var movingReplicas = strings.NewReplacer(
	"- --providers.kubernetesgateway", "",
	"replicas: 3", "replicas: 2",
	"matchLabelKeys: [pod-template-hash]", "",
	"sleep: {seconds: 15}", "sleep: {seconds: 5}",
)

// onlyPort8080 changes the recipe for the imitation of Calico, whose pods accept no other port.
var onlyPort8080 = strings.NewReplacer(
	"8000", "8080",
	"- --ping\n", "- --ping.entrypoint=web\n",
	"{path: /, port: 80}", "{path: /, port: 8080}",
	"{name: http, port: 80}", "{name: http, port: 80, targetPort: 8080}",
)

// ingressUpdate counts the downloads that fail during rolling updates of Traefik.
func ingressUpdate(network podNetwork) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		targets, err := t.installMovingTraefik(ctx, network)
		if err != nil {
			return err
		}
		ready, err := ingress.StartClients(ctx, t.cluster, targets, 100*time.Millisecond)
		if err != nil {
			return err
		}
		ready.Stop()

		began := time.Now()
		var downloads patient.New
		for _, target := range targets {
			downloads = append(downloads, ingress.StartDownloads(t.cluster, target, 100*time.Millisecond))
		}
		defer downloads.Stop()
		for range t.runs {
			if err := t.updateTraefik(ctx); err != nil {
				return err
			}
		}
		downloads.Stop()
		for i, way := range []string{"layer 2", "BGP"} {
			tally := downloads[i : i+1].Since(began)
			name := network.name + ", " + way
			t.add(name+", downloads", "", float64(tally.Tried))
			t.add(name+", downloads that fail", "", float64(len(tally.Failures)))
			if len(tally.Failures) > 0 {
				t.progress("%s, the first failure: %v", name, tally.Failures[0])
			}
		}
		return nil
	}
}

// installMovingTraefik returns a target over layer 2, and one over BGP.
func (t *trial) installMovingTraefik(ctx context.Context, network podNetwork) ([]ingress.Target, error) {
	recipe, err := ingress.ReadRecipe(t.root)
	if err != nil {
		return nil, err
	}
	traefik, err := ingress.Traefik(ctx, t.root)
	if err != nil {
		return nil, err
	}
	options := lab.Options{Light: true, LikeCalico: network.calico, Programs: map[string]string{"traefik": traefik}}
	overBGP := strings.Replace(recipe.Service, "name: ingress",
		"name: ingress-routed\n  annotations: {metallb.io/address-pool: routed}", 1)
	workloads := onlyPort8080.Replace(movingReplicas.Replace(recipe.Controller) + recipe.Application)
	objects := manifests.Pool + workloads + recipe.Service + overBGP + recipe.Ingress + "---\n" + manifests.Web
	err = steps(
		func() error { return t.install(ctx, options, objects) },
		func() error { _, err := t.addBGP(ctx); return err },
		func() error { return ingress.AwaitPods(ctx, t.cluster) },
		func() error { return t.awaitRing(ctx) },
	)
	if err != nil {
		return nil, err
	}
	targets := []ingress.Target{{From: lab.Client, Application: "shop"}, {From: lab.Far, Application: "shop"}}
	for i, service := range []string{"ingress", "ingress-routed"} {
		addresses, err := herald.AwaitAddresses(ctx, t.cluster, "default", service, 1)
		if err != nil {
			return nil, err
		}
		targets[i].Address = netip.AddrPortFrom(addresses[0], 80)
	}
	return targets, nil
}

// updateTraefik returns when the old pods are gone.
func (t *trial) updateTraefik(ctx context.Context) error {
	if err := t.kubectl(ctx, "rollout restart deployment/ingress"); err != nil {
		return err
	}
	if err := t.cluster.AwaitRollout(ctx, "default", "deployment/ingress"); err != nil {
		return err
	}
	return herald.Await(ctx, "the old pods of Traefik to end", func(ctx context.Context) error {
		time.Sleep(500 * time.Millisecond) // the downloads need the CPU
		pods, err := t.cluster.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=ingress"})
		if err == nil && len(pods.Items) > 2 {
			return fmt.Errorf("there are %d pods", len(pods.Items))
		}
		return err
	})
}
