package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// cluster is a fake Cluster that keeps its configuration in memory.
type cluster struct {
	objects config.Objects
	// The field "stale" is what the cache shows, if the cache is out of date.
	stale  *config.Objects
	err    error
	losing []lb.ServiceKey
	grace  time.Duration
	// The field "hidden" lists the resources that the user may not read.
	hidden []string
}

func (c cluster) MayRead(_ context.Context, _ authenticationv1.UserInfo, _, resource, _ string) bool {
	return !slices.Contains(c.hidden, resource)
}

func (c cluster) Objects(_ context.Context, fresh bool) (config.Objects, error) {
	if c.stale != nil && !fresh {
		return *c.stale, c.err
	}
	return c.objects, c.err
}

func (cluster) Edits() int64 { return 0 }

func (c cluster) Losing(context.Context, lb.Config, lb.Config) ([]lb.ServiceKey, time.Duration) {
	return c.losing, c.grace
}

// with returns a copy of the cluster that also has the given objects.
func (c cluster) with(t testing.TB, manifests ...string) cluster {
	t.Helper()
	for _, m := range manifests {
		k, obj := parse(t, m)
		decoded, err := k.decode(obj)
		if err != nil {
			t.Fatal(err)
		}
		c.objects = k.replace(c.objects, decoded.GetName(), decoded)
	}
	return c
}

// parse reads a one-line manifest, for example "BGPPeer p: {myASN: 1}".
func parse(t testing.TB, manifest string) (kind, []byte) {
	t.Helper()
	head, spec, _ := strings.Cut(manifest, ": ")
	kindName, name, _ := strings.Cut(head, " ")
	i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == kindName })
	if i < 0 {
		t.Fatalf("unknown kind in %q", manifest)
	}
	text := "metadata: {namespace: metallb-system, name: " + name + "}\nspec: " + spec
	raw, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatalf("read %q: %s", manifest, err)
	}
	return kinds[i], raw
}

// review returns the response to a change. A change is "create", "update" or "delete", followed by
// a manifest.
func (c cluster) review(t testing.TB, namespace, change string) admission.Response {
	t.Helper()
	r, req := c.request(t, namespace, change)
	return r.Handle(t.Context(), req)
}

func (c cluster) request(t testing.TB, namespace, change string) (reviewer, admission.Request) {
	t.Helper()
	operation, manifest, _ := strings.Cut(change, " ")
	k, raw := parse(t, manifest)
	_, name, _ := strings.Cut(strings.SplitN(manifest, ": ", 2)[0], " ")
	req := admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{
		Namespace: namespace, Name: name, Operation: admissionv1.Operation(strings.ToUpper(operation)),
		Resource: metav1.GroupVersionResource{Group: "metallb.io", Resource: strings.ToLower(k.name) + "s"},
	}}
	if req.Operation != admissionv1.Delete {
		req.Object = runtime.RawExtension{Raw: raw}
	}
	return reviewer{logger: log.NewNopLogger(), namespace: "metallb-system", kind: k, cluster: c}, req
}

const (
	blue   = "IPAddressPool blue: {addresses: [192.0.2.0/24]}"
	allL2  = "L2Advertisement all: {}"
	allBGP = "BGPAdvertisement all: {}"
	peer   = "BGPPeer tor: {myASN: 64512, peerASN: 64513, peerAddress: 198.51.100.1}"
)

