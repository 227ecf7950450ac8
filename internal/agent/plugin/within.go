package plugin

import "context"

// Within returns the result of a call that a network file system may block, unless ctx ends first.
func Within[T any](ctx context.Context, call func() T) (result T, answered bool) {
	done := make(chan T, 1)
	go func() { done <- call() }()
	select {
	case result = <-done:
		return result, true
	case <-ctx.Done():
		return result, false
	}
}
