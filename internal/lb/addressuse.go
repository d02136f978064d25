package lb

// AddressUse says for what the cluster needs an address. The zero value means that it does not need
// the address.
type AddressUse struct {
	Kind UseKind
	// Of names the node, the BGPPeer or the network, if the kind has one.
	Of string
	// Refusal says how the service proxy would cut nodes off if a Service had the address, or is
	// empty. No setting of a pool overrides it.
	Refusal string
}

// UseKind is a purpose of an address in the cluster.
type UseKind int

// The values of UseKind.
const (
	NotInUse UseKind = iota
	UsedByNode
	UsedByAPIServer
	UsedByGateway
	UsedByPeer
	UsedForNetwork
	UsedForBroadcast
	// ProvidedForAPIServer is an address that Herald provides. No pool may assign it: two nodes
	// would answer for it.
	ProvidedForAPIServer
)

var useTexts = map[UseKind]string{
	UsedByNode:           "the address of node ",
	UsedByAPIServer:      "the address of the API server",
	UsedByGateway:        "the default gateway of a node",
	UsedByPeer:           "the address of BGPPeer ",
	UsedForNetwork:       "the network address of ",
	UsedForBroadcast:     "the broadcast address of ",
	ProvidedForAPIServer: APIAddressUse,
}

// String returns a text such as "the address of node a".
func (u AddressUse) String() string { return useTexts[u.Kind] + u.Of }

// FitsNoHost reports whether the address is that of a network, or its broadcast address.
func (u AddressUse) FitsNoHost() bool { return u.Kind == UsedForNetwork || u.Kind == UsedForBroadcast }