func TestChanges(t *testing.T) {
	for name, tc := range map[string]struct {
		existing []string
		change   string
		// The field "denied" is a substring of the denial message. It is empty if the change is
		// accepted.
		denied string
		warned []string
	}{
		"a pool that has no advertisement yet":                       {nil, "create " + blue, "", nil},
		"a pool with an L2Advertisement for all pools":               {[]string{allL2}, "create " + blue, "", nil},
		"a pool with a BGPAdvertisement for all pools":               {[]string{allBGP}, "create " + blue, "", nil},
		"a pool that overlaps with another one":                      {[]string{blue, allL2}, "create IPAddressPool green: {addresses: [192.0.2.128/25]}", `CIDR "192.0.2.128/25" in pool "green" overlaps with already defined CIDR "192.0.2.0/24" in pool "blue"`, nil},
		"a pool that grows into another one":                         {[]string{blue, "IPAddressPool green: {addresses: [203.0.113.0/24]}", allL2}, "update IPAddressPool blue: {addresses: [192.0.2.0/24, 203.0.113.1/32]}", "IPAddressPool metallb-system/blue: spec.addresses[1]: CIDR", nil},
		"an invalid pool":                                            {[]string{allL2}, "create IPAddressPool blue: {addresses: [nonsense]}", `invalid CIDR "nonsense"`, nil},
		"an invalid pool that stays invalid":                         {[]string{"IPAddressPool bad: {addresses: [nonsense]}", allL2}, "update IPAddressPool bad: {addresses: [nonsense], autoAssign: false}", "", nil},
		"an invalid pool that gets another problem":                  {[]string{"IPAddressPool bad: {addresses: [nonsense]}", allL2}, "update IPAddressPool bad: {addresses: [drivel]}", `invalid CIDR "drivel"`, nil},
		"an invalid pool whose problem moves to another field":       {[]string{"IPAddressPool bad: {addresses: [nonsense]}", allL2}, "update IPAddressPool bad: {addresses: [192.0.2.0/24, nonsense]}", "", nil},
		"a valid pool while another one is invalid":                  {[]string{"IPAddressPool bad: {addresses: [nonsense]}", allL2}, "create " + blue, "", nil},
		"the correction of an invalid pool":                          {[]string{"IPAddressPool bad: {addresses: [nonsense]}", allL2}, "update IPAddressPool bad: {addresses: [192.0.2.0/24]}", "", nil},
		"the deletion of a pool":                                     {[]string{blue, allL2}, "delete " + blue, "", nil},
		"an aggregation that is wider than the pool":                 {[]string{blue}, "create BGPAdvertisement wide: {aggregationLength: 16}", "invalid aggregation length 16: prefix 24 in this pool is more specific than the aggregation length for addresses 192.0.2.0/24", nil},
		"an aggregation":                                             {[]string{blue}, "create BGPAdvertisement wide: {aggregationLength: 24}", "", []string{"BGPAdvertisement wide aggregates routes: for Services with externalTrafficPolicy Local, nodes without a ready pod may get traffic and drop it"}},
		"a pool that becomes smaller than an aggregation":            {[]string{blue, "BGPAdvertisement wide: {aggregationLength: 24}"}, "update IPAddressPool blue: {addresses: [192.0.2.0/28]}", "invalid aggregation length 24: prefix 28", nil},
		"two advertisements with different local preferences":        {[]string{blue, "BGPAdvertisement a: {localPref: 100}"}, "create BGPAdvertisement b: {localPref: 200}", "localPref 200 contradicts localPref 100", nil},
		"an advertisement with an unknown community alias":           {[]string{blue}, "create BGPAdvertisement a: {communities: [later]}", "", []string{`BGPAdvertisement a names the missing community alias "later": it advertises no route with these settings. Create the community alias "later", or correct spec.communities.`}},
		"the deletion of a community alias in use":                   {[]string{blue, "BGPAdvertisement a: {communities: [x]}", `Community c: {communities: [{name: x, value: "1:2"}]}`}, "update Community c: {communities: []}", "", []string{`BGPAdvertisement a names the missing community alias "x": it advertises no route with these settings. Create the community alias "x", or correct spec.communities.`}},
		"an invalid community":                                       {[]string{blue}, `create BGPAdvertisement a: {communities: ["1:70000"]}`, "invalid community value", nil},
		"a community alias that exists already":                      {[]string{`Community a: {communities: [{name: x, value: "1:2"}]}`}, `create Community b: {communities: [{name: x, value: "1:3"}]}`, `duplicate definition of community "x"`, nil},
		"a large community without its prefix":                       {nil, `create Community b: {communities: [{name: x, value: "small:1:2:3"}]}`, "expected community to be of format large", nil},
		"a BGPAdvertisement that selects no pool":                    {[]string{blue, allL2}, "create BGPAdvertisement a: {ipAddressPools: [green]}", "", []string{`BGPAdvertisement a selects no existing IPAddressPool and has no effect. Create the IPAddressPool "green", or correct spec.ipAddressPools.`}},
		"an L2Advertisement that selects no pool":                    {[]string{blue, allBGP}, "create L2Advertisement a: {ipAddressPools: [green]}", "", []string{`L2Advertisement a selects no existing IPAddressPool and has no effect. Create the IPAddressPool "green", or correct spec.ipAddressPools.`}},
		"an advertisement that no longer selects a pool":             {[]string{blue, "IPAddressPool green: {addresses: [203.0.113.0/24]}", allL2}, "update L2Advertisement all: {ipAddressPools: [blue]}", "", []string{"no advertisement selects IPAddressPool green: no node will announce its addresses"}},
		"the deletion of the only L2Advertisement":                   {[]string{blue, allL2}, "delete " + allL2, "", []string{"no advertisement selects IPAddressPool blue: no node will announce its addresses"}},
		"the deletion of the only BGPAdvertisement":                  {[]string{blue, allBGP}, "delete " + allBGP, "", []string{"no advertisement selects IPAddressPool blue: no node will announce its addresses"}},
		"the same for a pool that another program announces":         {[]string{"IPAddressPool a: {addresses: [192.0.2.0/24], announcedExternally: true}", allBGP}, "delete " + allBGP, "", nil},
		"an advertisement for a pool that another program announces": {[]string{"IPAddressPool a: {addresses: [192.0.2.0/24], announcedExternally: true}"}, "create " + allBGP, "", []string{"IPAddressPool a has announcedExternally, which has no effect while an advertisement selects it. List only the other pools in ipAddressPools of each advertisement, or remove the field."}},
		"the deletion of one of two advertisements":                  {[]string{blue, allL2, allBGP}, "delete " + allL2, "", nil},
		"the deletion of an advertisement without pools":             {[]string{blue, "L2Advertisement a: {ipAddressPools: [green]}"}, "delete L2Advertisement a: {}", "", nil},
		"the deletion of an advertisement with a conflict":           {[]string{blue, "BGPAdvertisement a: {localPref: 100}", "BGPAdvertisement b: {localPref: 100}", "BGPAdvertisement c: {localPref: 200}"}, "delete BGPAdvertisement a: {}", "", nil},
		"the deletion of a pool with an overlap":                     {[]string{"IPAddressPool a: {addresses: [192.0.2.0/25]}", "IPAddressPool b: {addresses: [192.0.2.128/25]}", "IPAddressPool c: {addresses: [192.0.2.0/24]}", allL2}, "delete IPAddressPool a: {}", "", nil},
		"a peer":                                                     {nil, "create " + peer, "", nil},
		"a peer with an invalid address":                             {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: nonsense}", "invalid BGPPeer address", nil},
		"a peer that exists already":                                 {[]string{peer}, "create BGPPeer again: {myASN: 64512, peerASN: 64513, peerAddress: 198.51.100.1}", "already exists", nil},
		"a peer with a missing BFDProfile and a missing Secret":      {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: later, passwordSecret: {name: later}}", "", []string{`BGPPeer tor names the missing BFDProfile "later": it opens no session with these settings. Create the BFDProfile "later", or correct spec.bfdProfile.`}},
		"a peer that selects no node":                                {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, nodeSelectors: [{matchLabels: {rack: z}}]}", "", []string{"the nodeSelectors of BGPPeer tor match no node: it will have no session"}},
		"a peer for any gateway":                                     {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, defaultGateway: {within: [0.0.0.0/0]}}", "", []string{"spec.defaultGateway.within of BGPPeer tor has 0.0.0.0/0: whoever can give a node a default route becomes its peer; name the networks of your routers, or set a password"}},
		"a peer for any gateway with a password":                     {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, password: a, defaultGateway: {within: [0.0.0.0/0]}}", "", nil},
		"a peer for gateways within no network":                      {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, defaultGateway: {within: [10.0.0.1/8]}}", "write 10.0.0.0/8 for the network, or 10.0.0.1/32 for one gateway", nil},
		"a peer with a deprecated field":                             {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, disableMP: true}", "", []string{"spec.disableMP is deprecated and has no effect; for IPv4 and IPv6 in one session, set spec.dualStackAddressFamily"}},
		"a peer with bfdStrict and without a profile":                {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdStrict: true}", "", []string{"spec.bfdStrict has no effect without spec.bfdProfile"}},
		"bfdMultiHop without a profile":                              {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdMultiHop: true}", "", []string{"spec.bfdMultiHop has no effect without spec.bfdProfile"}},
		"ttlSecurity with BFD":                                       {[]string{"BFDProfile fast: {}"}, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, ttlSecurity: true, bfdProfile: fast}", "", []string{"with ttlSecurity, BFD stays down if the router runs FRR: set spec.bfdMultiHop to true for FRR, or to false for BIRD"}},
		"ttlSecurity with BFD and bfdMultiHop":                       {[]string{"BFDProfile fast: {}"}, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, ttlSecurity: true, bfdProfile: fast, bfdMultiHop: false}", "", nil},
		"ttlSecurity with BFD and an internal router":                {[]string{"BFDProfile fast: {}"}, "create BGPPeer tor: {myASN: 1, peerASN: 1, peerAddress: 198.51.100.1, ttlSecurity: true, bfdProfile: fast}", "", nil},
		"echoMode with bfdMultiHop":                                  {[]string{"BFDProfile fast: {echoMode: true}"}, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: fast, bfdMultiHop: true}", "", []string{"echoMode of BFDProfile fast has no effect for BGPPeer tor: the router may be several hops away"}},
		"gracefulRestartNotification without graceful restart":       {nil, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, gracefulRestartNotification: true}", "", []string{"spec.gracefulRestartNotification has no effect without spec.enableGracefulRestart"}},
		"a peer for which echoMode has no effect":                    {[]string{"BFDProfile fast: {echoMode: true}"}, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, ebgpMultiHop: true, bfdProfile: fast}", "", []string{"echoMode of BFDProfile fast has no effect for BGPPeer tor: the router may be several hops away"}},
		"a profile whose echoMode has no effect for one peer":        {[]string{"BFDProfile fast: {}", "BGPPeer a: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, ebgpMultiHop: true, bfdProfile: fast}", "BGPPeer b: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.2, bfdProfile: fast}", `BGPPeer c: {myASN: 1, peerASN: 2, peerAddress: "2001:db8::1", bfdProfile: fast}`}, "update BFDProfile fast: {echoMode: true}", "", []string{"echoMode of BFDProfile fast has no effect for BGPPeer a: the router may be several hops away"}},
		"a peer with echoMode":                                       {[]string{"BFDProfile fast: {echoMode: true}"}, "create BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: fast}", "", nil},
		"an invalid peer with a deprecated field":                    {[]string{peer}, "create BGPPeer again: {myASN: 64512, peerASN: 64513, peerAddress: 198.51.100.1, disableMP: true}", "already exists", nil},
		"an advertisement with one missing pool":                     {[]string{blue}, "create L2Advertisement a: {ipAddressPools: [blue, gren]}", "", []string{`L2Advertisement a names the missing IPAddressPool "gren": it applies only to pools that exist. Create the IPAddressPool "gren", or correct spec.ipAddressPools.`}},
		"the deletion of a peer that is named":                       {[]string{blue, peer, "BGPAdvertisement a: {peers: [tor], communities: [no-export]}"}, "delete " + peer, "", []string{`BGPAdvertisement a names the missing BGPPeer "tor": it applies only to peers that exist. Create the BGPPeer "tor", or correct spec.peers.`}},
		"an invalid BFDProfile":                                      {nil, "create BFDProfile fast: {receiveInterval: 5}", "5 is not between 10 and 60000", nil},
		"the deletion of a BFDProfile in use":                        {[]string{"BFDProfile fast: {}", "BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: fast}"}, "delete BFDProfile fast: {}", "failed to delete BFDProfile fast, used by BGPPeer tor", nil},
		"the deletion of an unused BFDProfile":                       {[]string{"BFDProfile slow: {}", "BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: fast}"}, "delete BFDProfile slow: {}", "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := cluster{}.with(t, tc.existing...)
			c.objects.Nodes = []lb.Node{{Name: "node1", Labels: map[string]string{"rack": "a"}}}
			r := c.review(t, "metallb-system", tc.change)
			if r.Allowed != (tc.denied == "") || !strings.Contains(r.Result.Message, tc.denied) {
				t.Errorf("allowed: %t, message %q, want a denial with %q", r.Allowed, r.Result.Message, tc.denied)
			}
			if diff := cmp.Diff(tc.warned, r.Warnings, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}
		})
	}
}

