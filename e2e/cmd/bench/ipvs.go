package main

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// ipvsServices have an address of each IP family. One address appears every ipvsInterval.
	ipvsServices = 600
	ipvsInterval = 20 * time.Millisecond
)

// ipvsAddresses measures the CPU time of each speaker while addresses appear on kube-ipvs0 of its
// node. That includes what the speaker would use at rest.
func ipvsAddresses(ctx context.Context, t *trial) error {
	if err := t.newBulk(ctx, bulkLayer2); err != nil {
		return err
	}
	if err := t.growBulk(ctx, 1); err != nil {
		return err
	}
	pods, err := t.pods(ctx)
	if err != nil {
		return err
	}
	nodes := t.cluster.NodeNames()
	services := ipvsServices * t.services / allServices
	fill := func(i int) error {
		return t.cluster.Inside(nodes[i], func() error { return fillIPVSLink(ctx, services) })
	}
	return t.profiled(ctx, t.experiment, pods[:2], func() error {
		seconds, err := t.cpuDuring(ctx, pods[1:], func() error { return concurrently(len(nodes), fill) })
		if err == nil {
			t.add("CPU of a speaker", "s", seconds...)
		}
		return err
	})
}

// fillIPVSLink imitates kube-proxy. The link is a bridge, because not all kernels have dummy links.
func fillIPVSLink(ctx context.Context, services int) error {
	link := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: lb.IPVSLink}}
	if err := netlink.LinkAdd(link); err != nil {
		return err
	}
	ticks := time.Tick(ipvsInterval)
	for _, network := range []string{"10.97.0.0", "fd00:97::"} {
		a := netip.MustParseAddr(network)
		for range services {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-ticks:
			}
			a = a.Next()
			single := &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen(), a.BitLen())}
			if err := netlink.AddrAdd(link, &netlink.Addr{IPNet: single, Flags: unix.IFA_F_NODAD}); err != nil {
				return err
			}
		}
	}
	return sleep(ctx, time.Second) // the speaker may still be at work
}
