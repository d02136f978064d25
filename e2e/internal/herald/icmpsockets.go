package herald

import (
	"context"
	"fmt"
	"strings"

	"github.com/herald-lb/herald/e2e/lab"
)

// AwaitICMPSockets waits until each node has this number of packet sockets for all protocols on all
// links. A speaker has one while answerPing is in effect, and one for relayPacketTooBig.
func AwaitICMPSockets(ctx context.Context, l *lab.Lab, want int) error {
	return Await(ctx, fmt.Sprintf("%d sockets for ICMP on each node", want), func(ctx context.Context) error {
		for _, node := range l.NodeNames() {
			const allProtocolsOnAllLinks = `$4 == "0003" && $5 == 0`
			sockets, err := l.Exec(ctx, node, "awk", allProtocolsOnAllLinks, "/proc/net/packet")
			if err != nil {
				return err
			}
			if got := strings.Count(sockets, " 0003 "); got != want {
				return fmt.Errorf("%s has %d", node, got)
			}
		}
		return nil
	})
}
