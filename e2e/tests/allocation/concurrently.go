package allocation

import "golang.org/x/sync/errgroup"

// Concurrently calls run(i) for each i from 0 to count-1, and returns the first error. At most
// "limit" calls run at the same time.
func Concurrently(limit, count int, run func(int) error) error {
	var group errgroup.Group
	group.SetLimit(limit)
	for i := range count {
		group.Go(func() error { return run(i) })
	}
	return group.Wait()
}
