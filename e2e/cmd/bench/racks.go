package main

import (
	"context"
	"fmt"

	"github.com/herald-lb/herald/e2e/internal/fabric"
	"github.com/herald-lb/herald/e2e/lab"
)

// racks counts the connections of clients behind the spine, during the events of the page Racks.
func racks(ctx context.Context, t *trial) error {
	page, err := fabric.ReadPage(t.root)
	if err != nil {
		return err
	}
	totals := map[string][]fabric.Result{}
	for _, mode := range fabric.Modes {
		c, err := t.newFabric(ctx, page, mode)
		if err != nil {
			return err
		}
		for _, row := range fabric.Rows {
			for _, event := range row.EventsOn(mode) {
				results, err := c.Measure(ctx, row, event)
				if err != nil {
					return fmt.Errorf("%s: %w", event.Name, err)
				}
				for _, r := range results {
					t.progress("%s, %s", event.Name, r)
					name := fmt.Sprintf("%s, %s", row.Name, r.Policy)
					totals[name] = append(totals[name], r)
				}
			}
		}
	}
	for _, row := range fabric.Rows {
		for _, s := range fabric.Services {
			name := fmt.Sprintf("%s, %s", row.Name, s.Policy)
			t.addRackTotals(name, totals[name])
		}
	}
	return nil
}

func (t *trial) newFabric(ctx context.Context, page fabric.Page, mode lab.FabricMode) (*fabric.Cluster, error) {
	err := steps(
		func() error { return t.up(ctx, lab.Options{Light: true, Fabric: mode}) },
		func() error { return page.ConfigureNetwork(ctx, t.cluster) },
		func() error { return t.installHerald(ctx) },
	)
	if err != nil {
		return nil, err
	}
	hasTunnel := t.commit == thisCommit
	return page.Serve(ctx, t.cluster, hasTunnel)
}

// addRackTotals records the sums over the events of a row.
func (t *trial) addRackTotals(name string, results []fabric.Result) {
	var tried, failed, open, broken, hanging int
	for _, r := range results {
		tried += r.New.Tried
		failed += len(r.New.Failures)
		open += len(r.Open)
		broken += len(r.Broken)
		hanging += len(r.Hanging)
	}
	t.add(name+", new", "", float64(tried))
	t.add(name+", new that fail", "", float64(failed))
	t.add(name+", open", "", float64(open))
	t.add(name+", open that break", "", float64(broken))
	t.add(name+", open that hang", "", float64(hanging))
}
