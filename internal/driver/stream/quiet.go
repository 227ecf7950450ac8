package stream

import (
	"io"
	"net"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// quietConn reads and writes without announcing its system calls to the Go runtime, which would wake
// another thread to watch each one. They cannot block, and the runtime still does the waiting.
type quietConn struct{ *net.TCPConn }

func (c quietConn) Read(p []byte) (int, error) {
	raw, err := c.SyscallConn()
	if err != nil || len(p) == 0 {
		return 0, err
	}
	n, err := c.transfer(raw.Read, "read", unix.SYS_READ, p)
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

func (c quietConn) Write(p []byte) (written int, err error) {
	raw, err := c.SyscallConn()
	for err == nil && written < len(p) {
		var n int
		n, err = c.transfer(raw.Write, "write", unix.SYS_WRITE, p[written:])
		written += n
	}
	return written, err
}

// transfer makes one system call as soon as the socket is ready for it.
func (c quietConn) transfer(whenReady func(func(fd uintptr) bool) error, name string, call uintptr, p []byte) (int, error) {
	var n uintptr
	var errno unix.Errno
	err := whenReady(func(fd uintptr) bool {
		for errno = unix.EINTR; errno == unix.EINTR; {
			n, _, errno = unix.RawSyscall(call, fd, uintptr(unsafe.Pointer(&p[0])), uintptr(len(p)))
		}
		return errno != unix.EAGAIN
	})
	switch {
	case err != nil:
		return 0, err
	case errno != 0:
		return 0, &net.OpError{Op: name, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError(name, errno)}
	}
	return int(n), nil
}
