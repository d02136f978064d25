//go:build e2e

package bgp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestReasonOfDownSession checks the BGPSessionState and the event for different failures.
func TestReasonOfDownSession(t *testing.T) {
	shutdown := router.Notification{Code: router.Cease, Subcode: router.AdministrativeShutdown, Data: append([]byte{7}, "upgrade"...)}
	wrongASN := openFrom(scriptedAddress(0))
	wrongASN.ASN = 64999
	shortHoldTime := openFrom(scriptedAddress(0))
	shortHoldTime.HoldTime = 3 * time.Second
	for i, row := range []struct {
		name    string
		script  router.Script // nil: no router listens
		address netip.Addr    // default: scriptedAddress
		spec    []string
		reason  string
		texts   []string // expected in the message
	}{
		{name: "no router listens", reason: "connectionRefused"},
		{name: "no route", address: netip.MustParseAddr("203.0.113.1"), spec: []string{"ebgpMultiHop: true"}, reason: "noRoute"},
		{name: "wrong ASN", script: router.WellBehaved(wrongASN), reason: "wrongASN", texts: []string{"64999", "64513"}},
		{name: "the router refuses the OPEN with a message", script: router.RefusingOpen(shutdown), reason: "notificationReceived", texts: []string{"upgrade"}},
		{name: "the router closes the session with a message", script: router.ClosingWhenEstablished(openFrom(scriptedAddress(0)), shutdown), reason: "notificationReceived", texts: []string{"upgrade"}},
		{name: "the router resets connections", script: router.ResettingConnections, reason: "connectionLost"},
		{name: "the router hangs", script: router.Hanging(shortHoldTime), reason: "holdTimerExpired"},
		{name: "the router sends random data", script: router.RandomDataWhenEstablished(openFrom(scriptedAddress(0)), 1), reason: "protocolError"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			name := fmt.Sprintf("down-%d", i)
			if !row.address.IsValid() {
				row.address = scriptedAddress(i)
			}
			if row.script != nil {
				startScriptedPeer(ctx, t, lab.Client, row.address, row.script)
			}
			create(ctx, t, bgpPeer(name, row.address, slices.Concat(external, row.spec, []string{onNode("node1")})...))
			awaitState(ctx, t, "node1", name, isDown(row.reason, row.texts...))
			awaitEvent(ctx, t, name, row.reason, row.texts...)
		})
	}
}

// awaitEvent waits until a BGPPeer has an event with the given reason and with all texts in its
// message.
func awaitEvent(ctx context.Context, t *testing.T, peer, reason string, texts ...string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("event %s on BGPPeer %s", reason, peer), func(ctx context.Context) error {
		events, err := cluster.Client().CoreV1().Events(herald.Namespace).List(ctx, metav1.ListOptions{
			FieldSelector: "involvedObject.kind=BGPPeer,involvedObject.name=" + peer,
		})
		if err != nil {
			return err
		}
		var seen []string
		for _, e := range events.Items {
			missing := func(text string) bool { return !strings.Contains(e.Message, text) }
			if e.Reason == reason && !slices.ContainsFunc(texts, missing) {
				return nil
			}
			seen = append(seen, e.Reason+": "+e.Message)
		}
		return fmt.Errorf("the events are %q", seen)
	})
}

// TestHoldTimer checks that the speaker sends its holdTime, and closes the session when the router
// hangs.
func TestHoldTimer(t *testing.T) {
	ctx := testContext(t)
	peer := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.Hanging(openFrom(scriptedAddress(0))))
	create(ctx, t, externalPeer("hanging", scriptedAddress(0), "holdTime: 3s", onNode("node1")))
	await(ctx, t, "a NOTIFICATION", func(context.Context) error {
		for _, c := range peer.Connections() {
			if n, err := c.Notification(); err == nil {
				return checkEqual("code", n.Code, router.HoldTimeExpired)
			}
		}
		return errors.New("none was received")
	})
	first := peer.Connections()[0]
	o, err := first.Open()
	must.Succeed(t, err)
	if err := checkEqual("hold time", o.HoldTime, 3*time.Second); err != nil {
		t.Error(err)
	}
}

