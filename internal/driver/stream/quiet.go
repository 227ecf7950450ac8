package stream

import (
	"io"
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// quiet is a connection that does not tell the Go scheduler of its system calls, which never
// wait. Telling wakes the runtime's monitor thread, and at rest that costs more than the
// messages do.
type quiet struct{ *net.TCPConn }

func (c quiet) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	n, err := c.call(syscall.RawConn.Read, unix.SYS_READ, b)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

func (c quiet) Write(b []byte) (written int, err error) {
	for n := 0; written < len(b) && err == nil; written += n {
		n, err = c.call(syscall.RawConn.Write, unix.SYS_WRITE, b[written:])
	}
	return written, err
}

// call reads or writes once, as soon as the socket is ready for that.
func (c quiet) call(whenReady func(syscall.RawConn, func(uintptr) bool) error, trap uintptr, b []byte) (int, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var n uintptr
	var errno syscall.Errno
	err = whenReady(raw, func(fd uintptr) (done bool) {
		for errno = unix.EINTR; errno == unix.EINTR; {
			n, _, errno = unix.RawSyscall(trap, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
		}
		return errno != unix.EAGAIN
	})
	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, errno
	}
	return int(n), nil
}
