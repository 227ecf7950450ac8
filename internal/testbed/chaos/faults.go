package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// chaos is a run's state.
type chaos struct {
	lab    *lab.Lab
	rand   *rand.Rand
	tell   func(string)
	report *Report

	disturbances []lab.Disturbance // that suit the lab
	due          []int             // of those, the ones that rideOut has yet to run

	front        *lab.Holders // of the VRRP address; nil without one
	frontAddress netip.Addr
	balanced     bool // every host must serve at that address
	lossy        bool // a fault of this round may have dropped VRRP advertisements

	config    string
	extra     bool   // the configuration has another resource
	migrating string // where the guest was when it was asked to migrate, until the next fault
}

// fault is one thing that can go wrong.
type fault struct {
	name   string
	weight int
	strike func(c *chaos, ctx context.Context, host string) error
}

var faults = []fault{
	{"crash", 20, func(c *chaos, _ context.Context, host string) error { return c.lab.Crash(host) }},
	{"cut all links", 12, func(c *chaos, _ context.Context, host string) error { return c.lab.Isolate(host) }},
	{"cut incoming", 8, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Cut(lab.Cut{Host: host, Direction: lab.In})
	}},
	{"cut outgoing", 8, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Cut(lab.Cut{Host: host, Direction: lab.Out})
	}},
	{"cut one link", 8, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Cut(lab.Cut{Host: host, Link: 2, Direction: lab.Both})
	}},
	{"unplug one link", 5, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Cut(lab.Cut{Host: host, Link: 1 + c.rand.IntN(2), Direction: lab.Both, Unplug: true})
	}},
	{"cut two apart", 6, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Cut(lab.Cut{Host: host, Peer: c.other(host), Direction: lab.Both})
	}},
	{"pause", 10, func(c *chaos, ctx context.Context, host string) error {
		if err := c.lab.Pause(host); err != nil {
			return err
		}
		defer c.lab.Resume(host)
		return lab.Sleep(ctx, time.Duration(100+c.rand.IntN(3000))*time.Millisecond)
	}},
	{"loss", 8, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Loss(host, 0, lab.Both, float64(5+c.rand.IntN(40)))
	}},
	{"mtu hole", 2, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Inject(host, lab.Fault{Kind: lab.MTUHole})
	}},
	{"block tcp", 2, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Inject(host, lab.Fault{Kind: lab.BlockedTCP, Direction: []lab.Direction{lab.In, lab.Out, lab.Both}[c.rand.IntN(3)]})
	}},
	{"slow disk", 2, func(c *chaos, _ context.Context, host string) error {
		return c.lab.Inject(host, lab.Fault{Kind: lab.SlowDisk, Time: time.Duration(50+c.rand.IntN(2000)) * time.Millisecond})
	}},
	{"dead fence device", 2, func(c *chaos, _ context.Context, host string) error {
		if err := c.lab.FailFence(host); err != nil {
			return err
		}
		return c.lab.Isolate(host)
	}},
	{"kill daemon", 10, (*chaos).killDaemon},
	{"kill daemon for good", 5, (*chaos).loseDaemon},
	{"stop daemon", 5, (*chaos).stopDaemon},
	{"kill service", 8, func(c *chaos, ctx context.Context, _ string) error {
		s, err := c.lab.ClusterStatus(ctx)
		if err != nil || lab.ServedBy(s) == "" {
			return err
		}
		return c.lab.KillServer(ctx, lab.ServedBy(s), lab.LedgerPort)
	}},
	{"freeze daemon", 5, func(c *chaos, ctx context.Context, host string) error {
		if _, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("STOP")); err != nil {
			return err
		}
		if err := lab.Sleep(ctx, time.Duration(100+c.rand.IntN(7000))*time.Millisecond); err != nil {
			return err
		}
		_, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("CONT"))
		return err
	}},
	{"restart daemon", 4, func(c *chaos, ctx context.Context, host string) error {
		_, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("HUP"))
		return err
	}},
	{"drain", 6, func(c *chaos, ctx context.Context, host string) error {
		// The standby is in effect even if the command gives up waiting, as for a blocked resource.
		_, standby := c.lab.HA(ctx, host, "node", "standby", host)
		_, online := c.lab.HA(ctx, host, "node", "online", host)
		return cmp.Or(standby, online)
	}},
	{"move", 4, func(c *chaos, ctx context.Context, host string) error {
		_, err := c.lab.HA(ctx, host, "resource", "move", lab.ServiceGroup)
		return err
	}},
	{"migrate", 20, (*chaos).migrate},
	{"configure", 4, (*chaos).configure},
	{"mistake", 4, (*chaos).mistake},
	{"hurry", 4, (*chaos).hurry},
	{"stop all", 3, (*chaos).stopAll},
	{"lose records", 4, (*chaos).loseRecords},
	{"fence", 4, func(c *chaos, ctx context.Context, host string) error {
		_, err := c.lab.HA(ctx, host, "fence", c.host(), "--yes")
		return err
	}},
}

