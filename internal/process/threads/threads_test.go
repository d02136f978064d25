package threads

import (
	"context"
	"runtime"
	"testing"
	"time"
)

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func TestThreadsFollowTheDemand(t *testing.T) {
	runtime.SetDefaultGOMAXPROCS()
	all := runtime.GOMAXPROCS(0)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go spare(ctx, 100*time.Millisecond)
	for name, cause := range map[string]func(){"a demand": Demand, "a collection": runtime.GC, "another collection": runtime.GC} {
		await(t, "one thread", func() bool { return runtime.GOMAXPROCS(0) == 1 })
		await(t, "all threads after "+name, func() bool {
			cause()
			return runtime.GOMAXPROCS(0) == all
		})
	}
}

func TestTheEnvironmentDecides(t *testing.T) {
	t.Setenv("GOMAXPROCS", "2")
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	Spare(ctx)
	if ctx.Err() != nil {
		t.Error("Spare runs although GOMAXPROCS is set")
	}
}
