package main

import (
	"slices"

	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/link"
)

// nodeLinks are the links of this node. Layer 2 may be unable to answer on a link, for example because the speaker lacks the capability
// NET_RAW. The node is then not a candidate for addresses on that link, but keeps trying to open the socket.
type nodeLinks struct {
	*link.Watcher
	announcer *layer2.Announcer
	// opened holds the links on which layer 2 answers or tries to answer.
	opened []lb.Link
}

// open sets the links on which layer 2 should answer, and returns the links on which it can answer.
func (n *nodeLinks) open(links []lb.Link) []lb.Link {
	n.opened = links
	return n.announcer.WithoutSilent(links)
}

// current reports whether the result of an earlier call to [nodeLinks.open] is still valid: layer 2 can answer on exactly these links.
func (n *nodeLinks) current(usable []lb.Link) bool {
	return slices.EqualFunc(n.announcer.WithoutSilent(n.opened), usable, lb.Link.Equal)
}
