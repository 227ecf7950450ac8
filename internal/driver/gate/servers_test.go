package gate

import (
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

const port = 5432

func database(until time.Duration, addresses ...netip.Addr) []Server {
	return []Server{{Name: "db", Port: port, Addresses: addresses, Until: until}}
}

// daemon runs a set of gates until exit is called.
func daemon(t *testing.T) (s *Servers, reports chan error, exit func()) {
	reports, ended := make(chan error, 10), make(chan struct{})
	s = NewServers(func(_ Server, err error) { reports <- err }, func(string) bool { return true }, slog.New(slog.DiscardHandler))
	var running sync.WaitGroup
	running.Go(func() { s.Run(ended) })
	exit = sync.OnceFunc(func() { close(ended); running.Wait() })
	t.Cleanup(func() { exit(); must(t, removeServersExcept(nil)) })
	return s, reports, exit
}

func here(f func()) { f() }

func (c *client) there(f func()) {
	inside(func() {
		if netns.Set(c.namespace) == nil {
			f()
		}
	})
}

// session returns both ends of a connection.
func session(t *testing.T, from, to func(func()), addr netip.Addr, port uint16) []net.Conn {
	var listener net.Listener
	var near net.Conn
	var err error
	to(func() { listener, err = net.Listen("tcp", netip.AddrPortFrom(addr, port).String()) })
	must(t, err)
	defer listener.Close()
	from(func() { near, err = net.DialTimeout("tcp", listener.Addr().String(), 10*time.Second) })
	must(t, err)
	far, err := listener.Accept()
	must(t, err)
	t.Cleanup(func() { near.Close(); far.Close() })
	return []net.Conn{near, far}
}

func send(t *testing.T, ends []net.Conn) {
	for _, conn := range ends {
		_, err := conn.Write([]byte{1})
		must(t, err)
	}
}

func expect(t *testing.T, ends []net.Conn, arrives bool) {
	t.Helper()
	for _, conn := range ends {
		conn.SetReadDeadline(time.Now().Add(map[bool]time.Duration{true: 20 * time.Second, false: 5 * time.Millisecond}[arrives]))
		if _, err := conn.Read(make([]byte, 1)); (err == nil) != arrives {
			t.Fatalf("from %v to %v: want arrival %v, got error %v", conn.RemoteAddr(), conn.LocalAddr(), arrives, err)
		}
	}
}

func TestAServersGateOutlivesItsProcess(t *testing.T) {
	c := connect(t, "eth0", own[0], own[1], guarded[0], guarded[1])
	must(t, netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}))
	var covered, others []net.Conn
	for i, loopback := range []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()} {
		covered = slices.Concat(covered, session(t, c.there, here, own[i], port), session(t, c.there, here, guarded[i], 6432), session(t, here, here, loopback, port))
		others = slices.Concat(others, session(t, c.there, here, own[i], 22), session(t, here, here, loopback, 22))
	}
	others = append(others, session(t, here, c.there, own[0].Next(), port)...)
	for _, conn := range session(t, c.there, here, own[0], port) { // with a longer IP header
		raw, _ := conn.(*net.TCPConn).SyscallConn()
		raw.Control(func(fd uintptr) {
			must(t, unix.SetsockoptString(int(fd), unix.IPPROTO_IP, unix.IP_OPTIONS, "\x01\x01\x01\x01"))
		})
		covered = append(covered, conn)
	}

	s, reports, exit := daemon(t)
	s.Set(database(Forever))
	must(t, <-reports)
	s.Set(database(Forever, guarded...))
	must(t, <-reports)
	send(t, covered)
	expect(t, covered, true)

	deadline := Now() + 50*time.Millisecond
	s.Set(database(deadline, guarded...))
	exit()
	s, _, exit = daemon(t)
	eventually(t, "the deadline", func() bool { return Now() > deadline })
	send(t, slices.Concat(covered, others))
	expect(t, others, true)
	expect(t, covered, false)
	if slices.ContainsFunc(guarded, c.resolves) {
		t.Error("an address is resolved after the deadline")
	}

	s.Set(database(Forever, guarded...))
	expect(t, covered, true)
	s.Set(database(0, guarded...))
	send(t, covered)
	expect(t, covered, false)
	exit()

	s, _, exit = daemon(t)
	s.Set(nil)
	exit()
	expect(t, covered, true)
}

func TestAGateThatCannotBeReplacedStaysWhileItIsNeeded(t *testing.T) {
	connect(t, "eth0")
	former, _, exit := daemon(t)
	former.Set(database(0))
	exit()
	for _, needed := range []bool{true, false} {
		var problem error
		s := NewServers(func(_ Server, err error) { problem = err }, func(string) bool { return needed }, slog.Default())
		s.Set(database(Forever))
		inside(func() {
			only := [2]unix.CapUserData{{Effective: 1 << unix.CAP_NET_ADMIN, Permitted: 1 << unix.CAP_NET_ADMIN}}
			if problem = unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &only[0]); problem == nil {
				s.reconcile()
			}
		})
		if exists, _ := Exists(serverPrefix + "db"); exists != needed || problem == nil || !strings.Contains(problem.Error(), "CAP_BPF") {
			t.Errorf("needed: %v, exists: %v, problem: %v", needed, exists, problem)
		}
	}
}

func TestAServersGateReportsItsCoverage(t *testing.T) {
	c := connect(t, "eth0")
	obstacle := &netlink.Ingress{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: c.near.Attrs().Index, Parent: netlink.HANDLE_INGRESS}}
	must(t, netlink.QdiscAdd(obstacle))
	s, reports, _ := daemon(t)
	s.Set(database(0))
	if err := <-reports; err == nil || !strings.Contains(err.Error(), "eth0: it has the qdisc ingress") {
		t.Fatalf("got %v", err)
	}
	must(t, netlink.QdiscDel(obstacle))
	must(t, <-reports)
	must(t, netlink.FilterDel(filterOf(c.near, ingress, serverPrefix+"db")))
	eventually(t, "the filter is restored", func() bool { return present(c.near, ingress, serverPrefix+"db") })
}