// The test compares the number of connections with the time since its start. It does not measure
// each pause: on a busy machine, the router may accept one connection late, and the pause before
// the next connection would then look too short.
func TestPauseBetweenConnectionAttempts(t *testing.T) {
	ctx := testContext(t)
	start := time.Now()
	withoutConnectTime := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.ClosingWhenEstablished(openFrom(scriptedAddress(0)), router.Notification{Code: router.Cease, Subcode: router.AdministrativeReset}))
	withConnectTime := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(1), router.ResettingConnections)
	create(ctx, t, externalPeer("default-pause", scriptedAddress(0), onNode("node1")))
	create(ctx, t, externalPeer("connect-time", scriptedAddress(1), "connectTime: 2s", onNode("node1")))
	for name, c := range map[string]struct {
		peer     *router.Peer
		shortest time.Duration // the pause, minus 25% jitter (RFC 4271, section 10)
	}{
		"without connectTime": {withoutConnectTime, 187 * time.Millisecond}, "with connectTime": {withConnectTime, 1500 * time.Millisecond},
	} {
		await(ctx, t, "three connections "+name, func(context.Context) error {
			if n := len(c.peer.Connections()); n < 3 {
				return fmt.Errorf("there are %d", n)
			}
			return nil
		})
		if n, took := len(c.peer.Connections()), time.Since(start); took < time.Duration(n-1)*c.shortest {
			t.Errorf("%s: %d connections in %v, want pauses of at least %v", name, n, took, c.shortest)
		}
	}
}

// TestChangedAttributes checks that when attributes change, the speaker sends UPDATEs only for the
// affected prefixes, and keeps the session.
func TestChangedAttributes(t *testing.T) {
	ctx := testContext(t)
	peer := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.WellBehaved(openFrom(scriptedAddress(0))))
	create(ctx, t, externalPeer("changed", scriptedAddress(0), onNode("node1")))
	create(ctx, t, bgpAdvertisement("changed", "serviceSelectors: [{matchLabels: {changes: 'yes'}}]"))
	create(ctx, t, bgpAdvertisement("unchanged", "serviceSelectors: [{matchLabels: {changes: 'no'}}]"))
	changed := service(ctx, t, "changed", withLabel("changes", "yes"))[0]
	unchanged := service(ctx, t, "unchanged", withLabel("changes", "no"))[0]
	announced := func(prefix netip.Prefix, times int) {
		t.Helper()
		await(ctx, t, fmt.Sprintf("%d announcements of %s", times, prefix), func(context.Context) error {
			return checkEqual("number", countAnnouncements(t, peer.Last(), prefix), times)
		})
	}
	announced(hostPrefix(changed), 1)
	announced(hostPrefix(unchanged), 1)
	patch(ctx, t, "BGPAdvertisement", "changed", "spec: {communities: ['64512:1']}")
	announced(hostPrefix(changed), 2)
	patch(ctx, t, "BGPAdvertisement", "changed", "spec: {med: 7}")
	announced(hostPrefix(changed), 3)
	announced(hostPrefix(unchanged), 1)
	if all := peer.Connections(); len(all) != 1 {
		t.Errorf("%d sessions, want 1", len(all))
	}
}

// countAnnouncements returns how often the connection received the prefix.
func countAnnouncements(t *testing.T, c *router.Connection, prefix netip.Prefix) (times int) {
	t.Helper()
	if c == nil {
		return 0
	}
	updates, err := c.Updates()
	must.Succeed(t, err)
	for _, u := range updates {
		if slices.Contains(u.Announced, prefix) {
			times++
		}
	}
	return times
}

// TestDefaultLocalPref checks that internal routers receive a LOCAL_PREF of 100 if no localPref is
// configured. Internal sessions require this attribute (RFC 4271, section 5.1.5).
func TestDefaultLocalPref(t *testing.T) {
	ctx := testContext(t)
	internal := openFrom(scriptedAddress(0))
	internal.ASN = nodesASN
	peer := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.WellBehaved(internal))
	create(ctx, t, bgpPeer("internal", scriptedAddress(0), "myASN: 64512", "peerASN: 64512", onNode("node1")))
	create(ctx, t, bgpAdvertisement("internal"))
	address := service(ctx, t, "internal")[0]
	await(ctx, t, "the route", func(context.Context) error {
		return checkEqual("number", countAnnouncements(t, peer.Last(), hostPrefix(address)), 1)
	})
	updates, err := peer.Last().Updates()
	must.Succeed(t, err)
	for _, u := range updates {
		if got := u.Attributes[router.LocalPrefAttribute]; len(u.Announced) > 0 && !slices.Equal(got, []byte{0, 0, 0, 100}) {
			t.Errorf("the LOCAL_PREF is %v in %v", got, u.Attributes)
		}
	}
}

