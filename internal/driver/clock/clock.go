// Package clock reads the three clocks that the core knows.
package clock

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
)

// Now reads all three.
func Now() event.Time { return event.Time{Mono: Mono(), Boot: Boot(), Wall: time.Now().UTC()} }

// Mono reads CLOCK_MONOTONIC, which stands still in suspend.
func Mono() time.Duration { return time.Duration(nanotime()) }

// nanotime reads that clock without a system call. The runtime keeps it for outside callers (go.dev/issue/67401).
//
//go:linkname nanotime runtime.nanotime
func nanotime() int64

// Boot reads CLOCK_BOOTTIME, which goes on in suspend.
//
// It asks the kernel without telling the Go scheduler: the call takes a
// fraction of a microsecond, and telling would wake the runtime's monitor thread,
// which costs a quiet daemon more than all that it does.
func Boot() time.Duration {
	var t unix.Timespec
	if _, _, err := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&t)), 0); err != 0 {
		panic("read clock: " + err.Error()) // Linux has had it since 2.6.39
	}
	return time.Duration(t.Nano())
}
