package report_test

import (
	"encoding/json"
	"math"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

var (
	v4 = netip.MustParseAddr("192.0.2.1")
	v6 = netip.MustParseAddr("2001:db8::1")
)

const mac = "02:00:00:00:00:01"

func network(link, prefix string) lb.Network {
	return lb.Network{Link: link, Addr: netip.MustParsePrefix(prefix)}
}

// everything returns a report that uses each field.
func everything() report.Node {
	const notForwarded = "net.ipv4.conf.eth0.forwarding is 0: packets for 192.0.2.1 are not forwarded to pods"
	return report.Node{
		Links: &report.Links{
			Networks:      []lb.Network{network("eth0", "192.0.2.0/24"), network("eth0", "::/0")},
			Lost:          []lb.Network{network("eth1", "2001:db8::/64")},
			NotForwarding: []string{"net.ipv4.conf.eth0.forwarding", "net.ipv6.conf.all.forwarding"},
		},
		ProxyDown:   true,
		Signs:       fitness.Signs{Proxy: fitness.Failed},
		Unforwarded: []report.Unforwarded{{Address: v4, Message: notForwarded}},
		Host: &lb.Host{
			Networks: []lb.Network{network("eth0", "192.0.2.0/24")}, Translated: []netip.Addr{v6}, Ports: []lb.Port{{Protocol: "TCP", Number: 7946}},
			IPVS: true, KubeRouter: true, Cilium: true, IgnoresExcludeLabel: true,
		},
		Gateways:           []netip.Addr{v4, v6},
		Started:            time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC),
		PauseTolerance:     &report.PauseTolerance{Duration: time.Second, Origin: "the default: a virtual machine"},
		BFDPriorityRefused: true,
		Silences:           []lb.Silence{{Node: "b", For: 55 * time.Millisecond}, {Node: "c", Over: true}},
		LossyPaths:         []lb.LossyPath{{Node: "b", Link: "eth0"}, {Node: "c"}},
		Filter:             &lb.FilterStatus{State: lb.FilterRefused, Message: "operation not supported"},
		Conflicts:          []lb.Conflict{{Address: v4, MAC: mac}, {Address: v6, MAC: mac, Node: "d"}},
		Probe:              &lb.ProbeResult{ID: 7, Used: []lb.Conflict{{Address: v4, MAC: mac}}, Proxies: []string{mac}, Progress: lb.ProbeProgress{ID: 8, Count: 2}},
		SecondChance: &lb.SecondChance{
			State: lb.FilterWorking, Message: "details", OmittedPools: []lb.PoolName{"large"},
			Hops: []lb.ProvenHops{
				{Subnet: netip.MustParsePrefix("192.0.2.0/24"), Nodes: []lb.NodeName{"b", "c"}},
				{Subnet: netip.MustParsePrefix("2001:db8::/64")},
			},
		},
		Problems: map[lb.Reason][]string{
			lb.NodeMisconfigured: {"another problem", notForwarded},
			lb.ProxyFailed:       {"the health check of kube-proxy fails: port 10256 on the loopback address"},
			lb.NetworksLost:      {"no connection on eth1 2001:db8::/64"},
			lb.ForwardingOff:     {"these sysctls are 0: net.ipv4.conf.eth0.forwarding, net.ipv6.conf.all.forwarding"},
		},
	}
}

func toJSON(t *testing.T, value any) []byte {
	t.Helper()
	data, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func fromJSON[T any](t *testing.T, data []byte) *T {
	t.Helper()
	var value T
	if err := json.Unmarshal(data, &value); err != nil {
		t.Fatal(err)
	}
	return &value
}

// stored returns a report as it comes back from the API server.
func stored(t *testing.T, n report.Node) *v1beta1.ConfigurationState {
	t.Helper()
	state := v1beta1.ConfigurationState{Status: v1beta1.ConfigurationStateStatus{Node: report.Encode(n, "speaker-x"), Conditions: report.Conditions(n)}}
	state.OwnerReferences = []metav1.OwnerReference{{Name: "speaker-x"}}
	return fromJSON[v1beta1.ConfigurationState](t, toJSON(t, state))
}

func wantReport(t *testing.T, got, want report.Node) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%s\nwant\n%s", toJSON(t, got), toJSON(t, want))
	}
}

