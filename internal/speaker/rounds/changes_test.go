package rounds

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

func TestSeveralChangesOfAServiceAreOneEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewChanges()
		for range 3 {
			c.AddService(speakertest.Key("web"))
			c.AddService(speakertest.Key("api"))
		}
		<-c.pending
		select {
		case <-c.pending:
			t.Error("two signals for changes that are taken together")
		default:
		}
		taken := c.take()
		if diff := cmp.Diff(speakertest.Keys("web", "api"), taken.services); diff != "" || taken.all {
			t.Errorf("all: %t, services (-want +got):\n%s", taken.all, diff)
		}
		if again := c.take(); len(again.services) > 0 || again.all {
			t.Errorf("the second take returns changes again: %+v", again)
		}
	})
}

func TestConcurrentChangesAreNotLost(t *testing.T) {
	c := NewChanges()
	var senders sync.WaitGroup
	for i := range 4 {
		senders.Go(func() {
			for j := range 250 {
				c.AddService(lb.ServiceKey{Namespace: string(rune('a' + i)), Name: string(rune('0' + j))})
			}
			c.AddAll()
		})
	}
	done := make(chan struct{})
	go func() { senders.Wait(); close(done) }()
	services, all := 0, 0
	take := func() {
		taken := c.take()
		services += len(taken.services)
		if taken.all {
			all++
		}
	}
	for waiting := true; waiting; {
		select {
		case <-c.pending:
			take()
		case <-done:
			waiting = false
		}
	}
	take()
	if services != 1000 || all < 1 {
		t.Errorf("took %d Services and %d batches with all=true, want 1000 and at least 1", services, all)
	}
}
