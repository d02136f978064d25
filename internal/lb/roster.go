package lb

import "slices"

// Roster decides which nodes take part in load balancing. The controller, the speakers and the
// plugin all ask it.
type Roster struct {
	// Speakers are the nodes with a speaker. Nil means that they are unknown, and that every node
	// counts as having one.
	Speakers []NodeName
	// IgnoreExcludeLabel is the flag --ignore-exclude-lb of the speakers.
	IgnoreExcludeLabel bool
}

// Obstacle returns the reason why a node gets no clients, or "" if it takes part. Package fitness
// grades the nodes that do.
func (r Roster) Obstacle(n Node) Reason {
	switch {
	case r.Excludes(n):
		return NodeLabeledExcludeBalancers
	case !r.HasSpeaker(n.Name):
		return NoSpeaker
	}
	return ""
}

// Excludes reports whether the label exclude-from-external-load-balancers keeps clients from a node.
func (r Roster) Excludes(n Node) bool { return n.Excluded && !r.IgnoreExcludeLabel }

// HasSpeaker reports whether a node has a speaker. Only such nodes watch others, and are watched.
func (r Roster) HasSpeaker(node NodeName) bool {
	return r.Speakers == nil || slices.Contains(r.Speakers, node)
}