func TestReportsSurvive(t *testing.T) {
	for _, n := range []report.Node{
		everything(),
		{},
		{NonStrictARP: true},
		{GossipAddressLost: true},
		{Filter: &lb.FilterStatus{State: lb.FilterWorking}},
		{SecondChance: &lb.SecondChance{State: lb.SecondChanceOff}},
		{Filter: &lb.FilterStatus{State: "aStateOfALaterVersion"}},
		{Signs: fitness.Signs{ProxyStalled: fitness.ByFamily[bool]{IPv6: true}, PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: fitness.Works, IPv6: fitness.Failed}}},
		{Signs: fitness.Signs{Rules: fitness.ByFamily[fitness.Evidence]{IPv4: fitness.Works, IPv6: fitness.Failed}}},
		{Signs: fitness.Signs{Routes: fitness.ByFamily[fitness.Routes]{
			IPv4: fitness.Routes{Kind: fitness.Tunneled}, IPv6: fitness.Routes{Missing: fitness.NodeSetOf("b", "c")},
		}}},
		{Signs: fitness.Signs{Proxy: fitness.Silent, API: fitness.Works, PodNetwork: fitness.Both(fitness.Failed)}, WithoutAPI: []lb.NodeName{"b", "c"}},
		{Probe: &lb.ProbeResult{}},
		{Probe: &lb.ProbeResult{ID: math.MaxUint64}},
		{Links: &report.Links{Networks: []lb.Network{}}, Problems: map[lb.Reason][]string{lb.NoUsableLink: {"the node has no usable network interface"}}},
	} {
		wantReport(t, report.Decode(stored(t, n)), n)
	}
}

func TestTheFieldsDoNotDependOnTheWordingOfConditions(t *testing.T) {
	want := everything()
	state := stored(t, want)
	for i := range state.Status.Conditions {
		state.Status.Conditions[i].Message = "other words"
	}
	got := report.Decode(state)
	got.Problems = want.Problems
	wantReport(t, got, want)
}

func TestANewerReportIsUsedAndNamed(t *testing.T) {
	want := everything()
	state := stored(t, want)
	state.Status.Node.Version++
	want.Unread = "status.node.version: 8 is newer than 7, so only the fields of version 7 are used"
	wantReport(t, report.Decode(state), want)
}

func TestInvalidEntriesAreSkippedAndNamed(t *testing.T) {
	want := everything()
	state := stored(t, want)
	fields := state.Status.Node
	fields.Gateways = append(fields.Gateways, "nonsense")
	fields.Silences = append(fields.Silences, v1beta1.SilenceReport{Node: "e", Milliseconds: math.MaxInt64})
	fields.SecondChance.Hops = append(fields.SecondChance.Hops, v1beta1.HopsReport{Subnet: "192.0.2.0"})
	fields.Probe.Used = append(fields.Probe.Used, v1beta1.ConflictReport{Address: "192.0.2.2", MAC: "none"})
	want.Unread = "status.node.gateways: 1 of 3 entries are invalid; status.node.silences: 1 of 3 entries are invalid; " +
		"status.node.secondChance.hops: 1 of 3 entries are invalid; " +
		"status.node.probe.used: 1 of 2 entries are invalid"
	wantReport(t, report.Decode(state), want)
}

// A controller of format 5 writes spec.probe only if the report names the owner of the object.
func TestAReportNamesItsPod(t *testing.T) {
	if got := stored(t, report.Node{}).Status.Node.Pod; got != "speaker-x" {
		t.Errorf("the report names the pod %q", got)
	}
}

func TestAHugeReportFitsTheCRD(t *testing.T) {
	if testing.Short() {
		t.Skip("has a large input")
	}
	long := strings.Repeat("ä", 2000)
	address := netip.MustParseAddr("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff%eth0")
	networks := slices.Repeat([]lb.Network{{Link: long, Addr: netip.PrefixFrom(address, 128)}}, 600)
	addresses := slices.Repeat([]netip.Addr{address}, 600)
	conflicts := slices.Repeat([]lb.Conflict{{Address: address, MAC: mac, Node: lb.NodeName(long)}}, 600)
	var distinct []lb.Network
	var unforwarded []report.Unforwarded
	for a := v6; len(distinct) < 600; a = a.Next() {
		distinct = append(distinct, lb.Network{Link: long, Addr: netip.PrefixFrom(a, 128)})
		unforwarded = append(unforwarded, report.Unforwarded{Address: a, Message: long})
	}
	hops := lb.ProvenHops{Subnet: networks[0].Addr, Nodes: slices.Repeat([]lb.NodeName{lb.NodeName(long)}, 130)}
	secondChance := &lb.SecondChance{
		State: lb.FilterState(long), Message: long,
		Hops:         slices.Repeat([]lb.ProvenHops{hops}, 130),
		OmittedPools: slices.Repeat([]lb.PoolName{lb.PoolName(long)}, 600),
	}
	state := stored(t, report.Node{
		SecondChance:   secondChance,
		Signs:          fitness.Signs{Proxy: fitness.Evidence(long)},
		WithoutAPI:     slices.Repeat([]lb.NodeName{lb.NodeName(long)}, 600),
		Links:          &report.Links{Networks: distinct, Lost: networks, NotForwarding: slices.Repeat([]string{long}, 600)},
		Unforwarded:    unforwarded,
		Host:           &lb.Host{Networks: networks, Translated: addresses, Ports: make([]lb.Port, 600)},
		Gateways:       addresses,
		PauseTolerance: &report.PauseTolerance{Duration: math.MaxInt64, Origin: long},
		Silences:       slices.Repeat([]lb.Silence{{Node: lb.NodeName(long)}}, 600),
		LossyPaths:     slices.Repeat([]lb.LossyPath{{Node: lb.NodeName(long), Link: long}}, 600),
		Filter:         &lb.FilterStatus{State: lb.FilterState(long), Message: long},
		Conflicts:      conflicts,
		Probe:          &lb.ProbeResult{Used: conflicts, Proxies: slices.Repeat([]string{mac}, 600)},
	})
	state.Spec = fromJSON[v1beta1.ConfigurationState](t, report.RequestPatch(lb.ProbeRequest{ID: 1, Addresses: addresses})).Spec
	crd := readYAML[apiextensionsv1.CustomResourceDefinition](t, "../../config/crd/bases/metallb.io_configurationstates.yaml")
	schema := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties
	checkLimits(t, "spec", *fromJSON[any](t, toJSON(t, state.Spec)), schema["spec"])
	checkLimits(t, "status.node", *fromJSON[any](t, toJSON(t, state.Status.Node)), schema["status"].Properties["node"])
}

