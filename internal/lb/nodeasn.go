package lb

import (
	"fmt"
	"strconv"
)

// ASNSource names the label or the annotation that holds the AS number of a node. At most one field
// is set.
type ASNSource struct{ Label, Annotation string }

// IsSet reports whether there is a source.
func (s ASNSource) IsSet() bool { return s != ASNSource{} }

// String returns a text such as "label example.org/asn".
func (s ASNSource) String() string {
	if s.Label != "" {
		return "label " + s.Label
	}
	return "annotation " + s.Annotation
}

// Of returns the AS number of a node.
func (s ASNSource) Of(n Node) (uint32, error) {
	text, found := n.Labels[s.Label]
	if s.Label == "" {
		text, found = n.Annotations[s.Annotation]
	}
	if !found {
		return 0, fmt.Errorf("the %s is missing on Node %s", s, n.Name)
	}
	asn, err := strconv.ParseUint(text, 10, 32)
	if err != nil || asn == 0 {
		return 0, fmt.Errorf("the %s of Node %s is %q, but must be an AS number from 1 to 4294967295", s, n.Name, text)
	}
	return uint32(asn), nil
}
