package diagnosis_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// eventWith returns an event about the Service default/web.
func eventWith(reason lb.Reason, message string, facts event.Facts) corev1.Event {
	return corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: "default", Name: "web.1", Annotations: event.Encode(facts)},
		InvolvedObject: corev1.ObjectReference{Kind: "Service", Namespace: "default", Name: "web", UID: "web"},
		Reason:         string(reason), Message: message, LastTimestamp: metav1.Unix(1000, 0),
	}
}

// withFailure returns a cluster whose only Service requests a pool that does not exist. Its
// condition has the given message.
func withFailure(message string) diagnosis.Cluster {
	c := diagnosis.Cluster{Namespace: "metallb-system"}
	c.Objects.Pools = []v1beta1.IPAddressPool{{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: "lan"},
		Spec:       v1beta1.IPAddressPoolSpec{Addresses: []string{"192.0.2.0/24"}},
	}}
	c.Services = []diagnosis.Service{{
		Service: lb.Service{
			Key: lb.ServiceKey{Namespace: "default", Name: "web"}, UID: "web",
			ClusterIPs: []netip.Addr{netip.MustParseAddr("10.96.0.1")}, Request: lb.Request{Pool: "none"},
		},
		Assigned: &metav1.Condition{Status: metav1.ConditionFalse, Reason: string(lb.AllocationFailed), Message: message},
		Note:     message,
	}}
	return c
}

func wantRemedy(t *testing.T, c diagnosis.Cluster, cause lb.Cause) {
	t.Helper()
	got := diagnosis.New(c).Why(c.Services[0]).Problem
	if want := ipam.Remedy(cause); got.Remedy != want || want == "" {
		t.Errorf("%s: got the remedy %q, want that of %s: %q", got.Message, got.Remedy, cause, want)
	}
}

func TestRewordingChangesNoRemedy(t *testing.T) {
	noPools := []diagnosis.Unreadable{{Kind: "IPAddressPool"}}
	failure := func(message string, cause lb.Cause) corev1.Event {
		return eventWith(lb.AllocationFailed, message, event.Facts{AllocationFailure: &event.AllocationFailure{Cause: cause}})
	}
	// The second message has a phrase that once meant another cause.
	for _, message := range []string{"a new wording", "no available IPs, in other words"} {
		t.Run("the event has expired", func(t *testing.T) {
			wantRemedy(t, withFailure(message), "unknownPool")
		})
		t.Run("the Service keeps another address", func(t *testing.T) {
			c := withFailure(`192.0.2.1 from pool "lan"; ` + message)
			c.Services[0].Addresses = []netip.Addr{netip.MustParseAddr("192.0.2.1")}
			c.Services[0].Assigned.Status = metav1.ConditionTrue
			c.Services[0].Note = message
			wantRemedy(t, c, "unknownPool")
		})
		t.Run("the user may not read pools", func(t *testing.T) {
			c := withFailure(message)
			c.Unreadable = noPools
			c.Events = []corev1.Event{failure(message, "unknownPool")}
			wantRemedy(t, c, "unknownPool")
		})
		t.Run("an earlier failure has the same last words", func(t *testing.T) {
			c := withFailure("first, " + message)
			c.Failures = []corev1.Event{failure(message, "poolsFull"), failure("first, "+message, "noProbeAnswer")}
			wantRemedy(t, c, "noProbeAnswer")
		})
		t.Run("only the controller knows the cause", func(t *testing.T) {
			c := withFailure(message)
			c.Failures = []corev1.Event{failure("an earlier failure", "poolsFull"), failure(message, "noProbeAnswer")}
			wantRemedy(t, c, "noProbeAnswer")
		})
	}
}

func TestWordingIsTheLastResort(t *testing.T) {
	c := withFailure(`Failed to allocate IP for "default/web": unknown pool "none"`)
	c.Objects.Pools = nil
	c.Unreadable = []diagnosis.Unreadable{{Kind: "IPAddressPool"}}
	wantRemedy(t, c, "unknownPool")
}

func TestRewordingChangesNoFailover(t *testing.T) {
	outage := metav1.Duration{Duration: 2 * time.Second}
	c := diagnosis.Cluster{Events: []corev1.Event{
		eventWith(lb.TookOver, "a new wording", event.Facts{Takeover: &event.Takeover{From: "a", To: "b", Reason: lb.MemberDead, Outage: &outage}}),
		eventWith(lb.PodsTakenOut, "a new wording", event.Facts{PodRemoval: &event.PodRemoval{
			Node: "a", Witnesses: event.NamesOf([]string{"b", "c"}), Pods: event.NamesOf([]string{"web-1"}), After: outage,
		}}),
		eventWith(lb.SessionEstablished, "a new wording", event.Facts{SessionRecovery: &event.SessionRecovery{Node: "a", Reason: lb.NoAnswer, Outage: outage}}),
	}}
	c.Events[2].InvolvedObject = corev1.ObjectReference{Kind: "BGPPeer", Name: "router"}
	at := metav1.Unix(1000, 0)
	got := diagnosis.New(c).Moves()
	want := diagnosis.Moves{
		Verdict:  got.Verdict,
		Moves:    []diagnosis.Move{{Time: at, Service: "default/web", From: "a", To: "b", Reason: "memberDead", Outage: &outage}},
		Removals: []diagnosis.PodRemoval{{Time: at, Service: "default/web", Node: "a", Witnesses: "b, c", Pods: "web-1", After: outage}},
		Sessions: []diagnosis.SessionLoss{{Time: metav1.Unix(998, 0), Node: "a", Peer: "router", Reason: string(lb.NoAnswer), Outage: &outage}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("failovers (-want +got):\n%s", diff)
	}
}

func TestEventOfANewerVersionIsReported(t *testing.T) {
	e := eventWith(lb.TookOver, "a new wording", event.Facts{})
	e.Annotations[event.Annotation] = `{"version":2}`
	got := diagnosis.New(diagnosis.Cluster{Events: []corev1.Event{e}}).Moves().Unreadable
	if len(got) != 1 || got[0].Kind != "Event default/web.1" || !strings.Contains(got[0].Reason, "version 2") {
		t.Errorf("got %+v, want the name of the event and its version", got)
	}
}
