// Package manifests contains the manifests that the demo, the benchmark and the tests apply.
package manifests

import (
	_ "embed"
	"strings"
)

// PoolWithPing is an IPAddressPool on the LAN of the lab, and its L2Advertisement.
//
//go:embed pool.yaml
var PoolWithPing string

// Pool is the same without answerPing, which the CRDs of MetalLB and of the released commits refuse.
var Pool = strings.Replace(PoolWithPing, "  answerPing: true\n", "", 1)

// Web is a Deployment of three web servers that return their pod's name.
//
//go:embed web.yaml
var Web string

// Service is a dual-stack Service for Web.
//
//go:embed service.yaml
var Service string

// BGP is a BGPPeer with BFD, and the IPAddressPool "routed" with its BGPAdvertisement.
//
//go:embed bgp.yaml
var BGP string

// ServiceBGP is a dual-stack Service for Web with addresses from the pool "routed".
//
//go:embed service-bgp.yaml
var ServiceBGP string
