package link

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
)

func TestDoze(t *testing.T) {
	ring := keys.NewRing()
	alpha, _ := openLinks(t, "alpha", ring, &Vitals{}, "127.0.0.1:17711")
	beta, heard := openLinks(t, "beta", ring, &Vitals{}, "127.0.0.2:17711")
	sealer, p := newTestSealer(t, ring, "alpha", 7, salt{1}), example()
	send := func(count int) {
		for range count {
			p.Sequence++
			datagram, err := sealer.seal(0, &p)
			if err != nil {
				t.Fatal(err)
			}
			alpha.sockets[0].send(datagram, netip.MustParseAddrPort("127.0.0.2:17711"))
		}
	}
	// The reader may take the first ones still, and the kernel needs a moment until it notes times.
	until := func(what string, done func() bool) {
		for end := time.Now().Add(20 * time.Second); !done(); {
			if time.Now().After(end) {
				t.Fatal("never seen: " + what)
			}
		}
	}

	beta.Doze(true)
	until("a heartbeat that has waited, with its age", func() (seen bool) {
		const wait = 20 * time.Millisecond
		before := time.Now()
		send(1)
		time.Sleep(wait)
		beta.Collect(func(h event.HeartbeatReceived) { seen = h.Age >= wait && h.Age <= time.Since(before) })
		return seen
	})
	until("a crowd that ends the dozing", func() bool {
		send(crowd + 1)
		beta.Collect(func(event.HeartbeatReceived) {})
		beta.Doze(true)
		return !beta.doze.on
	})
	until("the last of the crowd", func() bool { return receive(t, heard).p.Sequence == p.Sequence })
}

// The runtime's poller would wake the daemon for each datagram, though the links doze.
func TestOnlyOurPollerWatches(t *testing.T) {
	l, _ := openLinks(t, "alpha", keys.NewRing(), &Vitals{}, "127.0.0.1:17712")
	watches, pollers := regexp.MustCompile(fmt.Sprintf(`tfd:\s+%d\s`, l.sockets[0].fd)), 0
	paths, _ := filepath.Glob("/proc/self/fdinfo/*")
	for _, path := range paths {
		if info, _ := os.ReadFile(path); watches.Match(info) {
			pollers++
		}
	}
	if pollers != 1 {
		t.Errorf("%d pollers watch the socket, want 1", pollers)
	}
}
