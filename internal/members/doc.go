// Package members manages this speaker's membership in the memberlist ring. It tracks which other speakers are alive,
// and on which networks each of them can announce addresses.
//
// Membership uses gossip (SWIM): each member probes others and passes on what it learns. All members know of a dead node within about 2 s.
// By default, speakers also send ICMP pings to other nodes, which detect a dead node sooner. --l2-watch-interval=0 turns these pings off.
// To compensate, gossip then probes more often, and detects a dead node within 0.5 s. See https://github.com/hashicorp/memberlist.
//
// # Parts
//
//	ring       what this speaker knows about all members
//	self       the state of this member on its networks
//	delegate   receives what memberlist reports, and updates ring and self
//	search     looks for speakers that are missing from the ring
//	guard      keeps a connection to another member, to notice when that member's speaker crashes or hangs
//	transport  sends and receives for memberlist; keyring holds the keys, and paths tracks the unreachable speakers
//
// # States of a member
//
// A member has a state on each network that its node is connected to. ARCHITECTURE.md describes the states, and state.go has the
// transitions.
//
// A member publishes its state as JSON in memberlist's node metadata. A member without metadata, such as
// a speaker of MetalLB, counts as usable and as connected to all networks of the other members.
package members
