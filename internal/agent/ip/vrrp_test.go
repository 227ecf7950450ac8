package ip

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/gate"
	"linuxha/internal/policy/traffic"
	"linuxha/internal/policy/vrrp"
)

var vrrpParams = []cluster.NVPair{{Name: "takeover", Value: "vrrp"}, {Name: "vrrp_group", Value: "all"}, {Name: "vrrp_notify", Value: "true"}}

// speakingWorld has an agent that can run speakers. Its node has no other member.
func speakingWorld(t *testing.T, lost bool) (w *world, holds *atomic.Bool) {
	w, holds = newWorld(t), new(atomic.Bool)
	w.agent.Close()
	o := w.agent.o
	daemon := plugintest.New("alpha")
	daemon.Notified = func(n event.Notice) { holds.Store(n.(event.AddressHeld).Holds) }
	o.Lost, o.Host = lost, plugin.Host{
		Node: "alpha", Log: slog.New(slog.DiscardHandler),
		Daemon:      daemon,
		Compare:     func(string, string) traffic.Judgement { return traffic.Judgement{} },
		Restarting:  func() bool { return false },
		Health:      func(string) plugin.Health { return plugin.Healthy },
		GatewayLost: func(string) (bool, bool) { return false, false },
	}
	w.begin(o)
	return w, holds
}

// advertise has the neighbour send payloads every few milliseconds, until stop is called.
func (w *world) advertise(payloads ...[]byte) (stop func()) {
	opened := make(chan error)
	var conn *net.IPConn
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		err := netns.Set(w.neighbour)
		if err == nil {
			conn, err = net.DialIP("ip4:112", nil, &net.IPAddr{IP: net.IPv4(10, 9, 0, 1)})
		}
		opened <- err
	}()
	must(w.t, <-opened)
	raw, err := conn.SyscallConn()
	must(w.t, err)
	must(w.t, raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_TTL, vrrp.TTL) }))
	must(w.t, err)
	ctx, stop := context.WithCancel(context.Background())
	w.t.Cleanup(stop)
	go func() {
		defer conn.Close()
		for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			for _, payload := range payloads {
				conn.Write(payload) // fails while no speaker listens
			}
		}
	}()
	return stop
}

func advert(priority uint8) []byte {
	a := vrrp.Advert{Version: 3, ID: 100, Priority: priority, Interval: time.Second / 2, Addresses: []netip.Addr{netip.MustParseAddr("10.9.0.100")}}
	return a.Marshal(netip.MustParseAddr("10.9.0.2"), netip.MustParseAddr("10.9.0.1"))
}

// It also gives the race detector a speaker's goroutines to look at.
func TestLifeOfASpeaker(t *testing.T) {
	const address = "10.9.0.100/24"
	w, holds := speakingWorld(t, false)
	held := func() bool { return holds.Load() && w.has(address) }
	var truncated [][]byte
	for n := range advert(254) {
		truncated = append(truncated, advert(254)[:n])
	}
	w.advertise(truncated...)
	w.expect("start", address, cluster.CodeOK, vrrpParams...)
	w.until("the address", func() bool { w.expect("reload", address, cluster.CodeOK, vrrpParams...); return held() })

	t.Log("it yields to a higher priority")
	stop := w.advertise(advert(254))
	w.until("the removal", func() bool { return !holds.Load() && !w.has(address) })
	stop()
	w.until("the address", held)

	t.Log("without a peer the address stays through a restart of the daemon")
	w.agent.Close()
	holds.Store(false)
	o := w.agent.o
	o.Host.Active = []event.Operation{{Name: "vip", Params: slices.Concat([]cluster.NVPair{{Name: "address", Value: address}}, vrrpParams)}}
	if w.begin(o); !w.has(address) {
		t.Error("the address is gone")
	}
	w.until("the address", held)

	t.Log("a stop leaves nothing, even with other parameters")
	w.expect("stop", "10.9.0.101/24", cluster.CodeOK)
	if gated, err := gate.Exists("vip"); gated || err != nil || holds.Load() || w.has(address) {
		t.Errorf("gate %v (%v), holds %v, address %v", gated, err, holds.Load(), w.has(address))
	}
}

func TestAnIsolatedSpeakerKeepsTheAddressAndDoesNotClaim(t *testing.T) {
	const address = "10.9.0.100/24"
	w, holds := speakingWorld(t, false)
	w.agent.Close()
	var lost atomic.Bool
	o := w.agent.o
	o.Host.GatewayLost = func(string) (bool, bool) { return lost.Load(), false }
	w.begin(o)
	calls := filepath.Join(t.TempDir(), "calls")
	pids := func() []string {
		text, _ := os.ReadFile(calls) // it does not exist before the first call
		return strings.Fields(string(text))
	}
	claim := cluster.NVPair{Name: "claim", Value: "sh -c 'echo $$ >>" + calls + "; exec sleep 600'"}
	w.expect("start", address, cluster.CodeOK, append([]cluster.NVPair{claim}, vrrpParams...)...)
	w.until("a claim", func() bool { return len(pids()) == 1 })

	lost.Store(true)
	w.until("its end", func() bool { _, err := os.Stat("/proc/" + pids()[0]); return err != nil })
	for range 100 {
		if time.Sleep(10 * time.Millisecond); !w.has(address) || len(pids()) != 1 {
			t.Fatalf("holds %v, address %v, claims %v", holds.Load(), w.has(address), pids())
		}
	}
	lost.Store(false)
	w.until("the next claim", func() bool { return len(pids()) == 2 })
	w.expect("stop", address, cluster.CodeOK)
}

// A speaker learns that its service was removed before it gets the parameters without serves.
func TestASpeakerOutlastsTheRemovalOfItsService(t *testing.T) {
	const address = "10.9.0.100/24"
	w, _ := speakingWorld(t, false)
	w.agent.Close()
	o := w.agent.o
	var asked atomic.Int32
	o.Host.Health = func(id string) plugin.Health {
		if id == "web" {
			asked.Add(1)
			return plugin.Absent
		}
		return plugin.Healthy
	}
	w.begin(o)
	daemon := o.Host.Daemon.(*plugintest.Node)
	vip, web := cluster.Resource{ID: "vip", Kind: cluster.Primitive}, cluster.Resource{ID: "web", Kind: cluster.Primitive}
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{vip, web}})
	w.expect("start", address, cluster.CodeOK, append([]cluster.NVPair{{Name: "serves", Value: "web"}}, vrrpParams...)...)
	if w.until("more turns than an election takes", func() bool { return asked.Load() > 10 }); w.has(address) {
		t.Error("it holds the address without its service")
	}
	daemon.Configure(cluster.Config{Resources: []cluster.Resource{vip}})
	w.until("the address", func() bool { return w.has(address) })
	w.expect("stop", address, cluster.CodeOK)
}

func TestASpeakerLeavesTheHostsOwnAddress(t *testing.T) {
	const own = "10.9.0.1/24"
	w, _ := speakingWorld(t, true)
	w.expect("start", own, cluster.CodeError, vrrpParams...)
	if w.expect("stop", own, cluster.CodeOK, vrrpParams...); !w.has(own) {
		t.Error("it was removed")
	}
}

func TestASpeakerRefusesABroadcastAddress(t *testing.T) {
	w, _ := speakingWorld(t, true)
	op := withAddress("10.9.0.255/24")
	op.Params = append(op.Params, vrrpParams...)
	if problems := w.agent.Prepare(t.Context(), op); len(problems) == 0 || problems[0].Remark || !strings.Contains(problems[0].Text, "broadcast") {
		t.Errorf("problems: %+v", problems)
	}
}
