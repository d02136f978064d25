// Package conntrack reads and deletes the entries of the kernel's connection tracking.
package conntrack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/net/nft"
)

// Flow is an entry of connection tracking.
type Flow struct {
	// Source and Destination are those of the client's packets, before NAT.
	Source, Destination netip.AddrPort
	// Pod and Client are the source and the destination of replies, before NAT restores them. With
	// masquerading, Client is an address of this node.
	Pod, Client netip.AddrPort
	// Protocol is the number in the IP header.
	Protocol byte
	// Status has bits such as [nft.Translated].
	Status uint32
	// IsOpen means a TCP connection whose client may still wait for data.
	IsOpen bool
}

// Read passes each flow to a function.
func Read(f nft.Family, read func(Flow)) error {
	_, err := Delete(f, func(flow Flow) bool {
		read(flow)
		return false
	})
	return err
}

// Delete deletes the flows that a function chooses. It reads them one by one, because a node can
// have millions. The conntrack functions of package netlink hold them all, and lack the status.
func Delete(f nft.Family, choose func(Flow) bool) (deleted uint64, err error) {
	var failure error
	err = request(f, nl.IPCTNL_MSG_CT_GET, unix.NLM_F_DUMP).ExecuteIter(unix.NETLINK_NETFILTER, 0, func(message []byte) bool {
		entry := message[min(len(message), nl.SizeofNfgenmsg):]
		if !choose(parseFlow(entry)) {
			return true
		}
		deletion := request(f, nl.IPCTNL_MSG_CT_DELETE, unix.NLM_F_ACK)
		deletion.AddRawData(entry) // it has the ID, so a newer flow with the same ports stays
		_, err := deletion.Execute(unix.NETLINK_NETFILTER, 0)
		switch {
		case err == nil:
			deleted++
		case !errors.Is(err, unix.ENOENT):
			failure = err
		}
		return failure == nil
	})
	if err := errors.Join(err, failure); err != nil {
		return deleted, fmt.Errorf("read or delete tracked flows (this needs nf_conntrack_netlink): %w", err)
	}
	return deleted, nil
}

func request(f nft.Family, operation, flags int) *nl.NetlinkRequest {
	r := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_CTNETLINK<<8|operation, flags)
	r.AddData(&nl.Nfgenmsg{NfgenFamily: f.Number, Version: nl.NFNETLINK_V0})
	return r
}

// parseFlow leaves the fields empty that an entry lacks.
func parseFlow(entry []byte) (f Flow) {
	original := attribute(entry, nl.CTA_TUPLE_ORIG)
	f.Source, f.Destination = parseTuple(original)
	f.Pod, f.Client = parseTuple(attribute(entry, nl.CTA_TUPLE_REPLY))
	f.Status = number(attribute(entry, nl.CTA_STATUS))
	f.Protocol = byte(number(attribute(original, nl.CTA_TUPLE_PROTO, nl.CTA_PROTO_NUM)))
	state := number(attribute(entry, nl.CTA_PROTOINFO, nl.CTA_PROTOINFO_TCP, nl.CTA_PROTOINFO_TCP_STATE))
	// A reset sets the state CLOSE, also if the client has ignored it.
	f.IsOpen = f.Protocol == unix.IPPROTO_TCP && state != nl.TCP_CONNTRACK_TIME_WAIT
	return f
}

func parseTuple(tuple []byte) (source, destination netip.AddrPort) {
	end := func(ipv4, ipv6, port uint16) netip.AddrPort {
		address, ok := netip.AddrFromSlice(attribute(tuple, nl.CTA_TUPLE_IP, ipv4))
		if !ok {
			address, _ = netip.AddrFromSlice(attribute(tuple, nl.CTA_TUPLE_IP, ipv6))
		}
		return netip.AddrPortFrom(address, uint16(number(attribute(tuple, nl.CTA_TUPLE_PROTO, port))))
	}
	return end(nl.CTA_IP_V4_SRC, nl.CTA_IP_V6_SRC, nl.CTA_PROTO_SRC_PORT),
		end(nl.CTA_IP_V4_DST, nl.CTA_IP_V6_DST, nl.CTA_PROTO_DST_PORT)
}

// attribute returns the value of a nested netlink attribute, or nil.
func attribute(list []byte, path ...uint16) []byte {
	for len(path) > 0 {
		if len(list) < unix.NLA_HDRLEN {
			return nil
		}
		length := int(binary.NativeEndian.Uint16(list))
		kind := binary.NativeEndian.Uint16(list[2:]) & nl.NLA_TYPE_MASK
		switch {
		case length < unix.NLA_HDRLEN || length > len(list):
			return nil
		case kind == path[0]:
			list = list[unix.NLA_HDRLEN:length]
			path = path[1:]
		default:
			aligned := (length + unix.NLA_ALIGNTO - 1) &^ (unix.NLA_ALIGNTO - 1)
			list = list[min(aligned, len(list)):]
		}
	}
	return list
}

func number(bigEndian []byte) (n uint32) {
	for _, b := range bigEndian {
		n = n<<8 | uint32(b)
	}
	return n
}
