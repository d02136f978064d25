package guards

import (
	"context"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

const (
	noPodPolicy = "the controller marks no pods of dead nodes, because no admission policy confines it: " +
		"apply the ValidatingAdmissionPolicy whose name ends in dead-pods, and its binding"
	noSlicePolicy = "the controller leaves the EndpointSlices of dead nodes to Kubernetes, because no admission policy keeps it from changing their addresses: " +
		"apply the ValidatingAdmissionPolicy whose name ends in dead-endpoints, and its binding"
	noWritePolicy = "the controller works, but no admission policy keeps a thief of its token from redirecting the webhook or getting other tokens: " +
		"apply the ValidatingAdmissionPolicy whose name ends in controller-writes, and its binding; if you write the roles yourself, give the controller " +
		"the verb own-fields-only for services/status, and no wildcard"
	noAPIAddress = "the controller assigns no new addresses, because it " + lb.APIAddressUnknown +
		": if that lasts, apply the ClusterRole api-server-address and its binding, or set --protect-api-server-address=false"
)

// Reporter says in the log and in the ConfigurationState which guards are missing, and what follows
// from that.
type Reporter struct {
	logger    log.Logger
	state     State
	snapshots *snapshot.Source
	policies  *Policies
	// changed signals a new snapshot.
	changed wake.Signal
}

// State is the ConfigurationState of the controller.
type State interface{ SetController(report.Controller) }

// NewReporter returns a Reporter. The caller calls SnapshotTaken.
func NewReporter(l log.Logger, state State, source *snapshot.Source, policies *Policies) *Reporter {
	return &Reporter{logger: l, state: state, snapshots: source, policies: policies, changed: wake.New()}
}

// SnapshotTaken makes the Reporter look at the latest snapshot. It does not block.
func (g *Reporter) SnapshotTaken() { g.changed.Notify() }

// Start reports until ctx ends.
func (g *Reporter) Start(ctx context.Context) error {
	var reported []string
	nextTest := time.After(g.policies.firstTest(ctx))
	g.changed.Notify()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-nextTest:
			nextTest = time.After(g.policies.refresh(ctx))
		case <-g.policies.changed:
			nextTest = time.After(policyRetry)
		case <-g.changed:
		}
		current := g.report()
		missing := current.MissingGuards
		for _, message := range missing {
			if !slices.Contains(reported, message) {
				level.Error(g.logger).Log("msg", message, "reason", lb.GuardMissing)
			}
		}
		if len(missing) == 0 && len(reported) > 0 {
			level.Info(g.logger).Log("msg", "no guard is missing any more")
		}
		g.state.SetController(current)
		reported = missing
	}
}

func (g *Reporter) report() (out report.Controller) {
	if g.policies.missingForPods.Load() {
		out.MissingGuards = append(out.MissingGuards, noPodPolicy)
	}
	if g.policies.missingForSlices.Load() {
		out.MissingGuards = append(out.MissingGuards, noSlicePolicy)
	}
	if g.policies.missingForWrites.Load() {
		out.MissingGuards = append(out.MissingGuards, noWritePolicy)
	}
	if latest := g.snapshots.Latest(); latest != nil && latest.Objects.APIAddressesUnknown {
		out.MissingGuards = append(out.MissingGuards, noAPIAddress)
		out.AssignmentPaused = true
	}
	return out
}
