package metrics_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/herald-lb/herald/internal/process/metrics"
)

// want compares the result of a scrape, without the help texts.
func want(t *testing.T, r *prometheus.Registry, text string) {
	t.Helper()
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var expected strings.Builder
	for _, f := range families {
		expected.WriteString("# HELP " + f.GetName() + " " + f.GetHelp() + "\n")
	}
	expected.WriteString(text)
	if err := testutil.GatherAndCompare(r, strings.NewReader(expected.String())); err != nil {
		t.Error(err)
	}
}

// MetalLB's dashboards and alerts use these names.
func TestPoolMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	metrics.RegisterPools(r, func() []metrics.Pool {
		return []metrics.Pool{{Name: "blue", AvailableIPv4: 7, AvailableIPv6: 3, AssignedIPv4: 2, AssignedIPv6: 1, Services: 5, Quarantined: 4}}
	})
	want(t, r, `
# TYPE metallb_allocator_addresses_in_use_total gauge
metallb_allocator_addresses_in_use_total{pool="blue"} 3
# TYPE metallb_allocator_addresses_quarantined gauge
metallb_allocator_addresses_quarantined{pool="blue"} 4
# TYPE metallb_allocator_addresses_total gauge
metallb_allocator_addresses_total{pool="blue"} 13
# TYPE metallb_allocator_ipv4_addresses_in_use_total gauge
metallb_allocator_ipv4_addresses_in_use_total{pool="blue"} 2
# TYPE metallb_allocator_ipv4_addresses_total gauge
metallb_allocator_ipv4_addresses_total{pool="blue"} 9
# TYPE metallb_allocator_ipv6_addresses_in_use_total gauge
metallb_allocator_ipv6_addresses_in_use_total{pool="blue"} 1
# TYPE metallb_allocator_ipv6_addresses_total gauge
metallb_allocator_ipv6_addresses_total{pool="blue"} 4
# TYPE metallb_allocator_services_allocated_total gauge
metallb_allocator_services_allocated_total{pool="blue"} 5
`)
}

func TestADeletedPoolHasNoMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	pools := []metrics.Pool{{Name: "blue"}}
	metrics.RegisterPools(r, func() []metrics.Pool { return pools })
	shown := func() int {
		n, err := testutil.GatherAndCount(r)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if shown() == 0 {
		t.Error("a pool has no metrics")
	}
	if pools = nil; shown() != 0 {
		t.Error("a deleted pool has metrics")
	}
}

func TestAnnouncementMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	metrics.RegisterSpeaker(r, func() []metrics.Announced {
		return []metrics.Announced{{Service: "default/web", Protocol: "layer2", Node: "node-a", IP: "192.0.2.1"}}
	}, func() ([]metrics.Layer2, map[string]uint64) {
		return []metrics.Layer2{{IP: "192.0.2.1", Requests: 3, Responses: 2, Gratuitous: 10}, {IP: "192.0.2.2", Draining: true}}, map[string]uint64{"unknownAddress": 7}
	})
	want(t, r, `
# TYPE metallb_layer2_draining_addresses gauge
metallb_layer2_draining_addresses 1
# TYPE metallb_layer2_gratuitous_sent counter
metallb_layer2_gratuitous_sent{ip="192.0.2.1"} 10
metallb_layer2_gratuitous_sent{ip="192.0.2.2"} 0
# TYPE metallb_layer2_requests_dropped_total counter
metallb_layer2_requests_dropped_total{reason="unknownAddress"} 7
# TYPE metallb_layer2_requests_received counter
metallb_layer2_requests_received{ip="192.0.2.1"} 3
metallb_layer2_requests_received{ip="192.0.2.2"} 0
# TYPE metallb_layer2_responses_sent counter
metallb_layer2_responses_sent{ip="192.0.2.1"} 2
metallb_layer2_responses_sent{ip="192.0.2.2"} 0
# TYPE metallb_speaker_announced gauge
metallb_speaker_announced{ip="192.0.2.1",node="node-a",protocol="layer2",service="default/web"} 1
`)
}

func TestNeighborMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	metrics.RegisterNeighbors(r, func() metrics.Neighbors {
		return metrics.Neighbors{
			Suspicions: 4, FalseFailures: 1, Late: 5, Detections: map[string]metrics.Detection{"node": {2, 150 * time.Millisecond}},
		}
	})
	want(t, r, `
# TYPE metallb_speaker_failure_detection_seconds summary
metallb_speaker_failure_detection_seconds_sum{kind="node"} 0.15
metallb_speaker_failure_detection_seconds_count{kind="node"} 2
# TYPE metallb_speaker_node_checks_late_total counter
metallb_speaker_node_checks_late_total 5
# TYPE metallb_speaker_node_false_failures_total counter
metallb_speaker_node_false_failures_total 1
# TYPE metallb_speaker_node_suspicions_total counter
metallb_speaker_node_suspicions_total 4
`)
}

func TestClientMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	c := metrics.NewClient(r)
	c.Processed(2, nil)
	c.Processed(1, errors.New("no"))
	text := func(loaded, stale string) string {
		return `
# TYPE metallb_k8s_client_config_loaded_bool gauge
metallb_k8s_client_config_loaded_bool ` + loaded + `
# TYPE metallb_k8s_client_config_stale_bool gauge
metallb_k8s_client_config_stale_bool ` + stale + `
# TYPE metallb_k8s_client_update_errors_total counter
metallb_k8s_client_update_errors_total 1
# TYPE metallb_k8s_client_updates_total counter
metallb_k8s_client_updates_total 2
`
	}
	want(t, r, text("0", "0"))
	c.Loaded(true)
	want(t, r, text("1", "1"))
	c.Loaded(false)
	want(t, r, text("1", "0"))
}

func TestBGPAndBFDMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	metrics.RegisterBGP(r, func() []metrics.Session {
		return []metrics.Session{{
			Peer: "192.0.2.1:179", Up: true, Announced: 1, Pending: 2, OpensSent: 3, OpensReceived: 4, NotificationsSent: 5,
			UpdatesSent: 6, UpdatesReceived: 7, KeepalivesSent: 8, KeepalivesReceived: 9, RouteRefreshSent: 10, TotalSent: 11, TotalReceived: 12,
		}}
	})
	metrics.RegisterBFD(r, func() []metrics.Path {
		return []metrics.Path{{
			Peer: "192.0.2.1", VRF: "red", Up: true, ControlInput: 1, ControlOutput: 2, EchoInput: 3, EchoOutput: 4,
			UpEvents: 5, DownEvents: 6, Notifications: 7,
		}}
	}, func() map[string]uint64 { return map[string]uint64{"ttl": 8} })
	want(t, r, `
# TYPE metallb_bfd_control_packet_input counter
metallb_bfd_control_packet_input{peer="192.0.2.1",vrf="red"} 1
# TYPE metallb_bfd_control_packet_output counter
metallb_bfd_control_packet_output{peer="192.0.2.1",vrf="red"} 2
# TYPE metallb_bfd_echo_packet_input counter
metallb_bfd_echo_packet_input{peer="192.0.2.1",vrf="red"} 3
# TYPE metallb_bfd_echo_packet_output counter
metallb_bfd_echo_packet_output{peer="192.0.2.1",vrf="red"} 4
# TYPE metallb_bfd_packets_dropped_total counter
metallb_bfd_packets_dropped_total{reason="ttl"} 8
# TYPE metallb_bfd_session_down_events counter
metallb_bfd_session_down_events{peer="192.0.2.1",vrf="red"} 6
# TYPE metallb_bfd_session_up gauge
metallb_bfd_session_up{peer="192.0.2.1",vrf="red"} 1
# TYPE metallb_bfd_session_up_events counter
metallb_bfd_session_up_events{peer="192.0.2.1",vrf="red"} 5
# TYPE metallb_bfd_zebra_notifications counter
metallb_bfd_zebra_notifications{peer="192.0.2.1",vrf="red"} 7
# TYPE metallb_bgp_announced_prefixes_total gauge
metallb_bgp_announced_prefixes_total{peer="192.0.2.1:179",vrf="default"} 1
# TYPE metallb_bgp_keepalives_received counter
metallb_bgp_keepalives_received{peer="192.0.2.1:179",vrf="default"} 9
# TYPE metallb_bgp_keepalives_sent counter
metallb_bgp_keepalives_sent{peer="192.0.2.1:179",vrf="default"} 8
# TYPE metallb_bgp_notifications_sent counter
metallb_bgp_notifications_sent{peer="192.0.2.1:179",vrf="default"} 5
# TYPE metallb_bgp_opens_received counter
metallb_bgp_opens_received{peer="192.0.2.1:179",vrf="default"} 4
# TYPE metallb_bgp_opens_sent counter
metallb_bgp_opens_sent{peer="192.0.2.1:179",vrf="default"} 3
# TYPE metallb_bgp_pending_prefixes_total gauge
metallb_bgp_pending_prefixes_total{peer="192.0.2.1:179",vrf="default"} 2
# TYPE metallb_bgp_route_refresh_sent counter
metallb_bgp_route_refresh_sent{peer="192.0.2.1:179",vrf="default"} 10
# TYPE metallb_bgp_session_up gauge
metallb_bgp_session_up{peer="192.0.2.1:179",vrf="default"} 1
# TYPE metallb_bgp_total_received counter
metallb_bgp_total_received{peer="192.0.2.1:179",vrf="default"} 12
# TYPE metallb_bgp_total_sent counter
metallb_bgp_total_sent{peer="192.0.2.1:179",vrf="default"} 11
# TYPE metallb_bgp_updates_total counter
metallb_bgp_updates_total{peer="192.0.2.1:179",vrf="default"} 6
# TYPE metallb_bgp_updates_total_received counter
metallb_bgp_updates_total_received{peer="192.0.2.1:179",vrf="default"} 7
`)
}

