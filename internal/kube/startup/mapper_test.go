package startup

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func TestAKindIsFoundOnceItsCRDIsInstalled(t *testing.T) {
	peer := schema.GroupKind{Group: "metallb.io", Kind: "BGPPeer"}
	installed := meta.NewDefaultRESTMapper(nil)
	m := &cachingMapper{RESTMapper: installed}
	for _, version := range []string{"v1beta1", "v1beta2"} {
		if _, err := m.RESTMapping(peer, version); !meta.IsNoMatchError(err) {
			t.Errorf("%s is not installed, but the error is %v", version, err)
		}
		installed.Add(peer.WithVersion(version), meta.RESTScopeNamespace)
		first, err := m.RESTMapping(peer, version)
		if err != nil || first.Resource.Version != version {
			t.Fatalf("%s is installed, but the result is %+v, %v", version, first, err)
		}
		if second, _ := m.RESTMapping(peer, version); second != first {
			t.Errorf("%s was looked up twice", version)
		}
	}
}
