package api

import (
	"context"
	"errors"
	"net"
	"os"
	"os/user"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"linuxha/internal/host/spawn"
)

// Everybody may connect to the socket, so the connections of users other than root are
// limited: they must not use up the daemon's files.
const (
	maxOfUser  = 64
	maxOfUsers = 512
)

// Local returns a listener on whose connections the server knows the user at the other end.
func Local(socket *net.UnixListener) net.Listener {
	return &localListener{UnixListener: socket, open: map[uint32]int{}}
}

type localListener struct {
	*net.UnixListener
	mu   sync.Mutex
	open map[uint32]int // connections, by user
	all  int
}

type localConn struct {
	*net.UnixConn
	uid     uint32
	account func() account
	release func()
}

func (c *localConn) root() bool { return c.uid == 0 || int(c.uid) == os.Geteuid() }

func (c *localConn) Close() error {
	c.release()
	return c.UnixConn.Close()
}

func (l *localListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.AcceptUnix()
		if err != nil {
			return nil, err
		}
		uid, err := peerUser(conn)
		c := &localConn{UnixConn: conn, uid: uid, release: func() {}, account: sync.OnceValue(func() account { return accountOf(uid) })}
		if err == nil && (c.root() || l.count(c)) {
			return c, nil
		}
		conn.Close()
	}
}

// count counts c until it is closed, unless there are too many.
func (l *localListener) count(c *localConn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[c.uid] >= maxOfUser || l.all >= maxOfUsers {
		return false
	}
	l.open[c.uid]++
	l.all++
	c.release = sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.open[c.uid]--
		l.all--
	})
	return true
}

// peerUser asks the kernel who has made a connection.
func peerUser(conn *net.UnixConn) (uint32, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *syscall.Ucred
	failed := raw.Control(func(fd uintptr) {
		peer, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	if err := errors.Join(failed, err); err != nil {
		return 0, err
	}
	return peer.Uid, nil
}

// account is a user of this host. One without a name is called by its number.
type account struct {
	name   string
	groups []string
}

func accountOf(uid uint32) account {
	number := strconv.FormatUint(uint64(uid), 10)
	u, err := user.LookupId(number)
	if err != nil {
		return directoryAccount(number)
	}
	a := account{name: u.Username}
	ids, _ := u.GroupIds() // without them the user only has fewer rights
	for _, id := range ids {
		if g, err := user.LookupGroupId(id); err == nil {
			a.groups = append(a.groups, g.Name)
		}
	}
	return a
}

// directoryTime is how long a directory service may take to name a user.
const directoryTime = 5 * time.Second

// directoryAccount asks id(1), because a static binary reads /etc/passwd only, and so knows
// nothing of LDAP and its like.
func directoryAccount(number string) account {
	ctx, cancel := context.WithTimeout(context.Background(), directoryTime)
	defer cancel()
	names := func(flags string) []string {
		out, _ := spawn.Command(ctx, "id", flags, number).Output() // it fails if one group has no name, and prints the rest
		return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })
	}
	if name := names("-unz"); len(name) == 1 {
		return account{name[0], names("-Gnz")}
	}
	return account{name: number}
}
