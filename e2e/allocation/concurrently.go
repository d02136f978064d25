package allocation

import "golang.org/x/sync/errgroup"

// Concurrently calls run for each number below count, and returns the first error. The argument limit is the maximum number of
// concurrent calls.
func Concurrently(limit, count int, run func(int) error) error {
	var group errgroup.Group
	group.SetLimit(limit)
	for i := range count {
		group.Go(func() error { return run(i) })
	}
	return group.Wait()
}
