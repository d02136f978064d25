package startup

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// Run runs the manager until ctx ends. controller-runtime's manager never returns if ctx ends
// before the caches are filled, for example while the API server is down. In that case, Run returns
// after a timeout.
func Run(ctx context.Context, m manager.Runnable) error {
	ended := make(chan error, 1)
	go func() { ended <- m.Start(ctx) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(2 * shutdownTimeout): // a manager with filled caches returns after at most shutdownTimeout
		return nil
	}
}