// checkLimits checks that each list and text has a limit, and keeps it.
func checkLimits(t *testing.T, path string, value any, schema apiextensionsv1.JSONSchemaProps) {
	t.Helper()
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			checkLimits(t, path+"."+name, field, schema.Properties[name])
		}
	case []any:
		if schema.MaxItems == nil || int64(len(v)) != *schema.MaxItems {
			t.Fatalf("%s is cut to %d entries, which is not the limit in the CRD", path, len(v))
		}
		checkLimits(t, path+"[0]", v[0], *schema.Items.Schema)
	case string:
		if length := len([]rune(v)); schema.MaxLength == nil || int64(length) > *schema.MaxLength {
			t.Errorf("%s has %d characters, and the CRD has a lower limit or none", path, length)
		}
	}
}

func readYAML[T any](t *testing.T, file string) (value T) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err == nil {
		err = yaml.Unmarshal(data, &value)
	}
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestTheInboxPassesEachNewRequestOnce(t *testing.T) {
	request := func(id uint64, pace lb.Pace) lb.ProbeRequest {
		return lb.ProbeRequest{ID: id, Addresses: []netip.Addr{v4, v6}, Pace: pace}
	}
	var inbox report.Inbox
	for _, step := range []struct {
		name   string
		object []byte
		want   []lb.ProbeRequest
	}{
		{"a request from before the start", report.RequestPatch(request(1, lb.Prompt)), nil},
		{"the highest ID", report.RequestPatch(request(math.MaxInt64, lb.Measured)), []lb.ProbeRequest{request(math.MaxInt64, lb.Measured)}},
		{"a lower ID", report.RequestPatch(request(2, lb.AtRest)), []lb.ProbeRequest{request(2, lb.AtRest)}},
		{"the same again", report.RequestPatch(request(2, lb.AtRest)), nil},
		{"a pace of a later version", []byte(`{"spec": {"probe": {"id": 4, "addresses": ["192.0.2.1", "2001:db8::1"], "pace": "New"}}}`), []lb.ProbeRequest{request(4, lb.Prompt)}},
		{"an invalid address", []byte(`{"spec": {"probe": {"id": 5, "addresses": ["192.0.2.1", "x"]}}}`), nil},
		{"no addresses", []byte(`{"spec": {"probe": {"id": 6}}}`), nil},
		{"too many addresses", []byte(`{"spec": {"probe": {"id": 7, "addresses": ["::1"` + strings.Repeat(`,"::1"`, lb.MaxProbes) + `]}}}`), nil},
	} {
		var got []lb.ProbeRequest
		if r, isNew := inbox.Take(fromJSON[v1beta1.ConfigurationState](t, step.object)); isNew {
			got = append(got, r)
		}
		if !reflect.DeepEqual(got, step.want) {
			t.Errorf("%s: got %v, want %v", step.name, got, step.want)
		}
	}
}

func TestAnOlderSpeakerDiffersFromOneThatStarts(t *testing.T) {
	state := stored(t, report.Node{})
	state.Status.Node.Version = 5
	wantReport(t, report.Decode(state), report.Node{PredatesSecondChance: true})
}
