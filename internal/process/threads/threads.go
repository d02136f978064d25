// Package threads lets a process that is mostly idle run its Go code in one thread.
//
// While GOMAXPROCS is above 1, each goroutine that wakes another one also wakes a thread, which looks for work and finds none. At rest, that costs
// about as much as the work itself. But in a single thread, urgent goroutines wait for busy ones, in turns of 10 ms. So all threads are back as soon
// as there is much to do.
package threads

import (
	"context"
	"os"
	"runtime"
	"time"

	"github.com/herald-lb/herald/internal/process/wake"
)

// calmTime is the time without a demand after which one thread is enough.
const calmTime = 3 * time.Second

// demanded belongs to the process, like GOMAXPROCS.
var demanded = wake.New()

// Demand asks for all threads, because urgent work may follow. It does not block.
func Demand() { demanded.Notify() }

// Spare sets GOMAXPROCS until ctx ends, unless the environment does. Each garbage collection counts as a demand: they are rare at rest, and any
// burst of work soon causes one.
func Spare(ctx context.Context) {
	if os.Getenv("GOMAXPROCS") == "" {
		spare(ctx, calmTime)
	}
}

func spare(ctx context.Context, calm time.Duration) {
	demandAfterCollections(ctx)
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-demanded:
		case <-time.After(calm):
			useOneUntilDemand(ctx)
		}
	}
}

func useOneUntilDemand(ctx context.Context) {
	runtime.GOMAXPROCS(1)
	defer runtime.SetDefaultGOMAXPROCS()
	select {
	case <-ctx.Done():
	case <-demanded:
	}
}

// demandAfterCollections creates an object that the next collection frees.
func demandAfterCollections(ctx context.Context) {
	runtime.AddCleanup(new(*int), func(ctx context.Context) {
		if ctx.Err() == nil {
			Demand()
			demandAfterCollections(ctx)
		}
	}, ctx)
}
