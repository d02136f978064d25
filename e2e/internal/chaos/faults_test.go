package chaos

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/herald-lb/herald/e2e/lab"
)

func TestGossipGroups(t *testing.T) {
	for random := range uint64(1000) {
		sizes := map[int]int{}
		for _, g := range (fault{random: random}).gossipGroups(fiveNodes) {
			sizes[g]++
		}
		if separate := random%3 == 0; separate && len(sizes) != len(fiveNodes) || !separate && len(sizes) != 2 {
			t.Errorf("random %d: got groups of the sizes %v", random, sizes)
		}
	}
}

// pkill compares the pattern bfdProcess with /proc/PID/cmdline. The pattern must not match a shell
// that runs pkill.
func TestBFDProcessPattern(t *testing.T) {
	for line, want := range map[string]bool{
		"/proc/self/exe bfd": true, "/speaker --log-level=debug": false, "sh -c pkill -f '/proc/self/exe bfd'": false,
	} {
		if got := regexp.MustCompile(bfdProcess).MatchString(line); got != want {
			t.Errorf("%s: got %t, want %t", line, got, want)
		}
	}
}

func TestRemovedConnections(t *testing.T) {
	const killed = "0      0      [::ffff:192.168.10.2]:6443 [::ffff:192.168.10.14]:44584\n" +
		"0      0      [::ffff:192.168.10.2]:6443 [::ffff:192.168.10.11]:11668\n"
	for remaining, want := range map[string]int{
		"": 2,
		"36 0 [::ffff:192.168.10.2]:6443 [::ffff:192.168.10.14]:44584\n0 0 [::ffff:192.168.10.2]:6443 [::ffff:192.168.10.11]:11669\n": 1,
		killed: 0,
	} {
		if got := removed(parseConnections(killed), parseConnections(remaining)); len(got) != want {
			t.Errorf("remaining %q: got %q, want %d connections", remaining, got, want)
		}
	}
}

func TestNodeWithPod(t *testing.T) {
	on := func(node string) corev1.Pod { return corev1.Pod{Spec: corev1.PodSpec{NodeName: node}} }
	for _, c := range []struct {
		pods []corev1.Pod
		want string
	}{
		{[]corev1.Pod{on("node1"), on("node2")}, "node1"},
		{[]corev1.Pod{on("node2"), on("")}, "node2"},
		{[]corev1.Pod{on("")}, ""},
	} {
		if got := nodeWithPod(c.pods, "node1"); string(got) != c.want {
			t.Errorf("%v: got %q, want %q", c.pods, got, c.want)
		}
	}
}

func TestWatchers(t *testing.T) {
	for node, want := range map[lab.Host][]lab.Host{"node5": {"node4", "node3"}, "node1": {"node5", "node4"}} {
		if got := watchers(fiveNodes, node); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", node, got, want)
		}
	}
}

func TestInvalidObjectIsReported(t *testing.T) {
	state := func(summary string) unstructured.Unstructured {
		return unstructured.Unstructured{Object: map[string]any{"status": map[string]any{"result": "Invalid", "errorSummary": summary}}}
	}
	invalid := invalidObjects[0]
	if !invalid.isReported([]unstructured.Unstructured{state(""), state(`CIDR "192.168.10.240-192.168.10.255" in pool "invalid" overlaps`)}) {
		t.Error("the reported problem was not found")
	}
	if invalid.isReported([]unstructured.Unstructured{state("something else"), {Object: map[string]any{"status": map[string]any{"result": "Unknown"}}}}) {
		t.Error("an unrelated problem was mistaken for the expected problem")
	}
}

func TestPrivateKeys(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	privateKey := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("public")})
	texts, err := privateKeys(map[string][]byte{"tls.crt": certificate, "tls.key": privateKey})
	if err != nil {
		t.Fatal(err)
	}
	for _, log := range []string{string(privateKey), base64.StdEncoding.EncodeToString(privateKey), base64.StdEncoding.EncodeToString(der)} {
		if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(log, text) }) {
			t.Errorf("none of %q is in %s", texts, log)
		}
	}
	for _, text := range texts {
		if text == "" || strings.Contains(text, "\n") || strings.Contains(string(certificate), text) {
			t.Errorf("the search string %q could match a log that contains no private key", text)
		}
	}
	if _, err := privateKeys(map[string][]byte{"tls.crt": certificate}); err == nil {
		t.Error("got no error for a Secret without a private key")
	}
}

func TestFaultsWithoutEffectAreNotCounted(t *testing.T) {
	all := faultKinds(time.Minute)
	r := &Report{kinds: all, withoutEffect: []fault{{faultKind: all[0], node: "node1"}}}
	r.add(round{number: 1}, measurements{}, nil)
	if count := r.countFaults(""); count != 0 {
		t.Errorf("got %d faults, want none", count)
	}
	if r.Err() == nil {
		t.Error("got no error for a kind of fault that never had an effect")
	}
	var out strings.Builder
	if err := r.Write(&out); err != nil || !strings.Contains(out.String(), "not counted: "+all[0].name+" (node1)") {
		t.Errorf("got %v, %s", err, &out)
	}
	r.add(round{number: 2, faults: []fault{{faultKind: all[0], node: "node2"}}}, measurements{}, nil)
	if err := r.Err(); err != nil || r.countFaults(all[0].name) != 1 {
		t.Errorf("got %d faults, %v; want one and no error", r.countFaults(all[0].name), err)
	}
}

// The checks excuse marks only on the node that the round names.
func TestARoundNamesTheChosenNode(t *testing.T) {
	kind := faultKind{name: "power cut"}
	kind.chooseNode = func(context.Context, *cluster, lab.Host) (lab.Host, error) { return "node2", nil }
	planned := round{faults: []fault{{faultKind: kind, node: "node4"}}}
	chosen, err := new(cluster).chooseNodes(t.Context(), planned)
	if err != nil || chosen.String() != "power cut (node2)" {
		t.Errorf("round %q and error %v, want the power cut on node2", chosen, err)
	}
}

func TestOnlyExclusiveFaultsChooseTheirNode(t *testing.T) {
	for _, kind := range faultKinds(time.Second) {
		if kind.chooseNode != nil && !kind.exclusive {
			t.Errorf("%s could choose the node of another fault", kind.name)
		}
	}
}
