package compose

import (
	"errors"
	"sync"
)

// atOnce limits the concurrent calls of one kind to the engine. The engine handles a few in
// parallel and queues the rest internally.
const atOnce = 8

// parallel calls do for every item, at most atOnce at a time, and returns the joined
// errors.
func parallel[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	slots := make(chan struct{}, atOnce)
	var group sync.WaitGroup
	for i, item := range items {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			errs[i] = do(item)
		})
	}
	group.Wait()
	return errors.Join(errs...)
}
