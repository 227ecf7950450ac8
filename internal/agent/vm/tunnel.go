package vm

import (
	"crypto/rand"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// tunnel is the unix socket at which the source's libvirt reaches the target's. It serves one
// connection of one migration, so a request that libvirt executes late finds no target.
type tunnel struct {
	listener *net.UnixListener
	remote   net.Conn
	local    atomic.Pointer[net.UnixConn]
	closing  atomic.Bool
	copying  sync.WaitGroup
}

// openTunnel takes over remote.
func openTunnel(dir string, remote net.Conn) (*tunnel, error) {
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, rand.Text()[:12]+".sock")})
	if err != nil {
		remote.Close()
		return nil, err
	}
	t := &tunnel{listener: listener, remote: remote}
	t.copying.Go(t.serve)
	return t, nil
}

func (t *tunnel) serve() {
	local, err := t.listener.AcceptUnix()
	t.listener.Close()
	if err != nil {
		return
	}
	defer local.Close()
	if t.local.Store(local); t.closing.Load() {
		return
	}
	t.copying.Go(func() {
		io.Copy(t.remote, local)
		t.remote.Close()
	})
	io.Copy(local, t.remote)
}

// uri is libvirt's name for the target.
func (t *tunnel) uri() string {
	return "qemu+unix:///system?socket=" + url.QueryEscape(t.listener.Addr().String())
}

// intact asks the kernel whether the source's libvirt is still connected.
func (t *tunnel) intact() (open bool) {
	local := t.local.Load()
	if local == nil {
		return false
	}
	if raw, err := local.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
			open = err == nil && n == 0
		})
	}
	return open
}

// close cuts the connection. The target's libvirt then discards a guest that has not fully arrived.
func (t *tunnel) close() {
	t.closing.Store(true)
	t.listener.Close()
	t.remote.Close()
	if local := t.local.Load(); local != nil {
		local.Close()
	}
	t.copying.Wait()
}
