package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestPauseTolerance(t *testing.T) {
	for name, tc := range map[string]struct {
		driver, flag, annotation string
		want                     time.Duration
		problem                  string
	}{
		"a real network card":         {driver: "e1000e"},
		"KVM":                         {driver: "virtio_net", want: time.Second},
		"VMware":                      {driver: "vmxnet3", flag: "auto", want: time.Second},
		"Hyper-V":                     {driver: "hv_netvsc", want: time.Second},
		"Xen":                         {driver: "vif", want: time.Second},
		"the flag":                    {driver: "virtio_net", flag: "0s"},
		"the annotation":              {driver: "e1000e", flag: "2s", annotation: " 3s\n", want: 3 * time.Second},
		"the annotation turns it off": {driver: "virtio_net", annotation: "0"},
		"a number":                    {"virtio_net", "", "2", time.Second, `Node node-a: annotation metallb.io/pause-tolerance: "2" is not a duration from 0s to 30s`},
		"too long":                    {"e1000e", "", "1h", 0, `"1h" is not a duration from 0s to 30s; the tolerance stays 0s`},
	} {
		sys, s := t.TempDir(), newTestSpeaker(t, interceptor.Funcs{})
		var events nodeEvents
		s.recordIn(&events)
		device := filepath.Join(sys, "class/net/eth0/device")
		err := errors.Join(os.MkdirAll(device, 0o755), os.Symlink("../../../bus/any/drivers/"+tc.driver, filepath.Join(device, "driver")))
		if tc.flag != "" {
			err = errors.Join(err, s.inputs.options.setPauseTolerance(tc.flag))
		}
		if err != nil {
			t.Fatal(err)
		}
		n := kube.Node(node(func(n *corev1.Node) {
			if tc.annotation != "" {
				n.Annotations = map[string]string{"metallb.io/pause-tolerance": tc.annotation}
			}
		}))
		got := newPauseTolerance(s.inputs.options, sys, s.reporter).of([]lb.Node{n})
		if problems := strings.Join(events, "\n"); got != tc.want || !strings.Contains(problems, tc.problem) || tc.problem == "" && problems != "" {
			t.Errorf("%s: tolerance %s with the problems %q, want %s and %q", name, got, problems, tc.want, tc.problem)
		}
	}
}
