package nft

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The priorities of chains. Connection tracking begins at -200, kube-proxy translates destinations
// at -100, and the kernel restores the source of replies at 100.
const (
	firstPriority = -450
	RawPriority   = -300
	// EarlyPriority is after connection tracking, but before the rules of most firewalls.
	EarlyPriority   = -190
	TrackedPriority = -150
	natPriority     = -110
	// AfterNATPriority is after kube-proxy has translated the destination.
	AfterNATPriority = -90
	FilterPriority   = -10
	LastPriority     = 110
)

// Builder fills a table.
type Builder struct {
	// Flags are the flags of the table, in the order of their names.
	Flags []*nftables.Set

	conn  *nftables.Conn
	table *nftables.Table
	// sets counts the sets. Without IDs, package nftables would count them in a global variable.
	sets uint32
	err  error
}

// Filter adds a chain that filters packets.
func (b *Builder) Filter(name string, hook *nftables.ChainHook, priority nftables.ChainPriority, rules ...Rule) {
	b.addChain(&nftables.Chain{Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority}, rules)
}

// NAT adds a chain that translates destinations before kube-proxy does.
func (b *Builder) NAT(name string, hook *nftables.ChainHook, rules ...Rule) {
	priority := nftables.ChainPriorityRef(natPriority)
	b.addChain(&nftables.Chain{Name: name, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: priority}, rules)
}

// Untranslated adds a chain for the first packets of arriving flows that kube-proxy has not
// translated. Other packets do not pass it.
func (b *Builder) Untranslated(name string, rules ...Rule) {
	b.addChain(&nftables.Chain{
		Name: name, Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookPrerouting,
		Priority: nftables.ChainPriorityRef(AfterNATPriority),
	}, rules)
}

// Chain adds a chain without a hook, and returns the statement that goes there for good.
func (b *Builder) Chain(name string, rules ...Rule) Rule {
	b.addChain(&nftables.Chain{Name: name}, rules)
	return Rule{&expr.Verdict{Kind: expr.VerdictGoto, Chain: name}}
}

// Count adds a chain that counts packets before a statement, and returns a jump to it.
func (b *Builder) Count(counter string, statement Rule) Rule {
	b.addChain(&nftables.Chain{Name: counter}, []Rule{Rule{&expr.Counter{}}.Then(statement...)})
	return Rule{&expr.Verdict{Kind: expr.VerdictJump, Chain: counter}}
}

func (b *Builder) addChain(chain *nftables.Chain, rules []Rule) {
	chain.Table = b.table
	b.conn.AddChain(chain)
	for _, expressions := range rules {
		if len(expressions) > 0 { // so a caller can leave a rule out
			b.conn.AddRule(&nftables.Rule{Table: b.table, Chain: chain, Exprs: expressions})
		}
	}
}

// elementsPerMessage keeps the list in a netlink message below 64 KiB.
const elementsPerMessage = 500

// Set adds a set with its elements.
func (b *Builder) Set(set *nftables.Set, elements ...nftables.SetElement) *nftables.Set {
	b.sets++
	set.Table = b.table
	set.ID = b.sets
	b.err = errors.Join(b.err, b.conn.AddSet(set, nil))
	for some := range slices.Chunk(elements, elementsPerMessage) {
		b.err = errors.Join(b.err, b.conn.SetAddElements(set, some))
	}
	return set
}

// addFlags adds the flags, and the chain that carries out the commands. In the syntax of nft(8):
//
//	meta priority OWN udp sport P udp dport P, for each flag: update @FLAG { timeout 4s },
//	or @FLAG update @FLAG { timeout 1ms }; then drop
//
// @FLAG stands for "meta nfproto @FLAG".
func (b *Builder) addFlags(t *Table, values []bool) {
	const udpHeader = 8
	port := binary.BigEndian.AppendUint16(nil, t.local().Port())
	command := Rule{}.Own()
	if b.isInet() {
		command = command.Then(In(t.family)...)
	}
	command = command.Address(t.family.Destination, t.local().Addr()).Protocol(unix.IPPROTO_UDP)
	if t.socket != nil {
		command = command.Transport(0, port...)
	}
	command = command.Transport(2, port...)
	var rules []Rule
	for i, f := range t.flags {
		var elements []nftables.SetElement
		if i < len(values) && values[i] {
			elements = append(elements, nftables.SetElement{Key: b.flagKey(t.family), Timeout: f.Lifetime})
		}
		flag := b.Flag(f.Name, elements...)
		b.Flags = append(b.Flags, flag)
		// An update also adds a missing element. So only a flag that is set may get the short timeout.
		rules = append(rules,
			command.Bits(udpHeader, 1<<i, 1<<i).SetFlag(flag, f.Lifetime),
			command.Bits(udpHeader, 1<<i, 0).While(flag).SetFlag(flag, time.Millisecond))
	}
	b.Filter("commands", nftables.ChainHookOutput, firstPriority, append(rules, command.Drop())...)
}

func (b *Builder) isInet() bool { return b.table.Family == nftables.TableFamilyINet }

// Flag adds a flag for [Rule.SetFlag]. Its only element is the IP family, which all packets of the
// table have in common. nft(8) could not read a rule with a constant key, and accepts
// "meta nfproto" only in tables of type inet. The others have "meta protocol".
func (b *Builder) Flag(name string, elements ...nftables.SetElement) *nftables.Set {
	key := nftables.TypeEtherType
	if b.isInet() {
		key = nftables.TypeNFProto
	}
	return b.Set(&nftables.Set{Name: name, KeyType: key, Dynamic: true, HasTimeout: true}, elements...)
}

func (b *Builder) flagKey(f Family) []byte {
	switch {
	case b.isInet():
		return []byte{f.Number}
	case f == IPv4:
		return binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP)
	}
	return binary.BigEndian.AppendUint16(nil, unix.ETH_P_IPV6)
}

func loadFlagKey(flag *nftables.Set) expr.Any {
	if flag.KeyType == nftables.TypeNFProto {
		return &expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1}
	}
	return &expr.Meta{Key: expr.MetaKeyPROTOCOL, Register: 1}
}

// SetFlag sets a flag for some time.
func (r Rule) SetFlag(flag *nftables.Set, lifetime time.Duration) Rule {
	return r.Then(loadFlagKey(flag)).Update(flag, lifetime)
}
