package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// invalidObject conflicts with the rest of the configuration. The faults use conflicts, because the
// API server does not store an object that is invalid by itself.
type invalidObject struct {
	manifest string
	// message is a part of the reported error. The error may name this object or the conflicting
	// object.
	message string
}

// invalidObjects are new objects, except for the last one, which changes the valid pool "shared".
var invalidObjects = []invalidObject{
	{`{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: invalid, namespace: metallb-system},
	  spec: {addresses: [192.168.10.240-192.168.10.255]}}`, `in pool "invalid"`},
	{`{apiVersion: metallb.io/v1beta1, kind: BGPAdvertisement, metadata: {name: invalid, namespace: metallb-system},
	  spec: {ipAddressPools: [routed], aggregationLength: 16}}`, "invalid aggregation length 16"},
	{`{apiVersion: metallb.io/v1beta1, kind: Community, metadata: {name: invalid, namespace: metallb-system},
	  spec: {communities: [{name: green, value: "64512:666"}]}}`, `duplicate definition of community "green"`},
	{`{apiVersion: metallb.io/v1beta2, kind: BGPPeer, metadata: {name: invalid, namespace: metallb-system},
	  spec: {myASN: 64512, peerASN: 64514, peerAddress: 192.168.10.1}}`, "peer 192.168.10.1 already exists"},
	{`{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: shared, namespace: metallb-system},
	  spec: {autoAssign: false, addresses: [192.168.11.0/26, "fd00:11::/122", 192.168.10.240-192.168.10.255]}}`, `in pool "shared"`},
}

const sharedPool = `{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: shared, namespace: metallb-system},
  spec: {autoAssign: false, addresses: [192.168.11.0/26, "fd00:11::/122"]}}`

// storeInvalidObject stores an invalid object while the webhook is unreachable, waits until a
// ConfigurationState reports it, and reverts the change. No Service may lose an address.
func storeInvalidObject(ctx context.Context, c *cluster, f fault) error {
	n := int(f.random % uint64(len(invalidObjects)))
	invalid := invalidObjects[n]
	c.log.debugf("invalid object: %s", invalid.manifest)
	if err := c.applyWithoutWebhook(ctx, invalid.manifest); err != nil {
		return err
	}
	reported := herald.Await(ctx, "a ConfigurationState to report the invalid object", func(ctx context.Context) error {
		states, err := c.objects("configurationstates").List(ctx, metav1.ListOptions{})
		if err == nil && !invalid.isReported(states.Items) {
			err = fmt.Errorf("no ConfigurationState contains %q", invalid.message)
		}
		return err
	})
	if reported == nil {
		c.log.debugf("the invalid object is reported")
	}
	sleep(ctx, f.duration)
	if n == len(invalidObjects)-1 {
		return errors.Join(reported, c.apply(ctx, sharedPool))
	}
	return errors.Join(reported, c.lab.Delete(ctx, invalid.manifest))
}

func (o invalidObject) isReported(states []unstructured.Unstructured) bool {
	return slices.ContainsFunc(states, func(state unstructured.Unstructured) bool {
		summary, _, _ := unstructured.NestedString(state.Object, "status", "errorSummary")
		return strings.Contains(summary, o.message)
	})
}

// applyWithoutWebhook applies a manifest while the API server cannot reach Herald's webhook. The
// webhook's failure policy then accepts everything.
func (c *cluster) applyWithoutWebhook(ctx context.Context, manifest string) error {
	block := "nft -f - <<'END'\nadd table inet webhook\nadd chain inet webhook out { type filter hook output priority -300; }\n" +
		"add rule inet webhook out tcp dport 9443 reject with tcp reset\nEND"
	if err := c.shell(ctx, lab.Control, block); err != nil {
		return err
	}
	return errors.Join(c.apply(ctx, manifest), c.shell(ctx, lab.Control, "nft delete table inet webhook"))
}

// apply retries, because another fault may affect the API server.
func (c *cluster) apply(ctx context.Context, manifest string) error {
	return herald.Await(ctx, "kubectl apply", func(ctx context.Context) error { return c.lab.Apply(ctx, manifest) })
}

// Faults of the BGP router.

func resetSessions(ctx context.Context, c *cluster, _ fault) error {
	return c.frr.Command(ctx, "clear bgp *")
}

func restartRouter(ctx context.Context, c *cluster, _ fault) error {
	if err := c.frr.Kill(); err != nil {
		return fmt.Errorf("kill FRR: %w", err)
	}
	return c.frr.Start(ctx, c.routerConfig())
}
