package main

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
)

const secretWorld = `apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor, annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"password":"hunter2"}}'}}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1, password: hunter2}
---
apiVersion: v1
kind: Secret
metadata: {namespace: metallb-system, name: memberlist}
stringData: {secretkey: hunter2}
---
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: speaker-1}
spec:
  initContainers: [{name: copy, image: speaker, env: [{name: TOKEN, value: hunter2}]}]
  containers: [{name: speaker, image: speaker, env: [{name: TOKEN, value: hunter2}]}]
status: {containerStatuses: [{name: speaker, image: "", imageID: "", ready: true, restartCount: 1}]}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1, labels: {metallb.io/peer: fd00--1}}
status: {node: node1, bgpPeer: tor, peer: "fd00::1"}
---
apiVersion: v1
kind: Event
metadata: {namespace: default, name: node2.1}
involvedObject: {kind: Node, name: node2}
message: the node is NotReady
`

// The last lines of a log are the most likely to describe the problem.
func TestReportHasTheEndOfALongLog(t *testing.T) {
	var log strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&log, "%0100d\n", i)
	}
	a := &app{readLog: func(_ context.Context, _ *corev1.Pod, o corev1.PodLogOptions) (string, error) {
		return readAsKubelet(log.String(), o), nil
	}}
	pod := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: "speaker"}}}}
	got := podLogs(t.Context(), a, pod)[0].content
	if !strings.HasSuffix(got, "99999\n") || len(got) == log.Len() {
		t.Errorf("got %d of %d bytes, ending with %q; want only the end of the log", len(got), log.Len(), got[len(got)-10:])
	}
}

// readAsKubelet returns the requested part of a log. Like the kubelet, it applies TailLines first,
// and then LimitBytes.
func readAsKubelet(log string, o corev1.PodLogOptions) string {
	if o.TailLines != nil {
		lines := strings.SplitAfter(log, "\n")
		log = strings.Join(lines[max(0, len(lines)-1-int(*o.TailLines)):], "")
	}
	if o.LimitBytes != nil {
		log = log[:min(len(log), int(*o.LimitBytes))]
	}
	return log
}

func TestReport(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	c := newWorld(t, read(t, "testdata/cluster.yaml"), secretWorld)
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	a := newApp(genericiooptions.IOStreams{In: strings.NewReader(""), Out: io.Discard, ErrOut: io.Discard})
	a.connect = func() (client.WithWatch, error) { return c, nil }
	a.readLog = func(_ context.Context, _ *corev1.Pod, o corev1.PodLogOptions) (string, error) {
		if o.Previous {
			return "", errors.New("the log is gone")
		}
		return "msg=announced ip=192.168.10.200 peer=fd00::1: ok\n", nil
	}
	a.readMetrics = func(_ context.Context, pod *corev1.Pod) (string, error) {
		if pod.Name == "speaker-2" {
			return "", errors.New("the pod does not answer")
		}
		return "metallb_speaker_announced{ip=\"192.168.10.200\"} 1\n", nil
	}
	if status := run(t.Context(), a, []string{"report", "--mask-addresses", "--file", file}); status != exitFine {
		t.Fatalf("exit status %d", status)
	}
	files := readArchive(t, file)
	for name, want := range map[string]string{
		"status.json":                         "verdict",
		"doctor.json":                         "checks",
		"objects/bgppeers.yaml":               "password: <secret>",
		"objects/services.yaml":               "ip: <IPv4 address ",
		"logs/speaker-1-speaker.log":          "peer=<IPv6 address ",
		"objects/events-services.yaml":        "announcing from node",
		"objects/events-nodes.yaml":           "the node is NotReady",
		"logs/speaker-1-speaker-previous.log": "not read: the log is gone",
		"metrics/speaker-1.txt":               `metallb_speaker_announced{ip="<IPv4 address `,
		"metrics/speaker-2.txt":               "not read: the pod does not answer",
		"objects/ipaddresspools.yaml":         "<IPv4 address ",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s does not contain %q:\n%s", name, want, files[name])
		}
	}
	for name, text := range files {
		for _, secret := range []string{"hunter2", "192.168.10.200", "fd00::1", "fd00--1"} {
			if strings.Contains(text, secret) {
				t.Errorf("%s contains %s", name, secret)
			}
		}
	}
}

func readArchive(t *testing.T, name string) map[string]string {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	uncompressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for archive := tar.NewReader(uncompressed); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		files[strings.TrimPrefix(header.Name, "herald-report/")] = string(text)
	}
}

// The mask replaces every address, whatever text surrounds it. All other text stays unchanged.
func TestMaskReplacesEveryAddress(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		var b [16]byte
		for i := range b {
			if random.IntN(3) > 0 {
				b[i] = byte(random.Uint32())
			}
		}
		addr := netip.AddrFrom16(b)
		if random.IntN(2) == 0 {
			addr = netip.AddrFrom4([4]byte(b[:4]))
		}
		for _, around := range []string{"%", "at 10:00:00 %: refused", "[%]:179", "%:179", "%:17900", "source:%", "%/24", "ip=%,next", `"%"`, "%-%"} {
			text := strings.ReplaceAll(around, "%", addr.String())
			if got := make(mask).text(text); strings.Contains(got, addr.String()) || strings.Contains(around, "10:00:00") && !strings.Contains(got, "10:00:00") {
				t.Fatalf("masking %q gives %q", text, got)
			}
		}
	}
	const other = "2026-07-20T10:00:00Z v0.2.0 02:42:ac:11:00:02 port 7946/tcp"
	if got := make(mask).text(other); got != other {
		t.Errorf("masking %q gives %q, want no change", other, got)
	}
}

func TestReportKeepsLargeNumbers(t *testing.T) {
	pool := v1beta1.IPAddressPool{Status: v1beta1.IPAddressPoolStatus{AvailableIPv6: math.MaxInt64}}
	text, err := encodeWithoutSecrets(&v1beta1.IPAddressPoolList{Items: []v1beta1.IPAddressPool{pool}})
	if want := "availableIPv6: 9223372036854775807"; err != nil || !strings.Contains(text, want) {
		t.Errorf("error %v, want %q in:\n%s", err, want, text)
	}
}
