package link

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// awaitInput blocks the calling thread until one of the descriptors is ready, or a signal arrives.
//
// After an ordinary system call has begun, the Go runtime checks about 60 times whether it blocks,
// which would be most of an idle daemon's wakeups. This one says so beforehand. The runtime keeps both
// functions for outside callers (go.dev/issue/67401), and the stack must not grow between them.
//
//go:nosplit
//go:norace
//go:nocheckptr
func awaitInput(fds *[2]unix.PollFd) {
	entersyscallblock()
	syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(fds)), uintptr(len(fds)), 0, 0, 0, 0)
	exitsyscall()
}

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()
