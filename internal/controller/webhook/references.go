package webhook

import (
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
)

// withReferences adds a placeholder for each missing BFDProfile, Secret and community alias that
// the objects refer to, because users may create the missing object later. Secrets are always
// placeholders, because the controller may lack the permission to read them.
func withReferences(o config.Objects) config.Objects {
	o = o.WithPlaceholderSecrets()
	o.BFDProfiles = slices.Clone(o.BFDProfiles)
	for i := range o.Peers {
		spec := &o.Peers[i].Spec
		if name := spec.BFDProfile; name != "" && !slices.ContainsFunc(o.BFDProfiles, func(p v1beta1.BFDProfile) bool { return p.Name == name }) {
			var profile v1beta1.BFDProfile
			profile.Name = name
			o.BFDProfiles = append(o.BFDProfiles, profile)
		}
	}
	o.Communities = append(slices.Clone(o.Communities), missingAliases(o))
	return o
}

// missingAliases returns one Community. It has a placeholder for each undefined alias that a
// BGPAdvertisement uses.
func missingAliases(o config.Objects) v1beta1.Community {
	defined := map[string]bool{}
	for i := range o.Communities {
		for _, alias := range o.Communities[i].Spec.Communities {
			defined[alias.Name] = true
		}
	}
	var missing v1beta1.Community
	for i := range o.BGPAdvertisements {
		for _, text := range o.BGPAdvertisements[i].Spec.Communities {
			if !defined[text] && !strings.Contains(text, ":") {
				defined[text] = true
				missing.Spec.Communities = append(missing.Spec.Communities, v1beta1.CommunityAlias{Name: text, Value: "0:0"})
			}
		}
	}
	return missing
}
