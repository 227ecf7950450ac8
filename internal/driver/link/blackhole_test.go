package link

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/nettest"
)

func TestHoleFinder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	between := func(at, from, to time.Duration) bool { return at >= from*time.Second && at < to*time.Second }
	for _, x := range []struct {
		name     string
		size     int
		lost     func(at time.Duration, padded bool) bool
		from, to time.Duration // it is first reported within these seconds; 0: never
	}{
		{"a black hole", 1500, func(at time.Duration, padded bool) bool { return padded && between(at, 10, 100) }, 14, 17},
		{"from the start", 1500, func(at time.Duration, padded bool) bool { return padded && between(at, 0, 100) }, 4, 8},
		{"with 30 % loss", 1500, func(at time.Duration, padded bool) bool {
			return between(at, 0, 100) && (padded || random.Float64() < 0.3)
		}, 8, 30},
		{"a large cluster", 0, func(_ time.Duration, padded bool) bool { return padded }, 0, 0},
		{"30 % loss", 1500, func(time.Duration, bool) bool { return random.Float64() < 0.3 }, 0, 0},
		{"80 % loss", 1500, func(time.Duration, bool) bool { return random.Float64() < 0.8 }, 0, 0},
		{"cuts", 1500, func(at time.Duration, _ bool) bool { return between(at%(23500*time.Millisecond), 0, 20) }, 0, 0},
	} {
		var f holeFinder
		var reported time.Duration
		p, m := heartbeat.Packet{Node: "beta"}, mtuProbe{size: x.size}
		var now time.Time
		for at := time.Duration(0); at < time.Hour; at += 100 * time.Millisecond {
			now = time.Unix(0, 0).Add(at)
			p.Sequence++
			if !x.lost(at, false) {
				f.note(1, &p, m, now)
			}
			if at%time.Second == 0 {
				if m.number++; !x.lost(at, true) {
					f.note(1, &p, mtuProbe{m.size, m.number, true}, now)
				}
			}
			if reported == 0 && slices.Equal(f.list(now), []BlackHole{{"beta", 1, x.size}}) {
				reported = at
			}
		}
		if reported < x.from*time.Second || reported > x.to*time.Second {
			t.Errorf("%s: reported after %s", x.name, reported)
		}
		if holes := f.list(now); len(holes) > 0 {
			t.Errorf("%s: still reported at the end: %v", x.name, holes)
		}
	}
}

// A veth pair drops what exceeds the receiver's MTU, and does not tell the sender.
func TestBlackHoleIsFound(t *testing.T) {
	if !nettest.Isolated(t) {
		return
	}
	host := nettest.NewHost(t)
	host.Connect("eth0")
	nettest.Run(t, "ip address add 10.1.0.1/24 dev eth0", "ip address add fd00::1/64 dev eth0 nodad")
	host.Run("ip address add 10.1.0.2/24 dev eth0", "ip address add fd00::2/64 dev eth0 nodad", "ip link set eth0 mtu 1400")
	ring := keys.NewRing()
	alpha, _ := openLinks(t, "alpha", ring, &Vitals{}, "10.1.0.1:694", "[fd00::1]:694")
	var beta *Links
	var heard chan received
	host.Do(func() { beta, heard = openLinks(t, "beta", ring, &Vitals{}, "10.1.0.2:694", "[fd00::2]:694") })
	alpha.SetPeers(map[string][]netip.AddrPort{"beta": beta.options.Local})
	alpha.Send(&event.Heartbeat{Packet: heartbeat.Packet{Node: "alpha", Interval: 20 * time.Millisecond}, Peers: []string{"beta"}})

	seen := map[[2]uint64]bool{}
	await := func(want string) {
		t.Helper()
		for start := time.Now(); fmt.Sprint(beta.BlackHoles()) != want; {
			r := receive(t, heard)
			key := [2]uint64{uint64(r.link), r.p.Sequence}
			if seen[key] {
				t.Fatalf("heartbeat %d was delivered twice on link %d", r.p.Sequence, r.link)
			}
			seen[key] = true
			if time.Since(start) > time.Minute {
				t.Fatalf("black holes %v, want %s", beta.BlackHoles(), want)
			}
		}
	}
	await("[{alpha 0 1500} {alpha 1 1500}]")
	// The sender follows the MTU of each route.
	nettest.Run(t, "ip route add 10.1.0.2 dev eth0 mtu 1400")
	await("[{alpha 1 1500}]")
	host.Run("ip link set eth0 mtu 1500")
	await("[]")
}

func TestProbeHasTheGivenSize(t *testing.T) {
	ring, p := keys.NewRing(), example()
	want := mtuProbe{size: 1500, number: 300, padded: true}
	datagram, err := newTestSealer(t, ring, p.Node, p.Counter, salt{1}).seal(0, &p, want, 1472)
	if err != nil || len(datagram) != 1472 {
		t.Fatalf("%d bytes, %v", len(datagram), err)
	}
	o := opener{ring: ring, sessions: map[string]*session{}}
	if got, m, err := o.open(0, datagram); err != nil || !got.Equal(&p) || m != want {
		t.Errorf("read %+v, %+v, %v", got, m, err)
	}
}
