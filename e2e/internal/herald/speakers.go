package herald

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// SpeakerMetric returns the value of a time series of the speaker on a node.
func SpeakerMetric(ctx context.Context, l *lab.Lab, node lab.Host, series string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	address := netip.AddrPortFrom(l.InternalIPsOf(node).V4, 9120).String()
	status, text, err := GetMetrics(ctx, l.DialFrom(lab.Control), address, l.RESTConfig().BearerToken)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(text) {
		if value, found := strings.CutPrefix(line, series+" "); found {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("the speaker on %s answers with status %d, and without the series %s", node, status, series)
}

// AwaitSpeakerMetric waits until a time series of the speaker on a node has a wanted value.
func AwaitSpeakerMetric(ctx context.Context, l *lab.Lab, node lab.Host, series string, wanted func(float64) bool) error {
	return Await(ctx, fmt.Sprintf("%s on %s", series, node), func(ctx context.Context) error {
		value, err := SpeakerMetric(ctx, l, node, series)
		if err == nil && !wanted(value) {
			err = fmt.Errorf("it is %g", value)
		}
		if err != nil {
			time.Sleep(200 * time.Millisecond) // each request costs the speaker a TLS handshake
		}
		return err
	})
}

// AwaitGossip waits until the speaker on each of the nodes runs, and has at least as many members
// in gossip. Unlike the status of a pod, that cannot be left over from before a fault.
func AwaitGossip(ctx context.Context, l *lab.Lab, nodes ...lab.Host) error {
	isComplete := func(members float64) bool { return int(members) >= len(nodes) }
	for _, node := range nodes {
		if err := AwaitSpeakerMetric(ctx, l, node, "metallb_speaker_members", isComplete); err != nil {
			return err
		}
	}
	return nil
}
