package link

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/linkevents"
	"github.com/herald-lb/herald/internal/net/rawpacket"
	"github.com/herald-lb/herald/internal/process/wake"
)

// gatewayPause is the shortest time between two readings of the routes.
const gatewayPause = 100 * time.Millisecond

// WatchGateways passes the default gateways of this node to the function "found": at once, and
// whenever they may have changed. The lowest metric comes first. WatchGateways returns when ctx
// ends, or with an error. It does not poll, and other routes do not wake it.
func WatchGateways(ctx context.Context, found func([]lb.Gateway)) error {
	socket, err := nl.Subscribe(unix.NETLINK_ROUTE,
		unix.RTNLGRP_IPV4_ROUTE, unix.RTNLGRP_IPV6_ROUTE, unix.RTNLGRP_NEXTHOP, unix.RTNLGRP_LINK, unix.RTNLGRP_IPV4_IFADDR)
	if err != nil {
		return fmt.Errorf("subscribe to route changes: %w", err)
	}
	var receiver sync.WaitGroup
	defer receiver.Wait()
	defer socket.Close()
	if err := dropOtherRoutes(socket.GetFd()); err != nil {
		return fmt.Errorf("filter route changes: %w", err)
	}
	news := &routeNews{arrived: wake.New(), failed: make(chan error, 1), changed: dependencies{links: map[int]bool{}}}
	receiver.Go(func() { news.failed <- news.receive(socket) })

	for ctx.Err() == nil {
		gateways, used, err := readGateways()
		incomplete := errors.Is(err, netlink.ErrDumpInterrupted)
		if err != nil && !incomplete {
			return err
		}
		found(gateways)
		wake.Pause(ctx, gatewayPause)
		if incomplete {
			continue
		}
		if err := news.await(ctx, used); err != nil {
			return fmt.Errorf("receive route changes: %w", err)
		}
	}
	return nil
}

// dropOtherRoutes makes the kernel drop the messages about routes that are not default routes,
// and those about new addresses.
func dropOtherRoutes(fd int) error {
	const (
		typeOffset   = 4                       // nlmsghdr.nlmsg_type
		lengthOffset = unix.SizeofNlMsghdr + 1 // rtmsg.rtm_dst_len
	)
	return rawpacket.SetFilter(fd, []bpf.Instruction{
		bpf.LoadAbsolute{Off: typeOffset, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: linkevents.LoadedType(unix.RTM_NEWADDR), SkipTrue: 5},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: linkevents.LoadedType(unix.RTM_NEWROUTE), SkipTrue: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: linkevents.LoadedType(unix.RTM_DELROUTE), SkipFalse: 2},
		bpf.LoadAbsolute{Off: lengthOffset, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipFalse: 1},
		bpf.RetConstant{Val: ^uint32(0)}, // pass
		bpf.RetConstant{Val: 0},          // drop
	})
}

// routeNews collects what the kernel has reported, until the reader of the routes takes it.
type routeNews struct {
	arrived wake.Signal
	failed  chan error

	mu sync.Mutex
	// routes means that a default route has changed, or that messages were lost.
	routes  bool
	changed dependencies
}

// receive returns when the socket is closed.
func (n *routeNews) receive(socket *nl.NetlinkSocket) error {
	for {
		messages, _, err := socket.Receive()
		overrun := errors.Is(err, unix.ENOBUFS)
		if err != nil && !overrun {
			return err
		}
		n.add(messages, overrun)
		n.arrived.Notify()
	}
}

func (n *routeNews) add(messages []syscall.NetlinkMessage, overrun bool) {
	const indexOffset = 4 // of the link, in both ifinfomsg and ifaddrmsg
	n.mu.Lock()
	defer n.mu.Unlock()
	n.routes = n.routes || overrun
	for _, m := range messages {
		switch m.Header.Type {
		case unix.RTM_NEWROUTE, unix.RTM_DELROUTE:
			n.routes = true
		case unix.RTM_NEWNEXTHOP, unix.RTM_DELNEXTHOP:
			n.changed.objects = true
		case unix.RTM_NEWLINK, unix.RTM_DELLINK, unix.RTM_DELADDR:
			if len(m.Data) >= unix.SizeofIfAddrmsg {
				n.changed.links[int(binary.NativeEndian.Uint32(m.Data[indexOffset:]))] = true
			}
		}
	}
}

// await returns when the default routes may have changed, or when ctx ends. The links of pods,
// which come and go, do not count.
func (n *routeNews) await(ctx context.Context, used dependencies) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-n.failed:
			return err
		case <-n.arrived:
		}
		matters := n.take(used)
		if matters {
			return nil
		}
	}
}

// take clears the news, and reports whether any concerns the default routes.
func (n *routeNews) take(used dependencies) (matters bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	matters = n.routes || n.changed.objects && used.objects
	for link := range n.changed.links {
		matters = matters || used.links[link]
	}
	n.routes = false
	n.changed.objects = false
	clear(n.changed.links)
	return matters
}
