package lab

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"unsafe"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

// With Spec.HostFaults, a seccomp filter hands a host's syncs and its writes to standard
// error to the supervisor, which lets each go on, wait or fail. A waiting thread sleeps
// uninterruptibly, as it does on a real disk. Unlike a tracer this leaves all other system
// calls alone, and unlike a block device it needs no root. A filter cannot be added to a
// running process, so the lab must be created with it.

// systemCall is an intercepted call.
type systemCall struct{ thread, number, fd int }

// The kernel's struct seccomp_notif and struct seccomp_notif_resp.
type (
	notification struct {
		id            uint64
		thread, flags uint32
		number        int32
		arch          uint32
		address       uint64
		args          [6]uint64
	}
	response struct {
		id    uint64
		value int64
		errno int32
		flags uint32
	}
)

// startIntercepted starts a process whose calls, and those of all its descendants, wait
// for an answer on the listener.
func startIntercepted(cmd *exec.Cmd) (listener *os.File, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // Never unlocked: the thread has the filter too, and must end.
		if listener, err = filterThread(); err != nil {
			return
		}
		if err = cmd.Start(); err != nil {
			listener.Close()
		}
	}()
	<-done
	return listener, err
}

func filterThread() (*os.File, error) {
	firstArgument := uint32(16) // its lower half, in struct seccomp_data
	if cpu.IsBigEndian {
		firstArgument += 4
	}
	// Filters of this kind load words in the machine's byte order.
	raw, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: 0, Size: 4},
		bpf.JumpIf{Val: unix.SYS_FSYNC, SkipTrue: 4},
		bpf.JumpIf{Val: unix.SYS_FDATASYNC, SkipTrue: 3},
		bpf.JumpIf{Val: unix.SYS_WRITE, SkipFalse: 3},
		bpf.LoadAbsolute{Off: firstArgument, Size: 4},
		bpf.JumpIf{Val: uint32(unix.Stderr), SkipFalse: 1},
		bpf.RetConstant{Val: unix.SECCOMP_RET_USER_NOTIF},
		bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW},
	})
	if err != nil {
		return nil, fmt.Errorf("assemble the seccomp filter: %w", err)
	}
	program := unix.SockFprog{Len: uint16(len(raw)), Filter: (*unix.SockFilter)(unsafe.Pointer(&raw[0]))}
	install := func(flags uintptr) (uintptr, unix.Errno) {
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|flags, uintptr(unsafe.Pointer(&program)))
		return fd, errno
	}
	fd, errno := install(unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
	if errno == unix.EINVAL { // Before Linux 5.19, a signal restarts a waiting call.
		fd, errno = install(0)
	}
	if errno != 0 {
		return nil, fmt.Errorf("host faults need seccomp notifications, which this kernel or container refuses: %w", errno)
	}
	return os.NewFile(fd, "seccomp"), nil
}

// serveIntercepted answers each call as decide says, until the last process has ended.
func serveIntercepted(listener *os.File, decide func(systemCall) unix.Errno) error {
	defer listener.Close()
	conn, err := listener.SyscallConn()
	if err != nil {
		return err
	}
	// Control keeps the descriptor's number from being reused under a late answer.
	ioctl := func(request uintptr, argument unsafe.Pointer) (errno unix.Errno) {
		_ = conn.Control(func(fd uintptr) { // It fails only when no caller is left.
			for errno = unix.EINTR; errno == unix.EINTR; {
				_, _, errno = unix.Syscall(unix.SYS_IOCTL, fd, request, uintptr(argument))
			}
		})
		return errno
	}
	for waiting := []unix.PollFd{{Fd: int32(listener.Fd()), Events: unix.POLLIN}}; ; {
		if _, err := unix.Poll(waiting, -1); errors.Is(err, unix.EINTR) {
			continue
		} else if err != nil || waiting[0].Revents&unix.POLLHUP != 0 {
			return err
		}
		if waiting[0].Revents&unix.POLLIN == 0 {
			continue // A signal has interrupted the kernel's check.
		}
		var n notification
		if errno := ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n)); errno == unix.ENOENT {
			continue // A signal has interrupted the caller.
		} else if errno != 0 {
			return errno
		}
		go func() {
			r := response{id: n.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			if errno := decide(systemCall{int(n.thread), int(n.number), int(n.args[0])}); errno != 0 {
				r = response{id: n.id, errno: -int32(errno)}
			}
			ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r)) // It fails if the caller was killed.
		}()
	}
}
