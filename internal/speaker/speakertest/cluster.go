// Package speakertest has the fakes and sample objects that the tests of the speaker's packages
// share. In these tests, the speaker runs on the node "node-a", in the namespace "metallb-system".
// No program imports this package.
package speakertest

import (
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache/informertest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

// Cluster is an API server in memory. It provides only a client, and a cache whose informers report
// nothing.
type Cluster struct {
	cluster.Cluster
	API client.WithWatch
}

// NewCluster returns a cluster with these objects. The functions intercept the requests.
func NewCluster(funcs interceptor.Funcs, objects ...client.Object) Cluster {
	builder := fake.NewClientBuilder().WithScheme(kube.Scheme()).WithStatusSubresource(&v1beta1.BGPSessionState{})
	return Cluster{API: builder.WithObjects(objects...).WithInterceptorFuncs(funcs).Build()}
}

// GetClient returns c.API.
func (c Cluster) GetClient() client.Client { return c.API }

// GetAPIReader returns c.API.
func (c Cluster) GetAPIReader() client.Reader { return c.API }

// GetCache returns a cache whose informers report nothing.
func (c Cluster) GetCache() cache.Cache {
	return &informertest.FakeInformers{Scheme: c.API.Scheme()}
}
