package report

// The plugin recognizes these phrases in messages, also in those of other releases. Do not reword them.
const (
	// KeepsChangingStatus follows the name of another program at the end of a condition.
	KeepsChangingStatus = " keeps changing the status"
	// GossipAddressLost begins a problem with the reason speakersUnreachable.
	GossipAddressLost = "the node has lost the address"
)
