package webhook

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
)

// kind describes one kind of configuration object.
type kind struct {
	name    string
	version string
	// decode parses the JSON that the API server sends.
	decode func(raw []byte) (client.Object, error)
	// replaceAll returns a copy of o with new versions of objects, by name. If a new version is
	// nil, the copy omits that object.
	replaceAll func(o config.Objects, versions map[string]client.Object) config.Objects
}

func (k kind) replace(o config.Objects, name string, with client.Object) config.Objects {
	return k.replaceAll(o, map[string]client.Object{name: with})
}

// kinds lists all kinds of configuration objects. The API server converts a BGPPeer of v1beta1 to
// v1beta2 before it calls the webhook
// (https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#matching-requests-matchpolicy).
var kinds = []kind{
	kindOf("IPAddressPool", "v1beta1", func(o *config.Objects) *[]v1beta1.IPAddressPool { return &o.Pools }),
	kindOf("L2Advertisement", "v1beta1", func(o *config.Objects) *[]v1beta1.L2Advertisement { return &o.L2Advertisements }),
	kindOf("BGPAdvertisement", "v1beta1", func(o *config.Objects) *[]v1beta1.BGPAdvertisement { return &o.BGPAdvertisements }),
	kindOf("BGPPeer", "v1beta2", func(o *config.Objects) *[]v1beta2.BGPPeer { return &o.Peers }),
	kindOf("BFDProfile", "v1beta1", func(o *config.Objects) *[]v1beta1.BFDProfile { return &o.BFDProfiles }),
	kindOf("Community", "v1beta1", func(o *config.Objects) *[]v1beta1.Community { return &o.Communities }),
}

// path is the URL path in the webhook configuration. It is the same as in MetalLB.
func (k kind) path() string {
	return "/validate-metallb-io-" + k.version + "-" + strings.ToLower(k.name)
}

func kindOf[T any, P interface {
	*T
	client.Object
}](name, version string, list func(*config.Objects) *[]T) kind {
	return kind{
		name: name, version: version,
		decode: func(raw []byte) (client.Object, error) {
			obj := P(new(T))
			return obj, json.Unmarshal(raw, obj)
		},
		replaceAll: func(o config.Objects, versions map[string]client.Object) config.Objects {
			items := list(&o)
			*items = slices.DeleteFunc(slices.Clone(*items), func(item T) bool {
				_, isReplaced := versions[P(&item).GetName()]
				return isReplaced
			})
			for _, name := range slices.Sorted(maps.Keys(versions)) {
				if with := versions[name]; with != nil {
					*items = append(*items, *with.(P))
				}
			}
			return o
		},
	}
}