// TestStatusAndMetrics checks the status objects, events and metrics of sessions and Services.
func TestStatusAndMetrics(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "frr")
	peerWithAllNodes(ctx, t, bird, "bird")
	create(ctx, t, bgpAdvertisement("status"))
	service(ctx, t, "status")

	t.Run("BGPSessionState", func(t *testing.T) {
		for _, node := range cluster.NodeNames() {
			for _, name := range []string{"frr", "bird"} {
				awaitState(ctx, t, node, name, func(s sessionState) error {
					return errors.Join(isEstablished(s), checkEqual("prefixes", s.PrefixesAdvertised, int32(2)), checkEqual("BFD", s.BFDStatus, "N/A"))
				})
			}
		}
	})
	t.Run("ServiceBGPStatus", func(t *testing.T) {
		awaitBGPStatuses(ctx, t, "status", []string{"bird", "frr"}, 3)
		patch(ctx, t, "BGPAdvertisement", "status", "spec: {peers: [frr]}")
		awaitBGPStatuses(ctx, t, "status", []string{"frr"}, 3)
	})
	t.Run("events of the Service", func(t *testing.T) {
		for _, node := range cluster.NodeNames() {
			await(ctx, t, "event nodeAssigned of "+string(node), func(ctx context.Context) error {
				events, err := cluster.Client().CoreV1().Events("default").List(ctx, metav1.ListOptions{FieldSelector: "reason=nodeAssigned,involvedObject.name=status"})
				if err != nil {
					return err
				}
				text := fmt.Sprintf("announcing from node %q with protocol \"bgp\"", node)
				if !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return e.Message == text }) {
					return fmt.Errorf("none of %d events is %q", len(events.Items), text)
				}
				return nil
			})
		}
	})
	t.Run("metrics", func(t *testing.T) {
		must.Succeed(t, cluster.Apply(ctx, scraper))
		for _, wanted := range []string{
			`metallb_bgp_session_up{peer="192.168.10.1:179",vrf="default"} 1`, `metallb_bgp_session_up{peer="192.168.10.3:179",vrf="default"} 1`,
			`metallb_bgp_announced_prefixes_total{peer="192.168.10.1:179",vrf="default"} 2`, `metallb_bgp_updates_total{peer="192.168.10.1:179",vrf="default"}`,
		} {
			await(ctx, t, wanted, func(ctx context.Context) error {
				body, err := scrapeMetrics(ctx, node1.V4)
				if err == nil && !strings.Contains(body, "\n"+wanted) {
					err = fmt.Errorf("it is not in %d bytes of metrics", len(body))
				}
				return err
			})
		}
	})
	t.Run("deleted BGPPeer", func(t *testing.T) {
		must.Succeed(t, resource(heraldKind("BGPPeer")).Delete(ctx, "bird", metav1.DeleteOptions{}))
		await(ctx, t, "three BGPSessionStates", func(ctx context.Context) error {
			all, err := readStatuses[sessionState](ctx, "BGPSessionState")
			if err != nil {
				return err
			}
			return checkEqual("number", len(all), 3)
		})
	})
}

type bgpStatus struct {
	Node, ServiceName string
	Peers             []string
}

func awaitBGPStatuses(ctx context.Context, t *testing.T, service string, peers []string, nodes int) {
	t.Helper()
	await(ctx, t, "ServiceBGPStatuses of "+service, func(ctx context.Context) error {
		all, err := readStatuses[bgpStatus](ctx, "ServiceBGPStatus")
		if err != nil {
			return err
		}
		all = slices.DeleteFunc(all, func(s bgpStatus) bool { return s.ServiceName != service })
		wrong := func(s bgpStatus) bool { return !slices.Equal(s.Peers, peers) }
		if len(all) != nodes || slices.ContainsFunc(all, wrong) {
			return fmt.Errorf("the ServiceBGPStatuses are %+v", all)
		}
		return nil
	})
}

const scraper = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus-reads-herald}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:metrics-reader"}
subjects:
- {kind: ServiceAccount, name: prometheus, namespace: default}
`

// scrapeMetrics reads a speaker's metrics with the permissions of Prometheus.
func scrapeMetrics(ctx context.Context, node netip.Addr) (string, error) {
	token, err := cluster.Client().CoreV1().ServiceAccounts("default").CreateToken(ctx, "prometheus", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("https://%s:9120/metrics", node), http.NoBody)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+token.Status.Token)
	client := http.Client{Transport: &http.Transport{
		DialContext:       cluster.DialFrom(lab.Control),
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // by default, the speaker creates a certificate at each start
		DisableKeepAlives: true,
	}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = errors.Join(err, errors.New(response.Status))
	}
	return string(body), err
}
