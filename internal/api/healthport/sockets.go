package healthport

import (
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/coreos/go-systemd/v22/activation"
	sd "github.com/coreos/go-systemd/v22/daemon"
	"golang.org/x/sys/unix"
)

// Sockets are listening sockets on their way from one daemon to the next. The kernel queues new
// connections meanwhile, so a load balancer sees no refusal.
type Sockets []*os.File

const (
	socketsVariable = "HA_HEALTH_SOCKETS" // the descriptors that were kept across an exec
	storedName      = "FDNAME=health"
)

// Inherit takes the sockets that Exec or Store has left. Call it before starting any child process.
func Inherit() Sockets {
	sockets := Sockets(activation.Files(true))
	if len(sockets) > 0 { // systemd's copy would keep a port bound after its removal
		_, _ = sd.SdNotify(false, "FDSTOREREMOVE=1\n"+storedName)
	}
	for text := range strings.FieldsSeq(os.Getenv(socketsVariable)) {
		if fd, err := strconv.Atoi(text); err == nil {
			syscall.CloseOnExec(fd)
			sockets = append(sockets, os.NewFile(uintptr(fd), "health port"))
		}
	}
	os.Unsetenv(socketsVariable)
	return sockets
}

// Exec keeps the sockets open across exec, which must add variable to the environment.
func (s Sockets) Exec(exec func(variable string) error) error {
	syscall.ForkLock.RLock() // no child process may inherit them
	defer syscall.ForkLock.RUnlock()
	var kept []string
	for _, file := range s {
		if fd, err := unix.Dup(int(file.Fd())); err == nil { // a duplicate is not closed on exec
			defer unix.Close(fd)
			kept = append(kept, strconv.Itoa(fd))
		}
	}
	return exec(socketsVariable + "=" + strings.Join(kept, " "))
}

// Store leaves the sockets with systemd, which passes them to the next process of the unit.
func (s Sockets) Store() error {
	manager := os.Getenv("NOTIFY_SOCKET")
	if len(s) == 0 || manager == "" {
		return nil
	}
	var fds []int
	for _, file := range s {
		fds = append(fds, int(file.Fd()))
	}
	sender, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(sender)
	return unix.Sendmsg(sender, []byte("FDSTORE=1\n"+storedName), unix.UnixRights(fds...), &unix.SockaddrUnix{Name: manager}, unix.MSG_DONTWAIT)
}

// Close closes the sockets.
func (s Sockets) Close() {
	for _, file := range s {
		file.Close()
	}
}

// listeners replaces the sockets by listeners. A port whose socket is unusable is bound again.
func (s Sockets) listeners() (listeners []*net.TCPListener) {
	defer s.Close()
	for _, file := range s {
		listener, err := net.FileListener(file)
		if tcp, ok := listener.(*net.TCPListener); ok {
			listeners = append(listeners, tcp)
		} else if err == nil {
			listener.Close()
		}
	}
	return listeners
}
