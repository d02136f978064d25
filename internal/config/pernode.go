package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// maxWithin limits the networks in spec.defaultGateway.within.
const maxWithin = 16

// parseGatewayRule returns nil if the peer names its router.
func parseGatewayRule(r *objectReport, raw v1beta2.BGPPeer) *lb.GatewayRule {
	s := raw.Spec
	if s.DefaultGateway == nil {
		return nil
	}
	if s.PeerAddress != "" || s.Interface != "" {
		r.add("spec.defaultGateway", "defaultGateway replaces peerAddress and interface: set only one of the three")
	}
	within := s.DefaultGateway.Within
	if len(within) == 0 || len(within) > maxWithin {
		r.add("spec.defaultGateway.within", "within must have 1 to %d networks, such as 10.0.0.0/8", maxWithin)
	}
	rule := &lb.GatewayRule{Created: raw.CreationTimestamp.Time}
	for i, text := range within {
		network, err := netip.ParsePrefix(text)
		field := fmt.Sprintf("spec.defaultGateway.within[%d]", i)
		switch {
		case err != nil || network.Addr().Is4In6():
			r.add(field, "invalid network %q: it must be a network such as 10.0.0.0/8", text)
		case network != network.Masked():
			r.add(field, "invalid network %q: write %s for the network, or %s/%d for one gateway", text, network.Masked(), network.Addr(), network.Addr().BitLen())
		default:
			rule.Within = append(rule.Within, network)
		}
	}
	return rule
}

// checkGatewaySource reports a source address that some gateways could not use.
func checkGatewaySource(r *objectReport, p lb.Peer) {
	if p.Gateways == nil || !p.SourceAddress.IsValid() {
		return
	}
	i := slices.IndexFunc(p.Gateways.Within, func(network netip.Prefix) bool { return network.Addr().Is4() != p.SourceAddress.Is4() })
	if i >= 0 {
		r.add("spec.sourceAddress", "source address %s and the gateways within %s are of different families", p.SourceAddress, p.Gateways.Within[i])
	}
}

// parseASNSource checks only the name of the label or annotation. A bad value is a problem of one
// node, and not of the peer.
func parseASNSource(r *objectReport, s v1beta2.BGPPeerSpec) lb.ASNSource {
	if s.MyASNFrom == nil {
		return lb.ASNSource{}
	}
	source := lb.ASNSource{Label: s.MyASNFrom.NodeLabel, Annotation: s.MyASNFrom.NodeAnnotation}
	switch {
	case s.MyASN != 0:
		r.add("spec.myASNFrom", "myASN and myASNFrom are mutually exclusive")
	case (source.Label == "") == (source.Annotation == ""):
		r.add("spec.myASNFrom", "exactly one of nodeLabel and nodeAnnotation must be set")
	case source.Label != "" && !isKey(source.Label):
		r.add("spec.myASNFrom.nodeLabel", "invalid key %q: it must be the key of a label, such as example.org/asn", source.Label)
	case source.Annotation != "" && !isKey(strings.ToLower(source.Annotation)):
		r.add("spec.myASNFrom.nodeAnnotation", "invalid key %q: it must be the key of an annotation, such as example.org/asn", source.Annotation)
	}
	return source
}

func isKey(text string) bool { return len(validation.IsQualifiedName(text)) == 0 }
