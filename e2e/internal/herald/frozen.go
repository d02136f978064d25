package herald

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

// ExitIfFrozen watches a guest until ctx ends. If it freezes, ExitIfFrozen removes the lab and ends
// the suite, because each remaining test would only wait for its timeout.
func ExitIfFrozen(ctx context.Context, l *lab.Lab, answers func(context.Context) bool) {
	frozen := uml.Watch(ctx, answers)
	if frozen == nil {
		return
	}
	fmt.Fprintln(os.Stderr, errors.Join(frozen, lab.Down(context.Background(), l.Name)))
	os.Exit(1)
}
