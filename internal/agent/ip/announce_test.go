package ip

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/gate"
)

// neighbourKnows waits until the neighbour's kernel has the present hardware address of
// eth0 for an address; before, it gets a wrong one.
func (w *world) neighbourKnows(address string) {
	w.t.Helper()
	ip := netip.MustParsePrefix(address).Addr().String()
	far, err := w.far.LinkByName("eth0")
	must(w.t, err)
	w.until("the neighbour to learn of "+ip, func() bool {
		list, err := w.far.NeighList(far.Attrs().Index, netlink.FAMILY_ALL)
		must(w.t, err)
		for _, n := range list {
			if n.IP.String() == ip {
				return n.HardwareAddr.String() == w.link("eth0").Attrs().HardwareAddr.String()
			}
		}
		return false
	})
}

func (w *world) neighbourErrs(address string) {
	w.t.Helper()
	far, err := w.far.LinkByName("eth0")
	must(w.t, err)
	must(w.t, w.far.NeighSet(&netlink.Neigh{
		LinkIndex: far.Attrs().Index, IP: netip.MustParsePrefix(address).Addr().AsSlice(),
		State: netlink.NUD_STALE, HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, 9},
	}))
}

// TestNewHardwareAddress: the neighbours hear of it, at once and from then on.
func TestNewHardwareAddress(t *testing.T) {
	for _, address := range []string{"10.9.0.100/24", "fd09::100/64"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			w.neighbourErrs(address)
			w.expect("start", address, cluster.CodeOK, param("announce_interval", "1s"))
			w.neighbourKnows(address)
			<-w.announced
			must(t, netlink.LinkSetHardwareAddr(w.link("eth0"), net.HardwareAddr{2, 0, 0, 0, 0, 7}))
			w.neighbourKnows(address)
			select {
			case <-w.announced:
			case <-time.After(20 * time.Second):
				t.Error("the change is left to the next repeat")
			}
			w.neighbourErrs(address)
			w.neighbourKnows(address)
		})
	}
}

func TestAnnounceAgain(t *testing.T) {
	for _, address := range []string{"10.9.0.100/24", "fd09::100/64"} {
		t.Run(address, func(t *testing.T) {
			w := newWorld(t)
			w.neighbourErrs(address)
			w.expect("start", address, cluster.CodeOK, param("announce_interval", "0"))
			w.neighbourKnows(address)
			w.agent.mu.Lock()
			for _, h := range w.agent.held {
				w.agent.goOn(h, 1, 0) // ends the first burst
			}
			w.agent.mu.Unlock()
			w.neighbourErrs(address)
			w.agent.AnnounceAgain()
			w.neighbourKnows(address)
		})
	}
}

// TestRouterFlag: an advertisement tells whether the host is a router.
func TestRouterFlag(t *testing.T) {
	w := newWorld(t)
	conn := w.sniff(unix.ETH_P_IPV6)
	w.expect("start", "fd09::100/64", cluster.CodeOK, param("announce_interval", "1s"))
	must(t, conn.SetReadDeadline(time.Now().Add(20*time.Second)))
	until := func(router bool) {
		t.Helper()
		for buffer := make([]byte, 1514); ; {
			n, _, err := conn.ReadFrom(buffer)
			must(t, err)
			const icmp = ethernetSize + ipv6Size
			if advertiser(buffer[:n], nil, netip.MustParseAddr("fd09::100")) != nil && (buffer[icmp+4]&0x80 != 0) == router {
				return
			}
		}
	}
	until(false)
	setting := "/proc/sys/net/ipv6/conf/eth0/forwarding"
	must(t, os.WriteFile(setting, []byte("1"), 0))
	until(true)
	must(t, os.WriteFile(setting, []byte("0"), 0))
	until(false)
}

// A frame that the gate drops neither counts as the first announcement nor uses up the limit.
func TestDroppedAnnouncement(t *testing.T) {
	w := newWorld(t)
	c := config{addr: netip.MustParseAddr("10.9.0.100"), vrrp: true, rate: 1}
	p := placeOn(w.link("eth0"), netip.PrefixFrom(c.addr, 24))
	g, err := gate.Load("vip", []netip.Addr{c.addr}, gate.Everything)
	must(t, err)
	defer g.Release()
	g.Attach(func(error) {}) // without a filter the first announcement succeeds
	if wait := w.agent.send("vip", p, &c, 0); wait != droppedPause {
		t.Errorf("behind a closed gate it waits %v", wait)
	}
	g.OpenUntil(gate.Forever)
	if wait := w.agent.send("vip", p, &c, 0); wait != 0 {
		t.Errorf("behind an open gate it waits %v", wait)
	}
}

