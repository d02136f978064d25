package process

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// Run runs the manager until ctx ends. If that happens before the caches are filled, for example because the API server is down,
// controller-runtime's manager never returns. Run then returns after a timeout.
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
