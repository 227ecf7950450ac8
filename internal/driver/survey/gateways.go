package survey

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"

	"linuxha/internal/driver/gateway"
	"linuxha/internal/driver/neighbor"
)

// A new holder waits for the first answer of a gateway that only a holder has. The wait doubles with
// each tenure that ends without an answer, so that an outage of the gateway itself causes few moves.
const (
	firstPatience = 10 * time.Second
	maxDoublings  = 5
)

// Target is an interface of a virtual IP, whose gateway is watched.
type Target struct {
	Address
	Gateway     netip.Addr // invalid: the default gateway of its interface
	VRRP        bool
	BringsRoute bool // the virtual IP gives its holder a default route, so the host needs none of its own
	WasLost     bool // this node has reported that it alone has lost the gateway
	WasUnrouted bool // and that the cause is a vanished route
}

// Gateways follows the gateways of the virtual IPs. One goroutine calls Locate and Probe, and any
// the other methods.
type Gateways struct {
	Log *slog.Logger

	mu      sync.Mutex
	targets map[string]Target
	of      map[string]gateway.Gateway // by target
	records map[gateway.Gateway]gateway.Record
	givenUp map[gateway.Gateway]int // the tenures that have ended without an answer, since the last one
	routes  map[string]route        // by target
	hops    map[netip.Addr]string   // as Rerouted last saw them
	flags   map[string]uint32       // likewise, of the interfaces without a route
	lacking []string                // see NeverRouted
	failing bool                    // the last attempt to probe has ended in an error
}

