package herald

import (
	"context"
	"fmt"

	"github.com/herald-lb/herald/e2e/lab"
)

// AwaitCRD waits until the API server serves a CRD. The argument selects it for kubectl: "crd/NAME"
// or "--filename=FILE".
func AwaitCRD(ctx context.Context, l *lab.Lab, crd string) error {
	// A new CRD has "conditions: null" for a moment. kubectl 1.34 then fails instead of waiting.
	return Await(ctx, crd, func(ctx context.Context) error {
		if output, err := l.Kubectl(ctx, "wait", "--for=condition=Established", crd).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return nil
	})
}