func TestWarningsAboutTheAddressesOfAPool(t *testing.T) {
	const (
		hostBits = "IPAddressPool office: spec.addresses[0]: 192.168.10.240/24 has host bits set, and means all of 192.168.10.0/24; to start at 192.168.10.240, write 192.168.10.240-192.168.10.255"
		nodes    = "IPAddressPool office contains addresses that the cluster needs: 192.168.10.11 (the address of node node1); Herald does not assign them unless spec.allowClusterAddresses is true"
	)
	for hidden, want := range map[string][]string{"nothing": {hostBits, nodes}, "ipaddresspools": {hostBits, nodes}, "nodes": {hostBits}} {
		c := cluster{hidden: []string{hidden}}
		c.objects.Nodes = []lb.Node{
			{Name: "node1", Addresses: []netip.Addr{netip.MustParseAddr("192.168.10.11")}},
			{Name: "node2", Addresses: []netip.Addr{netip.MustParseAddr("192.168.20.12")}},
		}
		r := c.review(t, "metallb-system", "create IPAddressPool office: {addresses: [192.168.10.240/24]}")
		if !r.Allowed || !slices.Equal(r.Warnings, want) {
			t.Errorf("the user may not read %s: allowed: %t, warnings %q, want %q", hidden, r.Allowed, r.Warnings, want)
		}
	}
	overlap := cluster{}.with(t, "IPAddressPool lan: {addresses: [192.168.10.0/28]}")
	if r := overlap.review(t, "metallb-system", "create IPAddressPool office: {addresses: [192.168.10.240/24]}"); r.Allowed || !slices.Equal(r.Warnings, []string{hostBits}) {
		t.Errorf("an overlap because of host bits: allowed: %t, warnings %q", r.Allowed, r.Warnings)
	}
}