// host picks a node.
func (c *chaos) host() string { return lab.NodeName(1 + c.rand.IntN(c.lab.Spec.Nodes)) }

// other picks another node than host.
func (c *chaos) other(host string) string {
	nodes := slices.DeleteFunc(c.lab.Nodes(), func(n string) bool { return n == host })
	return nodes[c.rand.IntN(len(nodes))]
}

// round strikes once, or now and then twice in a row before anything is mended,
// which now and then takes longer than the cluster needs to go on without.
func (c *chaos) round(ctx context.Context) {
	strikes := 1
	if c.rand.IntN(100) < 25 {
		strikes = 2
	}
	for ; strikes > 0; strikes-- {
		f, host := c.pick(), c.host()
		if c.migrating != "" && c.rand.IntN(2) == 0 {
			host = c.migrating
		}
		c.migrating = ""
		c.announce(f, host)
		c.lossy = c.lossy || dropsAdvertisements(f)
		// A fault may be impossible now, since an earlier one has struck its host:
		// that is no failure of the cluster.
		if err := f.strike(c, ctx, host); err != nil {
			c.tell(fmt.Sprintf("%s on %s: %v", f.name, host, err))
		}
		wait := 2500 * time.Millisecond
		if c.migrating != "" {
			strikes, wait = 2, lab.CopyTime
		}
		if lab.Sleep(ctx, time.Duration(c.rand.Int64N(int64(wait)))) != nil {
			return
		}
	}
	percent, longest := 25, 12000
	if c.lab.Spec.Tiebreaker != "" {
		percent, longest = 40, 20000 // a failover takes 12 s
	}
	if c.rand.IntN(100) < percent {
		_ = lab.Sleep(ctx, time.Duration(c.rand.IntN(longest))*time.Millisecond) // ctx is looked at by the caller
	}
}

func (c *chaos) announce(f fault, host string) {
	c.tell(fmt.Sprintf("%s on %s", f.name, host))
	c.report.Faults[f.name]++
	c.report.FaultsTotal++
}

func (c *chaos) pick() fault {
	possible := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool {
		return !c.lab.Spec.HasFenceDevice() && f.name == "dead fence device" || !c.lab.Spec.HostFaults && f.name == "slow disk"
	})
	for _, d := range c.disturbances {
		possible = append(possible, asFault(d))
	}
	return c.draw(append(possible, tiebreakerFaults(c.lab.Spec)...))
}

// draw picks a fault at random, by weight.
func (c *chaos) draw(possible []fault) fault {
	sum := 0
	for _, f := range possible {
		sum += f.weight
	}
	n := c.rand.IntN(sum)
	for _, f := range possible {
		if n -= f.weight; n < 0 {
			return f
		}
	}
	return possible[0]
}

// mend powers on what is off, lets go on what is paused, and joins what was cut.
func mend(l *lab.Lab) error {
	status, err := l.Status()
	if err != nil {
		return err
	}
	for _, h := range status.Hosts {
		var err error
		switch h.State {
		case "off":
			err = l.Start(h.Name)
		case "paused":
			err = l.Resume(h.Name)
		}
		if err != nil {
			return fmt.Errorf("mend %s: %w", h.Name, err)
		}
	}
	return l.Heal("")
}

// migrate has the guest migrate; what strikes next, strikes it under way.
func (c *chaos) migrate(ctx context.Context, host string) error {
	s, err := c.lab.ClusterStatus(ctx)
	if err != nil {
		return err
	}
	c.migrating = lab.PlaceOf(s, lab.GuestResource)
	_, err = c.lab.HA(ctx, host, "resource", "move", lab.GuestResource, "--wait", "0")
	return err
}

// configure adds a resource to the configuration, or takes it out again.
func (c *chaos) configure(ctx context.Context, _ string) error {
	const patience = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	text := c.config
	if !c.extra {
		text += "\nresource \"extra\" {\n  agent  = \"ha:process\"\n  params = { command = \"sleep infinity\" }\n}\n"
	}
	c.extra = !c.extra
	return c.lab.Apply(ctx, text)
}

// plantOwner starts a second ledger behind the cluster's back.
func (c *chaos) plantOwner(ctx context.Context) error {
	s, err := c.lab.ClusterStatus(ctx)
	if err != nil {
		return err
	}
	for _, node := range c.lab.Nodes() {
		if node != lab.ServedBy(s) {
			_, _, err := c.lab.Output(ctx, node, "sh", "-c", fmt.Sprintf("/usr/sbin/%s %d %s >/dev/null 2>&1 </dev/null &", lab.LedgerProgram, lab.LedgerPort+1, lab.SharedDisk))
			return err
		}
	}
	return errors.New("there is no second node")
}

// plantLoss takes a line out of the ledger.
func (c *chaos) plantLoss(line string) error {
	path := c.lab.LedgerPath()
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(strings.Replace("\n"+string(text), "\n"+line+"\n", "\n", 1)), 0o644)
}
