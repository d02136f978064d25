package nodefailure

import (
	"reflect"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/report"
)

// reportTime limits the wait for a new report. That of an older speaker may equal the old one, and
// a speaker that kept running writes none.
const reportTime = 2 * time.Minute

var unreported = ipam.Trouble{Text: "its speaker has not checked it since it came back", Slight: true, Unconfirmed: true}

// comeback follows a node that was away. After a reboot, the kernel answers pings long before the
// node can forward, and the stored report still says that all checks work. The zero value is a node
// whose report is current.
type comeback struct {
	// old is the report from before the absence. It is nil if the report is current.
	old       *report.Node
	rewritten bool
	// limit ends the wait. It is zero while the node is away.
	limit time.Time
}

// observe records the state of the node. "sameBoot" means that other speakers know that the node
// has not rebooted.
func (c *comeback) observe(away, sameBoot bool, r report.Node, now time.Time) {
	// The restarted speaker may finish its report before the others stop reporting the node.
	isFromNextRun := c.old != nil && !c.waits() && !c.old.Started.Equal(r.Started)
	if away && !isFromNextRun && r.Signs != (fitness.Signs{}) {
		*c = comeback{old: &r}
	}
	if away || c.old == nil {
		return
	}
	if c.limit.IsZero() {
		c.limit = now.Add(reportTime)
	}
	c.rewritten = c.rewritten || !reflect.DeepEqual(*c.old, r)
	isChecked := c.rewritten && hasSameChecks(c.old.Signs, r.Signs)
	if sameBoot || isChecked || !now.Before(c.limit) {
		*c = comeback{}
	}
}

// waits reports whether the node is back, and its report does not count yet.
func (c *comeback) waits() bool { return !c.limit.IsZero() }

// hasSameChecks reports whether each check that had a result has one again.
func hasSameChecks(before, now fitness.Signs) bool {
	isMissing := func(before, now fitness.Evidence) bool {
		return before != fitness.Unchecked && now == fitness.Unchecked
	}
	return !isMissing(before.Proxy, now.Proxy) && !isMissing(before.API, now.API) && !isMissing(before.AnyPodNetwork(), now.AnyPodNetwork())
}