func TestObjectsCanOnlyBeCreatedInTheNamespaceOfHerald(t *testing.T) {
	for change, denied := range map[string]string{
		"create " + blue: "resource must be created in metallb-system namespace",
		"update " + blue: "", // for example to remove a finalizer
		"delete " + blue: "",
	} {
		r := cluster{err: errors.New("unexpected read")}.review(t, "default", change)
		if r.Allowed != (denied == "") || r.Result.Message != denied {
			t.Errorf("%s: allowed: %t, message %q, want %q", change, r.Allowed, r.Result.Message, denied)
		}
	}
}

func TestTheWarningNamesServicesThatWillLoseAddresses(t *testing.T) {
	losing := []lb.ServiceKey{{Namespace: "a", Name: "1"}, {Namespace: "a", Name: "2"}, {Namespace: "b", Name: "1"}, {Namespace: "b", Name: "2"}, {Namespace: "b", Name: "3"}, {Namespace: "b", Name: "4"}, {Namespace: "b", Name: "5"}}
	for name, tc := range map[string]struct {
		losing []lb.ServiceKey
		grace  time.Duration
		change string
		want   []string
	}{
		"one Service":    {losing[:1], 0, "delete " + blue, []string{"Services that will lose addresses (1): a/1"}},
		"three Services": {losing[:3], 0, "update IPAddressPool blue: {addresses: [192.0.2.9/32]}", []string{"Services that will lose addresses (3): a/1, a/2, b/1"}},
		"many Services":  {losing, 0, "delete " + blue, []string{"Services that will lose addresses (7): a/1, a/2, b/1, b/2, b/3 and 2 more"}},
		"with a grace period": {losing[:1], time.Minute, "delete " + blue, []string{
			"Services that will lose addresses (1): a/1; to keep the addresses, add them to an IPAddressPool again within 1m0s",
		}},
		"no change of pools": {losing, 0, "update L2Advertisement all: {interfaces: [eth0]}", nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := cluster{losing: tc.losing, grace: tc.grace}.with(t, blue, allL2)
			if diff := cmp.Diff(tc.want, c.review(t, "metallb-system", tc.change).Warnings, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}
		})
	}
}

