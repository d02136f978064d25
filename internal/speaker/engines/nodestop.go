package engines

import (
	"errors"
	"net"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// nodeStop detects whether the whole node shuts down, or only the speaker. If the node shuts down,
// routers with graceful restart must not wait for the speaker.
type nodeStop struct {
	node lb.NodeName
	host string // the address of the node
	// leaves is true while the Node is cordoned or not Ready.
	leaves atomic.Bool
	// kubeletPort is 0 until it is known.
	kubeletPort atomic.Int32
}

func (n *nodeStop) nodeChanged(_, after client.Object) {
	if node, ok := after.(*corev1.Node); ok && node.Name == string(n.node) {
		n.leaves.Store(kube.Leaves(node))
		n.kubeletPort.Store(node.Status.DaemonEndpoints.KubeletEndpoint.Port)
	}
}

// hasBegun reports whether the node shuts down. Call it when the speaker stops. During a reboot
// without a drain, the Node still looks healthy. hasBegun therefore also checks whether the kubelet
// has stopped: the kubelet keeps running if only the speaker stops.
func (n *nodeStop) hasBegun() bool { return n.leaves.Load() || n.kubeletHasEnded() }

// kubeletTimeout is long enough to connect to the kubelet on the same node.
const kubeletTimeout = 200 * time.Millisecond

func (n *nodeStop) kubeletHasEnded() bool {
	port := n.kubeletPort.Load()
	if n.host == "" || port == 0 {
		return false
	}
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(n.host, strconv.Itoa(int(port))), kubeletTimeout)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
