package passing

import (
	"reflect"
	"sync"
	"time"

	"github.com/herald-lb/herald/internal/secondchance"
)

// maxStartTime limits the wait for the filter and the other speakers, from a new configuration on.
const maxStartTime = 3 * time.Second

// wish is what the configuration asks of this node.
type wish struct {
	groups  []secondchance.Group
	drained bool
	// applied opens when the filter has rules for all pools of the groups, or will get none.
	applied *gate
}

// gate is a channel that several goroutines may close.
type gate struct {
	opened chan struct{}
	open   func()
}

func newGate() *gate {
	opened := make(chan struct{})
	return &gate{opened: opened, open: sync.OnceFunc(func() { close(opened) })}
}

// SetConfig sets the pools and advertisements, and says whether this node is drained. It does not
// block. Only one goroutine may call it.
func (l *Loop) SetConfig(c secondchance.Config, drained bool) {
	if !l.settings.Enabled {
		return
	}
	before := l.wish.Load()
	w := &wish{groups: secondchance.Groups(c), drained: drained}
	switch {
	case before == nil:
		w.applied = l.firstRules
		time.AfterFunc(maxStartTime, w.applied.open)
	case secondchance.Joins(before.groups, w.groups):
		w.applied = newGate()
		time.AfterFunc(maxStartTime, w.applied.open)
	case before.drained == drained && reflect.DeepEqual(before.groups, w.groups):
		return
	default:
		w.applied = before.applied
	}
	l.wish.Store(w)
	l.changed.Notify()
}

// Ready is closed when the filter has its first rules, or will get none.
func (l *Loop) Ready() <-chan struct{} { return l.firstRules.opened }

// Applied is like Ready, for the pools of the last configuration. A route that comes sooner makes
// the router send this node the connections of others, which it would reset.
func (l *Loop) Applied() <-chan struct{} {
	if w := l.wish.Load(); w != nil {
		return w.applied.opened
	}
	return l.Ready()
}
