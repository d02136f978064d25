package echo

import (
	"net/netip"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/icmptap"
)

var (
	addr              = netip.MustParseAddr
	client4, service4 = addr("192.0.2.9"), addr("192.0.2.200")
	client6, service6 = addr("2001:db8::9"), addr("2001:db8::200")
	web, mail         = lb.ServiceKey{Name: "web"}, lb.ServiceKey{Name: "mail"}
)

func networks(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }

func TestJudge(t *testing.T) {
	type world struct {
		inputs
		request icmptap.Message
		arrival
	}
	type change func(*world)
	otherMAC := lb.MAC{2, 0, 0, 0, 0, 2}
	service := func(key lb.ServiceKey, a ServiceAddress) change {
		a.Address = service4
		return func(w *world) { w.services[key] = []ServiceAddress{a} }
	}
	from := func(a string) change { return func(w *world) { w.request.From = addr(a) } }
	viaNode := func(hops uint8) change { return func(w *world) { w.from, w.request.Hops = otherMAC, hops } }
	previous := func(w *world) { w.layer2[0].Role = lb.PreviousOwner }
	noLayer2 := func(w *world) { w.layer2 = nil }
	routed := service(web, ServiceAddress{Ready: true, Routed: true})
	elsewhere := service(web, ServiceAddress{Ready: true, Sources: networks("198.51.100.0/24")})
	onLink := func(name string) change {
		return func(w *world) {
			w.links = append(w.links, lb.Link{Name: name, Index: 9, Addrs: networks("192.0.2.200/32")})
		}
	}

	for name, tc := range map[string]struct {
		changes []change
		want    icmptap.Result
	}{
		"the owner":                      {nil, answered},
		"a previous owner":               {[]change{previous}, answered},
		"BGP":                            {[]change{noLayer2, routed}, answered},
		"not announced":                  {[]change{noLayer2}, icmptap.Unrelated},
		"IPVS":                           {[]change{onLink("kube-ipvs0")}, answered},
		"IPVS, not announced":            {[]change{onLink("kube-ipvs0"), noLayer2}, icmptap.Unrelated},
		"an address of the node":         {[]change{onLink("eth1")}, icmptap.Unrelated},
		"IPVS and the node have it":      {[]change{onLink("kube-ipvs0"), onLink("eth1")}, icmptap.Unrelated},
		"the port of a bond":             {[]change{func(w *world) { w.links[0].BondPort = true }}, icmptap.Unrelated},
		"no endpoint":                    {[]change{service(web, ServiceAddress{})}, noEndpoint},
		"another source range":           {[]change{elsewhere}, forbidden},
		"an unreadable source range":     {[]change{service(web, ServiceAddress{Ready: true, Sources: []netip.Prefix{{}}})}, forbidden},
		"shared with an open Service":    {[]change{elsewhere, service(mail, ServiceAddress{Ready: true})}, answered},
		"the open one has no endpoint":   {[]change{elsewhere, service(mail, ServiceAddress{})}, forbidden},
		"a broadcast source":             {[]change{from("192.0.2.255")}, icmptap.Invalid},
		"a multicast MAC address":        {[]change{func(w *world) { w.from[0] = 1 }}, icmptap.Invalid},
		"forwarded by a node":            {[]change{viaNode(63)}, icmptap.Duplicate},
		"from a node":                    {[]change{viaNode(64)}, answered},
		"from a masqueraded pod":         {[]change{viaNode(63), from("192.0.2.2")}, answered},
		"from the pod of another node":   {[]change{viaNode(63), from("10.0.2.5")}, answered},
		"from a node to a former owner":  {[]change{viaNode(64), previous}, icmptap.Duplicate},
		"from a pod of the owner":        {[]change{from("10.0.1.5")}, answered},
		"from a pod, towards the router": {[]change{from("10.0.1.5"), noLayer2, routed}, icmptap.Duplicate},
	} {
		w := world{request: icmptap.Message{From: client4, To: service4, Hops: 64}, arrival: arrival{link: 2, from: lb.MAC{2}}}
		w.inputs = inputs{
			self:     "this",
			services: map[lb.ServiceKey][]ServiceAddress{web: {{Address: service4, Ready: true}}},
			layer2:   []lb.Announcement{{Address: service4}},
			nodes: []lb.Node{
				{Name: "this", PodRanges: networks("10.0.1.0/24")},
				{Name: "other", PodRanges: networks("10.0.2.0/24"), Addresses: []netip.Addr{addr("192.0.2.2")}},
			},
			neighbors: []lb.Neighbor{{Node: "other", MAC: otherMAC[:]}},
			links:     []lb.Link{{Index: 2, Addrs: networks("192.0.2.1/24")}},
		}
		for _, apply := range tc.changes {
			apply(&w)
		}
		if got := newTable(w.inputs).judge(w.request, w.arrival); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestEachAddressHasItsOwnPoolAndEndpoints(t *testing.T) {
	silent := addr("192.0.2.201")
	v := &plan.View{Config: lb.Config{Pools: []lb.Pool{
		{Name: "on", AnswerPing: true, Ranges: []lb.Range{{First: service4, Last: service4}, {First: service6, Last: service6}}},
		{Name: "off", Ranges: []lb.Range{{First: silent, Last: silent}}},
	}}}
	s := &plan.ServiceEndpoints{
		Service:   lb.Service{Pool: "on", Addresses: []netip.Addr{service4, silent, service6}},
		Endpoints: []lb.Endpoint{{Serving: true}, {Serving: true, Terminating: true, IPv6: true}},
	}
	got := AddressesOf(v, s, lb.BGPVerdict{Routes: []lb.AdvertisedRoute{{Route: lb.Route{Prefix: networks("2001:db8::/64")[0]}}}})
	if len(got) != 2 || !got[0].equal(ServiceAddress{Address: service4, Ready: true}) || !got[1].equal(ServiceAddress{Address: service6, Routed: true}) {
		t.Errorf("got %+v", got)
	}
}
