package kube_test

import (
	"context"
	"testing"

	"github.com/go-kit/log"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
)

// withoutCRDs is a cluster without any CRD.
type withoutCRDs struct{ manager }

func (withoutCRDs) GetCache() cache.Cache { return cacheWithoutCRDs{} }

type cacheWithoutCRDs struct{ cache.Cache }

func (cacheWithoutCRDs) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return nil, &meta.NoKindMatchError{}
}

func TestWatchSucceedsWhenAStatusCRDIsMissing(t *testing.T) {
	c := withoutCRDs{newStatusCluster(t).manager("node1")}
	sessions := kube.NewBGPSessionStates(log.NewNopLogger(), c, "metallb-system", "speaker-x", "node1")
	state := kube.NewConfigurationState(log.NewNopLogger(), c, "metallb-system", kube.ControllerReporter("", nil))
	if err := sessions.Watch(t.Context(), c); err != nil {
		t.Error(err)
	}
	if err := state.Watch(t.Context(), c); err != nil {
		t.Error(err)
	}
}
