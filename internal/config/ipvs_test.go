package config_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func TestIPVSOverridesAllowClusterAddresses(t *testing.T) {
	const nodeA, apiServer, gateway = "192.168.10.11", "192.168.10.2", "192.168.10.1"
	ipvs := lb.Host{IPVS: true}
	for name, c := range map[string]struct {
		nodes    int
		host     lb.Host
		address  string
		withheld bool
	}{
		"no IPVS":                           {2, lb.Host{}, nodeA, false},
		"a node":                            {2, ipvs, nodeA, true},
		"a node, with kube-router":          {2, lb.Host{IPVS: true, KubeRouter: true}, nodeA, true},
		"the gateway":                       {2, ipvs, gateway, true},
		"an address of no machine":          {2, ipvs, "192.168.10.0", false},
		"the only node":                     {1, ipvs, nodeA, false},
		"an API server beside the only one": {1, ipvs, apiServer, true},
	} {
		t.Run(name, func(t *testing.T) {
			o := twoRacks()
			o.Nodes = o.Nodes[:c.nodes]
			o.Hosts["a"] = c.host
			o.APIServers = []netip.Addr{netip.MustParseAddr(apiServer), netip.MustParseAddr(nodeA)}
			o.Gateways = []netip.Addr{netip.MustParseAddr(gateway)}
			spec := "allowClusterAddresses: true, addresses: [" + c.address + "/32]"
			o.Pools = []v1beta1.IPAddressPool{poolWith(t, "p", spec)}
			parsed, _ := config.Parse(o)
			if got := parsed.Pools[0].Withholds(netip.MustParseAddr(c.address)); got != c.withheld {
				t.Errorf("withheld: %t, want %t", got, c.withheld)
			}
			warnings := strings.Join(o.OverlapWarnings(parsed.Pools[0]), "\n")
			if strings.Contains(warnings, "even with spec.allowClusterAddresses") != c.withheld {
				t.Errorf("the warnings are %q", warnings)
			}
			for _, w := range o.CheckPools(parsed) {
				if strings.Contains(w.Remedy, "nodeAddresses") {
					t.Errorf("the remedy leads to the next refusal: %s", w.Remedy)
				}
			}
		})
	}
}