// After a stall, an announcement can be due although its address has been released.
func TestNoAnnouncementAfterRelease(t *testing.T) {
	w := newWorld(t)
	c := config{addr: netip.MustParseAddr("10.9.0.100")}
	h := &holding{config: c, place: *placeOn(w.link("eth0"), netip.PrefixFrom(c.addr, 24)), stop: make(chan struct{})}
	close(h.stop)
	for range 100 { // select chooses at random between the timer and the stop
		w.agent.repeat(h, 1, 0, h.stop)
	}
	if frames := len(w.agent.limit.sent); frames > 0 {
		t.Errorf("%d frames were sent", frames)
	}
}

func TestLimiter(t *testing.T) {
	var l limiter
	start := time.Unix(1, 0)
	for _, step := range []struct {
		at    time.Duration
		most  int
		waits time.Duration
	}{
		{0, 2, 0},
		{100, 2, 0},
		{300, 2, 700}, // repeats have their part
		{300, 3, 0},   // there is room for others
		{400, 3, 600},
		{400, 0, 0}, // without a limit
		{1000, 3, 100},
		{1100, 3, 0},
	} {
		if wait := l.take(start.Add(step.at*time.Millisecond), step.most); wait != step.waits*time.Millisecond {
			t.Errorf("at %d ms with at most %d: waits %v", step.at, step.most, wait)
		}
	}
	for rate, want := range map[int][2]int{0: {0, 0}, 2: {1, 1}, 10: {4, 5}, 100: {40, 50}} {
		if got := [2]int{forRepeats(rate), forQuestions(rate)}; got != want {
			t.Errorf("of %d frames repeats and questions may have %v", rate, got)
		}
	}
}

// TestManyAddresses: together they keep to the limit, and each gets its turn.
func TestManyAddresses(t *testing.T) {
	const addresses, rate = 15, 10
	w := newWorld(t)
	conn := w.sniff(unix.ETH_P_ARP)
	begun := time.Now()
	for i := range addresses {
		w.runAs(fmt.Sprint("vip", i), "start", param("address", fmt.Sprintf("10.9.0.%d/24", 100+i)))
	}
	must(t, conn.SetReadDeadline(time.Now().Add(30*time.Second)))
	frames, announced := 0, map[netip.Addr]int{}
	for buffer := make([]byte, 1514); len(announced) < addresses; {
		n, _, err := conn.ReadFrom(buffer)
		must(t, err)
		if owner := arpOwner(buffer[:n], nil, netip.AddrFrom4([4]byte(buffer[28:32]))); owner == nil {
			continue
		}
		frames++ // whatever the machine does meanwhile, a late frame only makes this easier to hold
		if most := rate * (int(time.Since(begun)/time.Second) + 1); frames > most {
			t.Fatalf("%d ARP frames within %v", frames, time.Since(begun))
		}
		if ip := netip.AddrFrom4([4]byte(buffer[28:32])); ip.IsValid() && !ip.IsUnspecified() {
			announced[ip]++
		}
	}
}

// TestLongHardwareAddress: InfiniBand's has 20 bytes. Here a tap pretends to be a link
// with 8.
func TestLongHardwareAddress(t *testing.T) {
	w := newWorld(t)
	tap, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
	must(t, err)
	defer unix.Close(tap)
	request, err := unix.NewIfreq("ib0")
	must(t, err)
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	must(t, unix.IoctlIfreq(tap, unix.TUNSETIFF, request))
	must(t, unix.IoctlSetInt(tap, unix.TUNSETLINK, unix.ARPHRD_IEEE802154))
	ib0 := w.link("ib0")
	mac := ib0.Attrs().HardwareAddr
	if len(mac) != 8 {
		t.Fatalf("the kernel gave it %v", mac)
	}
	must(t, netlink.LinkSetUp(ib0))
	must(t, unix.SetNonblock(tap, true))
	for address, want := range map[string][]byte{
		"192.0.2.10/24": slices.Concat([]byte{804 >> 8, 804 & 0xff, 8, 0, 8, 4, 0, 1}, mac, []byte{192, 0, 2, 10}),
		"fd77::10/64":   slices.Concat([]byte{0xfd, 0x77, 15: 0x10}, []byte{2, 2}, mac, make([]byte, 6)),
	} {
		w.expect("start", address, cluster.CodeOK, param("link", "ib0"))
		frame := make([]byte, 1514)
		w.until("the announcement of "+address, func() bool {
			n, err := unix.Read(tap, frame)
			return err == nil && bytes.Contains(frame[:n], want)
		})
		w.expect("stop", address, cluster.CodeOK)
	}
}
