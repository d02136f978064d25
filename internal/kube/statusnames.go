package kube

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// The labels of status objects, by which users find them.
const (
	labelNode             = "metallb.io/node"
	labelServiceName      = "metallb.io/service-name"
	labelServiceNamespace = "metallb.io/service-namespace"
	labelPeer             = "metallb.io/peer"
	labelVRF              = "metallb.io/vrf"
)

// nameOf computes an object name from a hash of the subject (what the object describes). The subject itself may be too long or invalid as a name.
func nameOf(prefix, subject string) string {
	sum := sha256.Sum256([]byte(subject))
	return prefix + hex.EncodeToString(sum[:8])
}

// longestLabel and longestName are the length limits that Kubernetes sets for a label value and for an object name. A Node name can already
// be as long as longestName, which leaves no room for a prefix.
const (
	longestLabel = 63
	longestName  = 253
)

// shortened returns a text that fits into a label or name. If the text is too long, a hash replaces its end.
func shortened(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return nameOf(strings.TrimRight(text[:limit-len("-0123456789abcdef")], ".-")+"-", text)
}

// NodeLabel returns the name of a node as the value of a label.
func NodeLabel(node lb.NodeName) string { return shortened(string(node), longestLabel) }
