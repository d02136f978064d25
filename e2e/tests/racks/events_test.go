//go:build e2e

package racks

import (
	"testing"

	"github.com/herald-lb/herald/e2e/internal/fabric"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// limits are what the table "What a failure does" permits. No open connection may hang.
type limits struct {
	// failuresIn100 is for new connections.
	failuresIn100 int
	openMayBreak  bool
}

func TestMaintenanceCostsNoConnection(t *testing.T) {
	checkRow(t, fabric.Maintenance, limits{})
}

func TestTheLossOfARouterOrAnUplinkCostsNoConnection(t *testing.T) {
	checkRow(t, fabric.Redundancy, limits{})
}

func TestClientsLeaveANodeWithoutItsInternalIP(t *testing.T) {
	checkRow(t, fabric.InternalIP, limits{openMayBreak: true})
}

func TestAPowerCutCostsFewNewConnections(t *testing.T) {
	checkRow(t, fabric.Power, limits{failuresIn100: 1})
}

func checkRow(t *testing.T, row fabric.Row, l limits) {
	for _, mode := range fabric.Modes {
		events := row.EventsOn(mode)
		if len(events) == 0 {
			continue
		}
		t.Run(string(mode), func(t *testing.T) {
			_, c := followPage(t, mode)
			for _, event := range events {
				t.Run(event.Name, func(t *testing.T) {
					for _, result := range must.Get(c.Measure(t.Context(), row, event))(t) {
						t.Log(result)
						l.check(t, result)
					}
				})
			}
		})
	}
}

func (l limits) check(t *testing.T, r fabric.Result) {
	if r.New.Tried == 0 || len(r.Open) == 0 {
		t.Errorf("policy %s: there are no connections to count", r.Policy)
	}
	if failed := r.New.Failures; 100*len(failed) > l.failuresIn100*r.New.Tried {
		t.Errorf("policy %s: %d of %d new connections fail, the first with: %v", r.Policy, len(failed), r.New.Tried, failed[0])
	}
	if len(r.Broken) > 0 && !l.openMayBreak {
		t.Errorf("policy %s: open connections break: %v", r.Policy, r.Broken)
	}
	if len(r.Hanging) > 0 {
		t.Errorf("policy %s: open connections hang: %v", r.Policy, r.Hanging)
	}
}
