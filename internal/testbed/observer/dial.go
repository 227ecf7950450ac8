package observer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/testbed/lab"
)

// Dial connects from the client to a TCP port of the service's address.
type Dial func(port uint16) (net.Conn, error)

// DialTo returns the way from the client to an address.
func (o *Observer) DialTo(address string) Dial {
	return func(port uint16) (conn net.Conn, err error) {
		failure := o.inClientNetwork(func() { conn, err = connect(o.source, address, port) })
		return conn, cmp.Or(failure, err)
	}
}

// inClientNetwork opens sockets in the client's network namespace. lab.Dial would start a process for each.
func (o *Observer) inClientNetwork(open func()) (err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		var home *os.File
		if home, err = os.Open("/proc/thread-self/ns/net"); err != nil {
			return
		}
		defer home.Close()
		if err = unix.Setns(int(o.namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			open()
		}
		if unix.Setns(int(home.Fd()), unix.CLONE_NEWNET) == nil { // otherwise the thread must end
			runtime.UnlockOSThread()
		}
	}()
	<-done
	return err
}

// connect leaves its timeout to the kernel. A net.Dialer's also expires while this process waits
// for a CPU, which would look like an outage.
func connect(source, address string, port uint16) (net.Conn, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	socket := os.NewFile(uintptr(fd), address)
	defer socket.Close()
	// The timeout precedes the first retransmission, which would hide a second of each outage.
	timeout := unix.NsecToTimeval(int64(900 * time.Millisecond))
	if err := errors.Join(
		unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &timeout),
		unix.Bind(fd, &unix.SockaddrInet4{Addr: netip.MustParseAddr(source).As4()}),
	); err != nil {
		return nil, err
	}
	for {
		switch err := unix.Connect(fd, &unix.SockaddrInet4{Addr: netip.MustParseAddr(address).As4(), Port: int(port)}); err {
		case nil:
			return net.FileConn(socket)
		case unix.EINTR:
		case unix.EINPROGRESS, unix.EALREADY:
			return nil, os.ErrDeadlineExceeded
		default:
			return nil, err
		}
	}
}

// OpenOn opens a path below /proc/PID of a process on a host. That process writes to a socket, and
// the kernel adds the PID by which this process knows the writer.
func OpenOn(ctx context.Context, l *lab.Lab, host, path string) (*os.File, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(pair[0])
	far := os.NewFile(uintptr(pair[1]), host)
	if err := unix.SetsockoptInt(pair[0], unix.SOL_SOCKET, unix.SO_PASSCRED, 1); err != nil {
		return nil, errors.Join(err, far.Close())
	}
	go func() {
		defer far.Close() // ends the read below if the command fails
		_ = l.Run(ctx, lab.Command{Host: host, Args: []string{"sh", "-c", "echo; read end"}, Stdin: far, Stdout: far})
	}()
	control := make([]byte, unix.CmsgSpace(unix.SizeofUcred))
	if n, _, _, _, err := unix.Recvmsg(pair[0], make([]byte, 1), control, 0); n != 1 {
		return nil, errors.Join(fmt.Errorf("%s runs no command", host), err)
	}
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return nil, err
	}
	writer, err := unix.ParseUnixCredentials(&messages[0])
	if err != nil {
		return nil, err
	}
	return os.Open(fmt.Sprintf("/proc/%d/%s", writer.Pid, path))
}
