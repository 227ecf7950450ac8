package spawn

import (
	"context"
	"errors"
	"syscall"
	"time"

	"linuxha/internal/host/cadence"
)

// Retry calls start until it does not fail for lack of processes, memory or file descriptors, or
// ctx ends. Such an error means that the program has not begun, so another attempt is safe, and
// it says nothing about the service.
func Retry(ctx context.Context, start func() error) error {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		err := start()
		errno, _ := errors.AsType[syscall.Errno](err)
		if errno != syscall.EAGAIN && errno != syscall.ENOMEM && errno != syscall.EMFILE && errno != syscall.ENFILE {
			return err
		}
		if !cadence.Sleep(ctx, pause) {
			return err
		}
	}
}
