//go:build e2e

package layer2

import (
	"context"
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// The Secret with the gossip key is deleted while no controller runs, so the next controller
// creates a new key. A restarted speaker has only the new key. The lab's light nodes do not update
// mounted Secrets, so the other speakers must read the new key from the API server. Otherwise, two
// nodes would answer for the same address.
func TestANewGossipKeyDoesNotSplitTheSpeakers(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "new-key", dualStack)
	advertise(ctx, t, "new-key")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)

	secrets := cluster.Client().CoreV1().Secrets(herald.Namespace)
	old, err := secrets.Get(ctx, "memberlist", metav1.GetOptions{})
	must.Succeed(t, err)
	scale := func(ctx context.Context, replicas string) {
		t.Helper()
		kubectl(ctx, t, "scale", "--namespace", herald.Namespace, "deployment/controller", "--replicas", replicas)
	}
	t.Cleanup(func() { scale(context.Background(), "2") })
	scale(ctx, "0")
	await(ctx, t, "the controllers to exit", func(ctx context.Context) error {
		pods, err := cluster.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "component=controller"})
		if err == nil && len(pods.Items) > 0 {
			err = errors.New("their pods still exist")
		}
		return err
	})
	must.Succeed(t, secrets.Delete(ctx, "memberlist", metav1.DeleteOptions{}))
	scale(ctx, "2")
	await(ctx, t, "another key", func(ctx context.Context) error {
		now, err := secrets.Get(ctx, "memberlist", metav1.GetOptions{})
		if err == nil && string(now.Data["secretkey"]) == string(old.Data["secretkey"]) {
			t.Fatal("the controller knows the old key, so nothing is tested")
		}
		return err
	})

	pod, err := herald.Speaker(ctx, cluster, owner)
	must.Succeed(t, err)
	kubectl(ctx, t, "delete", "pod", "--namespace", herald.Namespace, pod.Name)
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	awaitOwner(ctx, t, addresses, owner)
}
