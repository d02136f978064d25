package engines

import (
	"net"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestStopOfTheNode(t *testing.T) {
	kubelet, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer kubelet.Close()
	n := nodeStop{node: "node1", host: "127.0.0.1"}
	change := func(name string, port int, cordoned bool) {
		n.nodeChanged(nil, &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{Unschedulable: cordoned},
			Status: corev1.NodeStatus{DaemonEndpoints: corev1.NodeDaemonEndpoints{KubeletEndpoint: corev1.DaemonEndpoint{Port: int32(port)}}},
		})
	}
	port := kubelet.Addr().(*net.TCPAddr).Port
	for _, step := range []struct {
		name   string
		change func()
		want   bool
	}{
		{"the Node is unknown", func() {}, false},
		{"the kubelet runs", func() { change("node1", port, false) }, false},
		{"another node is cordoned", func() { change("node2", port, true) }, false},
		{"the node is cordoned", func() { change("node1", port, true) }, true},
		{"the node is no longer cordoned", func() { change("node1", port, false) }, false},
		{"the kubelet has ended", func() { kubelet.Close() }, true},
		{"a node without kubelet", func() { change("node1", 0, false) }, false},
	} {
		step.change()
		got := n.hasBegun()
		for deadline := time.Now().Add(time.Minute); got != step.want && time.Now().Before(deadline); got = n.hasBegun() {
			time.Sleep(time.Millisecond) // on a busy machine, the dial can time out before the kernel refuses it, so try again
		}
		if got != step.want {
			t.Errorf("%s: %t, want %t", step.name, got, step.want)
		}
	}
}
