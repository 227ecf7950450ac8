package gate

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// TestMain runs the tests in a network namespace of their own.
func TestMain(m *testing.M) {
	if os.Getenv("HA_TEST_NAMESPACE") != "" || os.Getuid() != 0 {
		os.Exit(m.Run())
	}
	runtime.LockOSThread()
	self := exec.Command("/proc/self/exe", os.Args[1:]...)
	self.Env, self.Stdout, self.Stderr = append(os.Environ(), "HA_TEST_NAMESPACE=1"), os.Stdout, os.Stderr
	self.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if self.Run() != nil {
		os.Exit(1)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(10 * time.Second); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("still not: " + what)
		}
	}
}

var (
	guarded = []netip.Addr{netip.MustParseAddr("10.9.0.200"), netip.MustParseAddr("fd09::200")}
	own     = []netip.Addr{netip.MustParseAddr("10.9.0.1"), netip.MustParseAddr("fd09::1")}
)

// client is a neighbour in another namespace, at the far end of an interface.
type client struct {
	t         *testing.T
	namespace netns.NsHandle
	handle    *netlink.Handle
	near, far netlink.Link
}

// inside runs a function on a thread that ends with it.
func inside(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		f()
	}()
	<-done
}

func connect(t *testing.T, name string, addresses ...netip.Addr) *client {
	if os.Getenv("HA_TEST_NAMESPACE") == "" {
		t.Skip("BPF needs root")
	}
	c := &client{t: t}
	var err error
	inside(func() { c.namespace, err = netns.New() })
	must(t, err)
	c.handle, err = netlink.NewHandleAt(c.namespace)
	must(t, err)
	must(t, netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name}, PeerName: "far", PeerNamespace: netlink.NsFd(c.namespace)}))
	c.near, _ = netlink.LinkByName(name)
	c.far, _ = c.handle.LinkByName("far")
	t.Cleanup(func() { netlink.LinkDel(c.near); c.handle.Close(); c.namespace.Close() })
	network := func(addr netip.Addr) *netlink.Addr {
		return &netlink.Addr{IPNet: &net.IPNet{IP: addr.AsSlice(), Mask: net.CIDRMask(addr.BitLen()*3/4, addr.BitLen())}, Flags: unix.IFA_F_NODAD}
	}
	for _, addr := range addresses {
		must(t, netlink.AddrAdd(c.near, network(addr)))
	}
	for _, addr := range own {
		must(t, c.handle.AddrAdd(c.far, network(addr.Next())))
	}
	must(t, netlink.LinkSetUp(c.near))
	must(t, c.handle.LinkSetUp(c.far))
	return c
}

// reaches reports whether the host refuses a connection, which is an answer.
func (c *client) reaches(addr netip.Addr) (answered bool) {
	inside(func() {
		if netns.Set(c.namespace) == nil {
			_, err := net.DialTimeout("tcp", netip.AddrPortFrom(addr, 9).String(), 50*time.Millisecond)
			answered = strings.Contains(fmt.Sprint(err), "refused")
		}
	})
	return answered
}

// resolves reports whether the host answers ARP or NDP.
func (c *client) resolves(addr netip.Addr) bool {
	entry := &netlink.Neigh{LinkIndex: c.far.Attrs().Index, IP: addr.AsSlice()}
	c.handle.NeighDel(entry)
	c.reaches(addr)
	known, err := c.handle.NeighList(entry.LinkIndex, netlink.FAMILY_ALL)
	must(c.t, err)
	for _, n := range known {
		if n.IP.Equal(entry.IP) && n.HardwareAddr != nil {
			return true
		}
	}
	return false
}

func attached(t *testing.T, name string, scope Scope, addresses ...netip.Addr) (*Gate, chan error) {
	g, err := Load(name, addresses, scope)
	must(t, err)
	reports := make(chan error, 10)
	g.Attach(func(err error) { reports <- err })
	return g, reports
}

func TestDeadline(t *testing.T) {
	for _, scope := range []Scope{Everything, NeighborDiscovery} {
		t.Run(fmt.Sprint(scope), func(t *testing.T) {
			c := connect(t, "eth0", own[0], own[1], guarded[0], guarded[1])
			g, _ := attached(t, "site", scope, guarded[1].Next(), guarded[0].Next(), guarded[0], guarded[1])
			other, _ := attached(t, "other", scope, guarded[0].Prev()) // its verdict must not end the search
			defer other.Release()
			g.OpenUntil(Forever)
			for _, addr := range guarded {
				eventually(t, "an open gate answers", func() bool { return c.resolves(addr) && c.reaches(addr) })
			}
			deadline := Now() + 50*time.Millisecond
			g.OpenUntil(deadline)
			g.Release()
			eventually(t, "the deadline", func() bool { return Now() > deadline })
			for i, addr := range guarded {
				if scope == NeighborDiscovery {
					eventually(t, "other packets pass", func() bool { return c.reaches(addr) })
				} else if c.reaches(addr) {
					t.Errorf("%v answers after the deadline", addr)
				}
				eventually(t, "the host's own address answers", func() bool { return c.resolves(own[i]) && c.reaches(own[i]) })
				if c.resolves(addr) {
					t.Errorf("%v is resolved after the deadline", addr)
				}
			}
			must(t, Remove("site"))
			for _, addr := range guarded {
				eventually(t, "the address answers without a gate", func() bool { return c.resolves(addr) })
			}
			if site, _ := Exists("site"); site || !present(c.near, egress, "other") {
				t.Error("the wrong filter was removed")
			}
		})
	}
}

func TestNewInterfacesAndDeletedFilters(t *testing.T) {
	first := connect(t, "eth0", guarded[0])
	g, reports := attached(t, "site", Everything, guarded[0])
	second := connect(t, "eth1") // Linux answers there too, without any address
	eventually(t, "the new interface is covered", func() bool { return present(second.near, egress, "site") })
	if second.resolves(guarded[0]) {
		t.Error("the address is resolved through the new interface")
	}
	must(t, netlink.QdiscDel(qdiscOf(first.near)))
	eventually(t, "the deletion is reported", func() bool { return len(reports) > 0 })
	if err := <-reports; !strings.Contains(err.Error(), "eth0") || first.resolves(guarded[0]) {
		t.Errorf("the filter was not restored: %v", err)
	}
	g.Release()
	must(t, Remove("site"))
	if qdiscs, _ := netlink.QdiscList(first.near); !strings.Contains(fmt.Sprint(qdiscs), "ffff") || present(first.near, egress, "site") {
		t.Errorf("the filter must be deleted, and its qdisc must stay: %v", qdiscs)
	}
}

func TestCheckNamesAnObstacle(t *testing.T) {
	c := connect(t, "eth0")
	must(t, Check())
	must(t, netlink.QdiscAdd(&netlink.Ingress{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: c.near.Attrs().Index, Parent: netlink.HANDLE_INGRESS}}))
	if err := Check(); err == nil || !strings.Contains(err.Error(), "eth0: it has the qdisc ingress") {
		t.Errorf("got %v", err)
	}
}
