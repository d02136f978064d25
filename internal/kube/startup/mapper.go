package startup

import (
	"net/http"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// cachingMapper remembers the resource of each kind. controller-runtime looks up the kind for each
// read of a cached object in Herald's namespace. With 10,000 status objects, these lookups took 9 %
// of a speaker's CPU time. Errors are not remembered, because a missing CRD may be installed later.
type cachingMapper struct {
	meta.RESTMapper
	known sync.Map // from schema.GroupVersionKind to *meta.RESTMapping
}

func newMapper(cfg *rest.Config, c *http.Client) (meta.RESTMapper, error) {
	m, err := apiutil.NewDynamicRESTMapper(cfg, c)
	return &cachingMapper{RESTMapper: m}, err
}

// RESTMapping returns the resource of a kind. The caller must not change the result.
func (m *cachingMapper) RESTMapping(kind schema.GroupKind, versions ...string) (*meta.RESTMapping, error) {
	if len(versions) != 1 {
		return m.RESTMapper.RESTMapping(kind, versions...)
	}
	key := kind.WithVersion(versions[0])
	if known, ok := m.known.Load(key); ok {
		return known.(*meta.RESTMapping), nil
	}
	found, err := m.RESTMapper.RESTMapping(kind, versions...)
	if err == nil {
		m.known.Store(key, found)
	}
	return found, err
}
