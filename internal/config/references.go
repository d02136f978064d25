package config

import (
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// references holds the objects that BGPPeers and advertisements refer to. Its JSON form is part of
// status.lastValid.
type references struct {
	// BFDProfiles holds the specs by name. The spec of an invalid profile is nil.
	BFDProfiles map[string]*v1beta1.BFDProfileSpec `json:"bfdProfiles,omitempty"`
	// Communities maps each alias to its value, such as "64512:100".
	Communities map[string]string `json:"communities,omitempty"`
	Secrets     map[string]Secret `json:"-"`
	// Pools holds the labels of the pools that ipAddressPoolSelectors match. A deleted pool is kept
	// while it is in Objects.RecordedPools.
	Pools map[string]map[string]string `json:"pools,omitempty"`
}

// usedBy returns only the references that the spec of an object uses.
func (r references) usedBy(spec any) references {
	switch s := spec.(type) {
	case v1beta2.BGPPeerSpec:
		return references{BFDProfiles: only(r.BFDProfiles, s.BFDProfile), Secrets: only(r.Secrets, s.PasswordSecret.Name)}
	case v1beta1.BGPAdvertisementSpec:
		return references{Communities: only(r.Communities, s.Communities...), Pools: r.selectedPools(s.IPAddressPoolSelectors)}
	case v1beta1.L2AdvertisementSpec:
		return references{Pools: r.selectedPools(s.IPAddressPoolSelectors)}
	}
	return references{}
}

func (r references) selectedPools(raw []v1beta1.LabelSelector) map[string]map[string]string {
	if len(raw) == 0 {
		return nil
	}
	return only(r.Pools, poolSelection{selectors: raw}.among(r)...)
}

// poolLabels returns the labels of pools by name.
func poolLabels(pools []v1beta1.IPAddressPool) map[string]map[string]string {
	out := map[string]map[string]string{}
	for i := range pools {
		out[pools[i].Name] = pools[i].Labels
	}
	return out
}

func only[N ~string, V any](all map[string]V, names ...N) map[string]V {
	out := map[string]V{}
	for _, name := range names {
		if v, ok := all[string(name)]; ok {
			out[string(name)] = v
		}
	}
	return out
}

// withFallback takes the profiles, aliases and Secrets that are missing or invalid from "earlier".
func (r references) withFallback(earlier references) references {
	r.BFDProfiles = filledIn(r.BFDProfiles, earlier.BFDProfiles, func(p *v1beta1.BFDProfileSpec) bool { return p != nil })
	r.Communities = filledIn(r.Communities, earlier.Communities, func(value string) bool { return value != "" })
	r.Secrets = filledIn(r.Secrets, earlier.Secrets, Secret.usable)
	return r
}

func filledIn[V any](now, earlier map[string]V, usable func(V) bool) map[string]V {
	for name, value := range earlier {
		if !usable(now[name]) {
			now = maps.Clone(now) // other objects share the map
			now[name] = value
		}
	}
	return now
}

// community resolves an item of spec.communities. It tries the text as a community value, then as
// an alias, then as a well-known name.
func (r references) community(text string) (community, error) {
	c, err := parseCommunity(text)
	if err == nil {
		return c, nil
	}
	if value, ok := r.Communities[text]; ok {
		return parseCommunity(value)
	}
	if standard, ok := wellKnownCommunities[text]; ok {
		return community{standard: standard}, nil
	}
	return c, err
}

// bfdProfile resolves the bfdProfile of a BGPPeer.
func (r references) bfdProfile(peer, name string) (*lb.BFDProfile, error) {
	spec, exists := r.BFDProfiles[name]
	if !exists {
		return nil, fmt.Errorf("peer %s referencing non existing bfd profile %s", peer, name)
	}
	if spec != nil {
		check := (&report{}).forObject(lb.ObjectRef{})
		profile := parseBFDProfile(check, name, *spec)
		if !check.invalid {
			return &profile, nil
		}
	}
	return nil, fmt.Errorf("peer %s referencing invalid bfd profile %s", peer, name)
}

// password resolves the passwordSecret of a BGPPeer. Do not change the errors for a missing Secret
// or a wrong type: users' tests compare the exact text, including the trailing space.
func (r references) password(peer v1beta2.BGPPeer) (lb.Secret, error) {
	name := peer.Spec.PasswordSecret.Name
	s, exists := r.Secrets[name]
	var problem string
	switch {
	case s.usable():
		return withoutNewline(s.Password), nil
	case s.Error != "":
		problem = fmt.Sprintf("secret %q/%q cannot be read: %s", peer.Namespace, name, s.Error)
	case !exists:
		problem = fmt.Sprintf("secret ref not found for peer config %q/%q", peer.Namespace, peer.Name)
	case s.Type != string(corev1.SecretTypeBasicAuth):
		problem = fmt.Sprintf("secret type mismatch on %q/%q, type %q is expected ", peer.Namespace, name, corev1.SecretTypeBasicAuth)
	default:
		problem = fmt.Sprintf("secret %q/%q has no key %q", peer.Namespace, name, corev1.BasicAuthPasswordKey)
	}
	return "", fmt.Errorf("parsing peer %s %s\nfailed to parse peer %[1]s password secret", peer.Name, problem)
}

func secretsByName(secrets []Secret) map[string]Secret {
	out := map[string]Secret{}
	for _, s := range secrets {
		out[s.Name] = s
	}
	return out
}

// WithPlaceholderSecrets returns the objects with a valid placeholder for each of the
// [PasswordSecrets]. It is for processes that have no permission to read Secrets. The speakers
// report problems with the real Secrets.
func (o Objects) WithPlaceholderSecrets() Objects {
	o.Secrets = nil
	for _, name := range PasswordSecrets(o.Peers) {
		o.Secrets = append(o.Secrets, placeholderSecret(name))
	}
	return o
}

func placeholderSecret(name string) Secret {
	return Secret{Name: name, Type: string(corev1.SecretTypeBasicAuth), Password: lb.UnknownPassword(name)}
}

// PasswordSecrets returns the sorted names of the Secrets that BGPPeers name in passwordSecret. It
// includes the Secret of each peer's last valid version, because a restarted process needs the
// Secret to use that version.
func PasswordSecrets(peers []v1beta2.BGPPeer) []string {
	return Objects{Peers: peers}.OwnPasswordSecrets()
}

// OwnPasswordSecrets is like [PasswordSecrets], but considers a current or last valid BGPPeer spec
// only if that spec selects the node o.Node.
func (o Objects) OwnPasswordSecrets() (names []string) {
	for i := range o.Peers {
		last, _ := readVersion(&o.Peers[i]).spec.(v1beta2.BGPPeerSpec)
		for _, spec := range []v1beta2.BGPPeerSpec{o.Peers[i].Spec, last} {
			if spec.PasswordSecret.Name != "" && o.concernsNode(spec) {
				names = append(names, spec.PasswordSecret.Name)
			}
		}
	}
	return lb.SortedSet(names)
}