func TestAChangeThatCannotBeCheckedIsAccepted(t *testing.T) {
	r := cluster{err: errors.New("connection refused")}.review(t, "metallb-system", "create "+blue)
	if !r.Allowed || len(r.Warnings) != 1 {
		t.Errorf("allowed: %t, warnings %q, want it allowed with a warning", r.Allowed, r.Warnings)
	}
	k, _ := parse(t, blue)
	r = reviewer{logger: log.NewNopLogger(), namespace: "metallb-system", kind: k, cluster: cluster{}}.Handle(t.Context(), admission.Request{
		AdmissionRequest: admissionv1.AdmissionRequest{Namespace: "metallb-system", Operation: admissionv1.Create, Object: runtime.RawExtension{Raw: []byte("{")}},
	})
	if !r.Allowed || len(r.Warnings) != 1 {
		t.Errorf("invalid JSON: allowed: %t, warnings %q", r.Allowed, r.Warnings)
	}
}

func TestDenialsAndWarningsAreConfirmedWithTheLatestConfiguration(t *testing.T) {
	old := cluster{}.with(t, "IPAddressPool old: {addresses: [192.0.2.0/24]}", "L2Advertisement lan: {}")
	now := cluster{}.with(t, "IPAddressPool new: {addresses: [198.51.100.0/24]}", "L2Advertisement lan: {}")
	now.stale = &old.objects
	for _, change := range []string{
		"create IPAddressPool other: {addresses: [192.0.2.0/28]}", // overlaps only with the deleted pool
		"create L2Advertisement other: {ipAddressPools: [new]}",   // selects no pool in the stale cache
	} {
		if answer := now.review(t, "metallb-system", change); !answer.Allowed || len(answer.Warnings) > 0 {
			t.Errorf("%s: allowed: %t, warnings %q", change, answer.Allowed, answer.Warnings)
		}
	}
}

