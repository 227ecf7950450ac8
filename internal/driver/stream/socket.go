package stream

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxSegment keeps frames under 1280 bytes, also with IPv6. Nearly every path carries those, so
// streams work where larger packets are dropped without notice. It holds for both directions of
// a connection, whichever end sets it.
const maxSegment = 1200

// option is a socket option with its value.
type option struct{ level, name, value int }

var (
	freeBind      = option{unix.SOL_IP, unix.IP_FREEBIND, 1} // the address may come later
	smallSegments = option{unix.SOL_TCP, unix.TCP_MAXSEG, maxSegment}
)

// control sets options before a socket is bound or connected.
func control(options ...option) func(string, string, syscall.RawConn) error {
	return func(_, _ string, raw syscall.RawConn) error {
		var failed error
		err := raw.Control(func(fd uintptr) {
			for _, o := range options {
				failed = errors.Join(failed, unix.SetsockoptInt(int(fd), o.level, o.name, o.value))
			}
		})
		return errors.Join(err, failed)
	}
}
