package nodefailure

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// An API server that falls silent has probably died with its node, so reports are about to arrive.
// Just then, the informer can be blind for seconds: if its watch does not resume on the next API
// server, client-go pauses and lists again.
const (
	pollPause = 100 * time.Millisecond
	pollTime  = 4 * time.Second
)

// silencesByState holds the silences of each ConfigurationState that has some.
type silencesByState map[string][]lb.Silence

// pollAfterChanges stands in for the informer after each change of the API server, until ctx ends.
func (d *Detector) pollAfterChanges(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.options.ServerLeft:
			d.poll(ctx)
		}
	}
}

// poll wakes the loop whenever the reports change, as the informer does. So a false alarm costs
// only the reads.
func (d *Detector) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(access.Urgently(ctx), pollTime)
	defer cancel()
	var known silencesByState
	for ctx.Err() == nil {
		latest, err := d.readSilences(ctx)
		if err == nil && !maps.EqualFunc(known, latest, slices.Equal) {
			known = latest
			d.request(&d.pods, &d.lists)
		}
		wake.Pause(ctx, pollPause)
	}
}

func (d *Detector) readSilences(ctx context.Context) (silencesByState, error) {
	states, err := configurationStates(ctx, d.options.API, d.options.Namespace)
	all := silencesByState{}
	for i := range states {
		if silences := silencesOf(&states[i]); len(silences) > 0 {
			all[states[i].Name] = silences
		}
	}
	return all, err
}