func TestAReviewDoesNotModifyTheConfiguration(t *testing.T) {
	c := cluster{}.with(t, blue, allL2, peer, "BGPAdvertisement a: {communities: [later]}")
	before, err := json.Marshal(c.objects)
	if err != nil {
		t.Fatal(err)
	}
	c.review(t, "metallb-system", "update IPAddressPool blue: {addresses: [192.0.2.0/28]}")
	c.review(t, "metallb-system", "delete "+blue)
	after, err := json.Marshal(c.objects)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(before), string(after)); diff != "" {
		t.Errorf("configuration (-before +after):\n%s", diff)
	}
}

func TestPathsAreThoseOfMetalLB(t *testing.T) {
	var got []string
	for _, k := range kinds {
		got = append(got, k.path())
	}
	want := []string{
		"/validate-metallb-io-v1beta1-ipaddresspool", "/validate-metallb-io-v1beta1-l2advertisement", "/validate-metallb-io-v1beta1-bgpadvertisement",
		"/validate-metallb-io-v1beta2-bgppeer", "/validate-metallb-io-v1beta1-bfdprofile", "/validate-metallb-io-v1beta1-community",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("paths (-want +got):\n%s", diff)
	}
}

func TestAnswersDoNotNameObjectsThatTheUserMayNotRead(t *testing.T) {
	const overlapping = "create IPAddressPool green: {addresses: [192.0.2.128/25]}"
	for name, tc := range map[string]struct {
		hidden, change, denied string
		warned                 []string
	}{
		"a denial":                       {"ipaddresspools", overlapping, "IPAddressPool green conflicts with other objects, which you are not permitted to read", nil},
		"a denial for the object itself": {"ipaddresspools", "create IPAddressPool green: {addresses: [nonsense]}", `IPAddressPool metallb-system/green: spec.addresses[0]: invalid CIDR "nonsense"`, nil},
		"a denial that names a peer":     {"bgppeers", "delete BFDProfile fast: {}", "BFDProfile fast conflicts with other objects, which you are not permitted to read", nil},
		"a warning":                      {"l2advertisements", "delete " + allL2, "", nil},
		"a warning about Services":       {"services", "delete " + blue, "", []string{"Services that will lose addresses (1)"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := cluster{hidden: []string{tc.hidden}, losing: []lb.ServiceKey{{Namespace: "a", Name: "secret"}}}.with(t, blue, allL2,
				"BFDProfile fast: {}", "BGPPeer tor: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, bfdProfile: fast}")
			r := c.review(t, "metallb-system", tc.change)
			if r.Allowed != (tc.denied == "") || r.Result.Message != tc.denied {
				t.Errorf("allowed: %t, message %q, want %q", r.Allowed, r.Result.Message, tc.denied)
			}
			if diff := cmp.Diff(tc.warned, r.Warnings, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}
		})
	}
}

