package main

import (
	"net/netip"

	filterpassing "github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/speaker/engines"
	"github.com/herald-lb/herald/internal/speaker/filtering"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/passing"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/ring"
	"github.com/herald-lb/herald/internal/speaker/rounds"
)

// This file gives each package its part of the options.

func (o *options) reporter() reporter.Settings {
	return reporter.Settings{Namespace: o.Namespace, PodName: o.PodName, Node: o.node}
}

func (o *options) hostReport() nodecheck.HostSettings {
	return nodecheck.HostSettings{Node: o.node, GossipPort: o.gossip.bindPort, MetricsPort: o.MetricsPort, IgnoreExcludeLabel: o.ignoreExcludeLabel}
}

// hostAddress returns the address of the node. It is invalid if --host is no address.
func (o *options) hostAddress() netip.Addr {
	address, _ := netip.ParseAddr(o.host)
	return address
}

func (o *options) ring() ring.Settings {
	return ring.Settings{
		Namespace:     o.Namespace,
		PodName:       o.PodName,
		Node:          o.node,
		Labels:        o.gossip.labels,
		BindAddr:      o.gossip.bindAddr,
		BindPort:      o.gossip.bindPort,
		SecretKeyPath: o.gossip.secretKeyPath,
		WAN:           o.gossip.wan,
		Watched:       o.watchInterval > 0,
		OverridesFile: memberlistFile,
	}
}

func (o *options) engines() engines.Settings {
	return engines.Settings{
		Namespace:     o.Namespace,
		PodName:       o.PodName,
		Node:          o.node,
		Host:          o.host,
		Refresh:       o.refresh,
		FrameLimit:    o.frameLimit,
		WatchInterval: o.watchInterval,
		Pings:         o.pings,
		RestartTime:   o.restartTime,
	}
}

func (o *options) filtering() filtering.Settings {
	return filtering.Settings{Node: o.node, Socket: o.filterSocket, ResetDelay: o.resetDelay}
}

func (o *options) passing() passing.Settings {
	return passing.Settings{
		Node:        o.node,
		Enabled:     o.secondChance,
		Tunnel:      o.secondChanceTunnel,
		Socket:      filterpassing.SocketBeside(o.filterSocket),
		Wait:        o.secondChanceWait,
		RestartTime: o.restartTime,
	}
}

func (o *options) rounds() rounds.Settings {
	return rounds.Settings{
		Namespace:          o.Namespace,
		Node:               o.node,
		IgnoreExcludeLabel: o.ignoreExcludeLabel,
		Layer2DrainTime:    o.layer2DrainTime,
		BGPDrainTime:       o.drainTime,
	}
}
