package main

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
)

// cacheWithoutCRDs cannot watch anything before a given time.
type cacheWithoutCRDs struct {
	cache.Cache
	until time.Time
}

func (c cacheWithoutCRDs) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	if time.Now().Before(c.until) {
		return nil, fmt.Errorf("failed to get restmapping: %w", &meta.NoKindMatchError{})
	}
	return idleInformer{}, nil
}

func (cacheWithoutCRDs) WaitForCacheSync(context.Context) bool { return true }

type idleInformer struct{ cache.Informer }

func (idleInformer) AddEventHandler(toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	return nil, nil
}

func TestTheControllerWaitsForMissingCRDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSnapshots(log.NewNopLogger(), cacheWithoutCRDs{until: time.Now().Add(time.Hour)}, nil, nil, "metallb-system")
		done := make(chan error, 1)
		go func() { done <- s.watch(t.Context(), []client.Object{&v1beta1.IPAddressPool{}}) }()
		time.Sleep(time.Hour - time.Second)
		select {
		case err := <-done:
			t.Fatalf("watch returned %v while the CRDs were missing", err)
		case <-s.changed:
			t.Fatal("a snapshot was triggered while the CRDs were missing")
		default:
		}
		time.Sleep(time.Minute)
		if err := <-done; err != nil {
			t.Error(err)
		}
		<-s.changed
	})
}

func TestACordonCausesANewSnapshot(t *testing.T) {
	for _, cordoned := range []bool{false, true} {
		s := newSnapshots(log.NewNopLogger(), nil, nil, nil, "metallb-system")
		s.note(&corev1.Node{}, &corev1.Node{Spec: corev1.NodeSpec{Unschedulable: cordoned}})
		if changed := len(s.changed) > 0; changed != cordoned {
			t.Errorf("cordoned: %t, new snapshot: %t", cordoned, changed)
		}
	}
}