func TestReviewsCanRequireAClientCertificate(t *testing.T) {
	handler := verified(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) }))
	for want, state := range map[int]*tls.ConnectionState{
		http.StatusUnauthorized: {}, http.StatusOK: {VerifiedChains: [][]*x509.Certificate{{}}},
	} {
		answer, request := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil)
		request.TLS = state
		if handler.ServeHTTP(answer, request); answer.Code != want {
			t.Errorf("%d verified chains: status %d, want %d", len(state.VerifiedChains), answer.Code, want)
		}
	}
}

func TestWarningsAboutMissingNamesRevealNothing(t *testing.T) {
	for change, hidden := range map[string]string{
		"create BGPAdvertisement a: {communities: [later]}":                                             "communities",
		"create IPAddressPool b: {addresses: [203.0.113.0/24], serviceAllocation: {namespaces: [shp]}}": "namespaces",
	} {
		c := cluster{}.with(t, blue)
		c.objects.Namespaces = []config.Namespace{{Name: "shop"}}
		if r := c.review(t, "metallb-system", change); len(r.Warnings) != 1 {
			t.Errorf("%s: got the warnings %q, want one", change, r.Warnings)
		}
		c.hidden = []string{hidden}
		if r := c.review(t, "metallb-system", change); len(r.Warnings) > 0 {
			t.Errorf("%s: a user who may not read %s gets the warnings %q", change, hidden, r.Warnings)
		}
	}
}