// Locate finds the gateways of these targets, by name. virtual has all virtual IPs with their networks.
// An interface without a carrier has no gateway: the address's own monitor deals with that. But a
// gateway that only this node has lost stays so until it answers, even if its route expires.
//
// A gateway that only a holder has is forgotten with the address, so that no backup is judged by it.
func (g *Gateways) Locate(targets map[string]Target, virtual []netip.Prefix) error {
	of, routes := map[string]gateway.Gateway{}, map[string]route{}
	var lacking []string
	if len(targets) > 0 {
		defaults, err := gateway.List()
		if err != nil {
			return err
		}
		interfaces, err := netlink.LinkList()
		if err != nil {
			return fmt.Errorf("list network interfaces: %w", err)
		}
		networks, err := readNetworks(virtual)
		if err != nil {
			return err
		}
		defaults = networks.judgeAll(defaults)
		for id, t := range targets {
			device := named(t.Interface, interfaces)
			u := uplinkOf(t.IP, device, defaults)
			was := g.routes[id]
			if g.routes == nil && t.WasUnrouted { // by an earlier daemon
				was = route{device: t.Interface, state: vanished}
			}
			if r := was.next(t, u, time.Now()); r.state != neverRouted {
				routes[id] = r
			} else if u.carrier && lacksRoute(t, interfaces) {
				lacking = append(lacking, id)
			}
			if device != nil && t.Gateway.IsValid() {
				u.gateway = networks.judge(gateway.Gateway{Address: t.Gateway, Interface: device.Index})
			}
			if u.carrier && u.hasGateway() {
				of[id] = u.gateway
			}
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	records := map[gateway.Gateway]gateway.Record{}
	for id, t := range targets {
		x, found := of[id]
		if !found && g.staysLost(id, t) {
			x, found, of[id] = g.of[id], true, g.of[id]
		}
		if r, known := g.records[x]; found && !known && t.WasLost && !t.WasUnrouted && g.of == nil {
			records[x] = gateway.Lost(time.Now())
		} else if found && !known && x.HolderOnly {
			records[x] = gateway.Expected(firstPatience << min(g.givenUp[x], maxDoublings))
		} else if found && !records[x].Lost() {
			records[x] = r
		}
	}
	g.countGivenUp(records)
	g.targets, g.of, g.records, g.routes, g.lacking = targets, of, records, routes, lacking
	return nil
}

// countGivenUp counts the lost gateways that have gone with their address, and so have no next record.
func (g *Gateways) countGivenUp(next map[gateway.Gateway]gateway.Record) {
	if g.givenUp == nil {
		g.givenUp = map[gateway.Gateway]int{}
	}
	for x, r := range g.records {
		if _, stays := next[x]; stays || !x.HolderOnly {
			continue
		}
		if r.Known() {
			delete(g.givenUp, x)
		}
		if r.Lost() {
			g.givenUp[x]++
		}
	}
}

// staysLost reports whether a target keeps the gateway that it has lost, although its route is gone.
func (g *Gateways) staysLost(id string, t Target) bool {
	old, former := g.targets[id], g.of[id]
	unchanged := t.Address == old.Address && t.Gateway == old.Gateway
	return t.WasLost && unchanged && !former.HolderOnly && g.records[former].Lost()
}

// Probe asks each gateway once, and tells whether one that used to answer did not.
func (g *Gateways) Probe(ctx context.Context) (missed bool) {
	g.mu.Lock()
	records := maps.Clone(g.records)
	g.mu.Unlock()
	var probes sync.WaitGroup
	for x, before := range records {
		probes.Go(func() {
			presence, err := probe(ctx, x, x.HolderOnly || before.Known())
			g.mu.Lock()
			defer g.mu.Unlock()
			if err != nil && !g.failing {
				g.Log.Warn("cannot probe the gateway of a virtual IP", "error", err)
			}
			g.failing = err != nil
			// Without ARP, as on PPP, a gateway that ignores pings cannot be told from a dead one.
			provesNothing := presence == neighbor.Unknown && x.HolderOnly && !before.Known()
			if g.failing || provesNothing {
				return
			}
			r, answered := before, presence == neighbor.Present
			r.Add(time.Now(), answered)
			g.records[x], missed = r, missed || !answered && before.Known()
		})
	}
	probes.Wait()
	return missed
}

// probe pings a gateway. If silence would count against it, a late reply is followed by a question by
// ARP or neighbor discovery, because routers drop pings when they are busy, or always. The result is
// Unknown if only the ping was tried, and got no reply.
func probe(ctx context.Context, x gateway.Gateway, silenceCounts bool) (neighbor.Presence, error) {
	const limit = gateway.Interval * 9 / 10
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked := make(chan neighbor.Presence, 1)
	if silenceCounts {
		late := time.AfterFunc(limit/2, func() {
			presence, _ := neighbor.Find(ctx, x.Interface, []netip.Addr{x.Address}, limit/2)
			asked <- presence
		})
		defer late.Stop()
	} else {
		asked <- neighbor.Unknown
	}
	ping, cancelPing := context.WithTimeout(ctx, limit)
	defer cancelPing()
	switch answered, err := x.Ping(ping); {
	case err != nil:
		return neighbor.Unknown, err
	case answered:
		return neighbor.Present, nil
	}
	return <-asked, nil
}

// Lost returns the gateways that are lost, by target.
func (g *Gateways) Lost() map[string]gateway.Gateway {
	g.mu.Lock()
	defer g.mu.Unlock()
	lost := map[string]gateway.Gateway{}
	for id, x := range g.of {
		if g.records[x].Lost() {
			lost[id] = x
		}
	}
	return lost
}

// NeverAnswered returns the gateways that have answered none of several probes.
func (g *Gateways) NeverAnswered() (silent []gateway.Gateway) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for x, r := range g.records {
		if r.Silent() && !r.Known() {
			silent = append(silent, x)
		}
	}
	return silent
}

// Steady returns those of the targets whose gateways answer reliably, and could also answer a backup.
func (g *Gateways) Steady(ids []string) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return g.of[id].HolderOnly || !g.records[g.of[id]].Steady(time.Now())
	})
}

// Any tells whether there is a gateway or a route to watch.
func (g *Gateways) Any() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.of)+len(g.routes) > 0
}
