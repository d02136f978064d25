package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

// Ring is the gossip ring, as this speaker sees it.
type Ring struct {
	// Members is the number of live speakers, and Speakers is the number of speaker pods. Both
	// include this speaker.
	Members, Speakers int
	// Unreachable maps each reason to the nodes that this speaker cannot reach by gossip. It is nil
	// if gossip is off.
	Unreachable map[string][]string
	// Port is the port for gossip.
	Port int
}

// maxUnreachable limits the number of time series for each reason. In a large cluster, a firewall
// may make every node unreachable.
const maxUnreachable = 10

// RegisterRing registers the metrics of the gossip ring. It calls ring() for each scrape.
func RegisterRing(r prometheus.Registerer, ring func() Ring) {
	members := desc("speaker", "members", "Number of speakers that this speaker sees as alive in gossip, including itself.")
	speakers := desc("speaker", "members_expected", "Number of speaker pods that exist.")
	unreachable := desc("speaker", "members_unreachable",
		"1 for each speaker that this speaker could not reach for a minute, by node (member), gossip port and reason. "+
			"The reason is TCP or UDP if the other speaker does not answer over that protocol, or \"key\" if that speaker uses a different gossip key. "+
			"At most 10 nodes are listed for each reason.", "member", "port", "reason")
	r.MustRegister(source{
		descs: []*prometheus.Desc{members, speakers, unreachable},
		collect: func(ch chan<- prometheus.Metric) {
			now := ring()
			if now.Unreachable == nil {
				return
			}
			ch <- gauge(members, float64(now.Members))
			ch <- gauge(speakers, float64(now.Speakers))
			for reason, nodes := range now.Unreachable {
				for _, node := range nodes[:min(len(nodes), maxUnreachable)] {
					ch <- gauge(unreachable, 1, node, strconv.Itoa(now.Port), reason)
				}
			}
		},
	})
}
