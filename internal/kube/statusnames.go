package kube

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// The labels of status objects, by which users find them.
const (
	LabelNode             = "metallb.io/node"
	LabelServiceName      = "metallb.io/service-name"
	LabelServiceNamespace = "metallb.io/service-namespace"
	LabelPeer             = "metallb.io/peer"
	LabelVRF              = "metallb.io/vrf"
)

// HashedName computes an object name from a hash of the subject (what the object describes). The
// subject itself may be too long or invalid as a name.
func HashedName(prefix, subject string) string {
	sum := sha256.Sum256([]byte(subject))
	return prefix + hex.EncodeToString(sum[:8])
}

// longestLabel and longestName are the length limits that Kubernetes sets for a label value and for
// an object name. A Node name can already be as long as longestName, which leaves no room for a
// prefix.
const (
	longestLabel = 63
	longestName  = 253
)

// shortened returns a text that fits into a label or name. If the text is too long, a hash replaces
// its end.
func shortened(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return HashedName(strings.TrimRight(text[:limit-len("-0123456789abcdef")], ".-")+"-", text)
}

// NodeLabel returns the name of a node as the value of a label.
func NodeLabel(node lb.NodeName) string { return shortened(string(node), longestLabel) }

// L2StatusName returns the name of the ServiceL2Status of a Service.
func L2StatusName(key lb.ServiceKey) string { return HashedName("l2-", key.String()) }

// AddressStatusName is the object name for one of several addresses of a family.
func AddressStatusName(key lb.ServiceKey, a netip.Addr) string {
	return HashedName("l2-", key.String()+" "+a.String())
}

// SecondL2StatusName is the object name for a node that owns the second address of a Service, but
// not the first.
func SecondL2StatusName(key lb.ServiceKey) string { return HashedName("l2-", key.String()+" 2") }

// AnnouncesSecond reports whether the node of a ServiceL2Status announces only the second address
// of the Service: another node owns the first one.
func AnnouncesSecond(o *v1beta1.ServiceL2Status) bool {
	return o.Name == SecondL2StatusName(lb.ServiceKey{Namespace: o.Status.ServiceNamespace, Name: o.Status.ServiceName})
}

// StatusLabels returns the labels by which users find the status objects of a Service.
func StatusLabels(key lb.ServiceKey) map[string]string {
	return map[string]string{LabelServiceName: key.Name, LabelServiceNamespace: key.Namespace}
}

// StatusLabelsOfNode returns the label by which users find the status objects that a node writes.
func StatusLabelsOfNode(node lb.NodeName) map[string]string {
	return map[string]string{LabelNode: NodeLabel(node)}
}
