package nodecheck

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

const steady = 250 * time.Millisecond

func TestPauseTolerance(t *testing.T) {
	for name, tc := range map[string]struct {
		driver     string
		flag       *time.Duration
		annotation string
		want       time.Duration
		problem    string
	}{
		"a real network card":         {driver: "e1000e", want: steady},
		"KVM":                         {driver: "virtio_net", want: time.Second},
		"VMware":                      {driver: "vmxnet3", want: time.Second},
		"Hyper-V":                     {driver: "hv_netvsc", want: time.Second},
		"Xen":                         {driver: "vif", want: time.Second},
		"the flag":                    {driver: "virtio_net", flag: new(time.Duration)},
		"the annotation":              {driver: "e1000e", flag: new(2 * time.Second), annotation: " 3s\n", want: 3 * time.Second},
		"the annotation turns it off": {driver: "virtio_net", annotation: "0"},
		"a number":                    {"virtio_net", nil, "2", time.Second, `Node node-a: annotation metallb.io/pause-tolerance: "2" is not a duration from 0s to 30s`},
		"too long":                    {"e1000e", nil, "1h", steady, `"1h" is not a duration from 0s to 30s; the tolerance stays 250ms`},
	} {
		sys := t.TempDir()
		var events speakertest.NodeEvents
		device := filepath.Join(sys, "class/net/eth0/device")
		err := errors.Join(os.MkdirAll(device, 0o755), os.Symlink("../../../bus/any/drivers/"+tc.driver, filepath.Join(device, "driver")))
		if err != nil {
			t.Fatal(err)
		}
		n := kube.Node(speakertest.Node(func(n *corev1.Node) {
			if tc.annotation != "" {
				n.Annotations = map[string]string{"metallb.io/pause-tolerance": tc.annotation}
			}
		}))
		got := NewPauseTolerance("node-a", tc.flag, sys, newReporter(&events)).Update([]lb.Node{n}, nil)
		if problems := strings.Join(events, "\n"); got != tc.want || !strings.Contains(problems, tc.problem) || tc.problem == "" && problems != "" {
			t.Errorf("%s: tolerance %s with the problems %q, want %s and %q", name, got, problems, tc.want, tc.problem)
		}
	}
}

func TestWiFiAndTunnelsHaveATolerance(t *testing.T) {
	sys := t.TempDir()
	for file, content := range map[string]string{
		"eth0/type": "1", "wlan0/phy80211": "", "tailscale0/type": "65534", "zt0/tun_flags": "0x1002", "wlan0.7/lower_wlan0": "",
		"br0/lower_eth0": "", "br0/lower_zt0": "",
	} {
		path := filepath.Join(sys, "class/net", file)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	own, other := netip.MustParsePrefix("192.0.2.1/24"), netip.MustParsePrefix("100.64.0.1/32")
	nodes := []lb.Node{{Name: "node-a", Addresses: []netip.Addr{own.Addr()}}}
	for name, want := range map[string]time.Duration{
		"eth0": steady, "br0": steady,
		"wlan0": time.Second, "tailscale0": time.Second, "zt0": time.Second, "wlan0.7": time.Second,
	} {
		r := newReporter(speakertest.Events{})
		links := []lb.Link{{Name: "tailscale0", Addrs: []netip.Prefix{other}}, {Name: name, Addrs: []netip.Prefix{own}}}
		automatic := NewPauseTolerance("node-a", nil, sys, r)
		if got := automatic.Update(nodes, links); got != want {
			t.Errorf("with the node's address on %s, the tolerance is %s, want %s", name, got, want)
		}
		if got := automatic.Update(nodes, links[:1]); got != want {
			t.Errorf("after %s has lost the address, the tolerance is %s, want %s", name, got, want)
		}
		if got := NewPauseTolerance("node-a", new(time.Duration), sys, r).Update(nodes, links); got != 0 {
			t.Errorf("on %s, the tolerance is %s in spite of the flag", name, got)
		}
	}
}
