package rounds

import (
	"sync"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Changes collects what changed since the last round. Several changes of one Service are merged
// into one entry.
type Changes struct {
	// pending wakes the speaker when there are new changes.
	pending wake.Signal

	mu    sync.Mutex
	batch batch
}

// batch is the set of changes for one round.
type batch struct {
	services map[lb.ServiceKey]struct{}
	// all is true if the changes can affect every decision.
	all bool
	// regraded is set if the fitness of a node may have changed.
	regraded bool
}

// NewChanges returns an empty collection.
func NewChanges() *Changes { return &Changes{pending: wake.New()} }

// AddService records a change of a Service or its endpoints.
func (c *Changes) AddService(key lb.ServiceKey) {
	c.add(func(b *batch) {
		if b.services == nil {
			b.services = map[lb.ServiceKey]struct{}{}
		}
		b.services[key] = struct{}{}
	})
}

// addServiceLater records a change of a Service after the given pause. It does not block.
func (c *Changes) addServiceLater(key lb.ServiceKey, pause time.Duration) {
	time.AfterFunc(pause, func() { c.AddService(key) })
}

// AddAll records a change that can affect every decision.
func (c *Changes) AddAll() { c.add(func(b *batch) { b.all = true }) }

// addRegraded records a change of what layer 2 knows about the fitness of the nodes.
func (c *Changes) addRegraded() { c.add(func(b *batch) { b.regraded = true }) }

func (c *Changes) add(change func(*batch)) {
	c.mu.Lock()
	change(&c.batch)
	c.mu.Unlock()
	c.pending.Notify()
}

// take returns what changed since the last call.
func (c *Changes) take() batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := c.batch
	c.batch = batch{}
	return taken
}
