//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// TestConflictingAdvertisements creates two advertisements with different localPrefs. A Service
// that is selected by both is not advertised. Other Services are still advertised.
func TestConflictingAdvertisements(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "frr")
	create(ctx, t, bgpAdvertisement("low", "localPref: 100", "serviceSelectors: [{matchLabels: {tier: low}}, {matchLabels: {tier: both}}]"))
	create(ctx, t, bgpAdvertisement("high", "localPref: 200", "serviceSelectors: [{matchLabels: {tier: high}}, {matchLabels: {tier: both}}]"))
	both := service(ctx, t, "both", withLabel("tier", "both"))
	low := service(ctx, t, "low", withLabel("tier", "low"))
	for _, address := range low {
		awaitRoutes(ctx, t, frr, hostPrefix(address), nodeAddresses(), anyRoute)
	}
	for _, address := range both {
		awaitRoutes(ctx, t, frr, hostPrefix(address), nil, anyRoute)
	}
	awaitBGPStatuses(ctx, t, "both", nil, 0)
	awaitLog(ctx, t, "node1", `"reason":"conflictingAdvertisements"`, `"service":"default/both"`)

	patch(ctx, t, "BGPAdvertisement", "high", "spec: {localPref: 100}")
	for _, address := range both {
		awaitRoutes(ctx, t, frr, hostPrefix(address), nodeAddresses(), anyRoute)
	}
	awaitBGPStatuses(ctx, t, "both", []string{"frr"}, 3)
}

// awaitLog waits until the speaker on the node has logged a line that contains all texts.
func awaitLog(ctx context.Context, t *testing.T, node lab.Host, texts ...string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("a line with %q in the log of the speaker on %s", texts, node), func(ctx context.Context) error {
		logs, err := cluster.Exec(ctx, node, "sh", "-c", "cat /var/log/"+herald.Namespace+"_speaker-*.log")
		if err != nil {
			return err
		}
		for line := range strings.Lines(logs) {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) }) {
				return nil
			}
		}
		return errors.New("there is no such line")
	})
}