func TestDurationsAndCounts(t *testing.T) {
	r := prometheus.NewRegistry()
	metrics.NewAssignments(r).Observe(0.004)
	metrics.RegisterWaiting(r, func() map[string]int { return map[string]int{"AllocationFailed": 3} })
	metrics.RegisterProblems(r, func() map[string]int { return map[string]int{"BGPPeer": 2} })
	metrics.RegisterContested(r, func() map[string]int { return map[string]int{"Service": 4} })
	d := metrics.NewDurations(r, []string{"memberDead", "memberLeft"}, []string{"layer2"})
	d.Failover("memberDead").Observe(0.35)
	d.FirstAnnouncement("layer2").Observe(2)
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range families {
		for _, m := range f.GetMetric() {
			text := f.GetName()
			for _, l := range m.GetLabel() {
				text += fmt.Sprintf(" %s=%s", l.GetName(), l.GetValue())
			}
			got = append(got, fmt.Sprintf("%s: %v", text, cmp.Or(m.GetGauge().GetValue(), m.GetHistogram().GetSampleSum())))
		}
	}
	want := []string{
		"metallb_allocator_assignment_duration_seconds: 0.004",
		"metallb_allocator_services_waiting reason=AllocationFailed: 3",
		"metallb_k8s_client_config_problems kind=BGPPeer: 2",
		"metallb_k8s_client_contested_objects kind=Service: 4",
		"metallb_layer2_failover_duration_seconds reason=memberDead: 0.35",
		"metallb_layer2_failover_duration_seconds reason=memberLeft: 0",
		"metallb_speaker_first_announcement_duration_seconds protocol=layer2: 2",
	}
	if !slices.Equal(got, want) {
		t.Errorf("metrics:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestRingMetrics(t *testing.T) {
	r := prometheus.NewRegistry()
	ring := metrics.Ring{Members: 2, Speakers: 3, Port: 7946, Unreachable: map[string][]string{"TCP": {}, "UDP": {"node-b", "node-c"}}}
	metrics.RegisterRing(r, func() metrics.Ring { return ring })
	want(t, r, `
# TYPE metallb_speaker_members gauge
metallb_speaker_members 2
# TYPE metallb_speaker_members_expected gauge
metallb_speaker_members_expected 3
# TYPE metallb_speaker_members_unreachable gauge
metallb_speaker_members_unreachable{member="node-b",port="7946",reason="UDP"} 1
metallb_speaker_members_unreachable{member="node-c",port="7946",reason="UDP"} 1
`)
	ring.Unreachable["UDP"] = slices.Repeat([]string{"node"}, 500)
	for i := range ring.Unreachable["UDP"] {
		ring.Unreachable["UDP"][i] += strconv.Itoa(i)
	}
	if count, err := testutil.GatherAndCount(r, "metallb_speaker_members_unreachable"); err != nil || count > 10 {
		t.Errorf("%d time series for 500 unreachable speakers (%v)", count, err)
	}
	ring = metrics.Ring{}
	want(t, r, "") // gossip is off
}
