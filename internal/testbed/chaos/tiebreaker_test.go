package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// failoverWindow is how long a test watches for a failover or a stop that must not come: the lease,
// the watchdog's waiting time, and a margin.
const failoverWindow = 18 * time.Second

// tiebreakerCases are the failures of two nodes with a tie-breaker. Each ends with a full repair.
var tiebreakerCases = []struct {
	name   string
	device bool // there is a fence device, too
	run    func(p *pair)
}{
	{"serving host crashes", false, func(p *pair) {
		p.crash(p.serving)
		p.awaitServed(p.idle)
		p.goal = lab.TiebreakerFailoverGoal
	}},
	{"serving host crashes with its fence device", true, func(p *pair) {
		p.must(p.lab.Blackout(p.serving))
		p.awaitServed(p.idle)
		p.goal = lab.TiebreakerFailoverGoal
	}},
	{"serving host crashes and is fenced", true, func(p *pair) {
		p.crash(p.serving)
		p.awaitServed(p.idle)
		p.awaitBoot(p.serving)
	}},
	{"serving host is unplugged", false, func(p *pair) {
		p.must(p.lab.Cut(lab.Cut{Host: p.serving, Direction: lab.Both, Unplug: true}))
		p.awaitServed(p.idle)
		p.goal = lab.TiebreakerFailoverGoal
	}},
	{"idle host crashes", false, func(p *pair) {
		p.crash(p.idle)
		p.awaitAlone(p.serving)
		p.keepsServing(failoverWindow)
	}},
	{"links fail", false, func(p *pair) {
		p.partition()
		p.awaitAlone(p.serving)
		p.keepsServing(failoverWindow)
	}},
	{"links fail beside a fence device", true, func(p *pair) {
		p.partition()
		p.awaitAlone(p.serving)
		p.keepsServing(failoverWindow)
	}},
	{"store fails", false, func(p *pair) {
		p.crash(lab.TiebreakerHost)
		p.await(p.serving, "a problem names the tie-breaker", func(s *client.Status) bool {
			return slices.ContainsFunc(s.Problems, func(w client.Warning) bool { return strings.Contains(w.Text, "tie-breaker") })
		})
		p.awaitInactive()
		p.keepsServing(failoverWindow)
	}},
	{"store fails while one host is alone", false, func(p *pair) {
		p.crash(p.idle)
		p.awaitAlone(p.serving)
		p.crash(lab.TiebreakerHost)
		p.keepsServing(30*time.Second + failoverWindow)
	}},
	{"store fails and later the idle host", false, func(p *pair) {
		p.crash(lab.TiebreakerHost)
		p.awaitInactive()
		p.crash(p.idle)
		p.keepsServing(failoverWindow)
	}},
	{"store fails and later the serving host", false, func(p *pair) {
		p.crash(lab.TiebreakerHost)
		p.awaitInactive()
		p.crash(p.serving)
		p.staysDown(failoverWindow)
	}},
	{"store fails and later the serving host is fenced", true, func(p *pair) {
		p.crash(lab.TiebreakerHost)
		p.awaitInactive()
		p.crash(p.serving)
		p.awaitBoot(p.serving)
		p.awaitServed(p.idle)
	}},
	{"store and idle host fail at once", false, func(p *pair) {
		p.crash(lab.TiebreakerHost, p.idle)
		p.staysDown(failoverWindow)
		p.must(p.lab.Start(lab.TiebreakerHost))
		p.awaitServed(p.serving)
	}},
	{"store and links fail at once", true, func(p *pair) {
		p.crash(lab.TiebreakerHost)
		p.partition()
		p.staysDown(failoverWindow)
		p.must(p.lab.Heal(""))
		p.awaitServed(p.lab.Nodes()...)
	}},
	{"all power fails and a listed host boots", false, func(p *pair) {
		p.crash(p.serving, p.idle)
		p.must(p.lab.Start(p.idle))
		p.awaitServed(p.idle)
	}},
	{"all power fails and an unlisted host boots", false, func(p *pair) {
		p.crash(p.idle)
		p.awaitAlone(p.serving)
		p.crash(p.serving)
		p.must(p.lab.Start(p.idle))
		p.staysDown(failoverWindow + 12*time.Second)
		p.crash(p.idle)
		p.must(p.lab.Start(p.serving))
		p.awaitServed(p.serving)
	}},
}

func TestTiebreaker(t *testing.T) {
	tier.CI(t)
	for _, store := range lab.Stores() {
		for _, c := range tiebreakerCases {
			t.Run(string(store)+"/"+c.name, func(t *testing.T) {
				// CI takes each store through a failover by watchdog, and through the race for the record.
				if c.name != "serving host crashes" && c.name != "links fail" {
					tier.Release(t)
				}
				p := newPair(t, lab.Spec{Tiebreaker: store, FenceDevice: c.device})
				c.run(p)
				p.finish()
			})
		}
	}
}

// Two of three disks decide, also if each node lacks another one. One disk does not.
func TestTiebreakerOnThreeDisks(t *testing.T) {
	tier.Release(t)
	p := newPair(t, lab.Spec{Tiebreaker: lab.DiskStore, Disks: 3})
	cut := func(host string, disk int) {
		p.must(p.lab.Cut(lab.Cut{Host: host, Direction: lab.Both, Tiebreaker: true, Disk: disk}))
	}
	cut(p.serving, 1)
	cut(p.idle, 2)
	p.partition()
	p.awaitAlone(p.serving)
	p.keepsServing(failoverWindow)
	p.repair()
	p.keepsServing(time.Second)

	p.interruptible = true
	cut(p.idle, 1)
	cut(p.idle, 3)
	p.crash(p.serving)
	p.staysDown(failoverWindow)
	p.must(p.lab.Heal(p.idle))
	cut(p.idle, 3)
	p.awaitServed(p.idle)
	p.finish()
}

// The case that every run has time for: with a fence device, no watchdog is waited for.
func TestTiebreakerDecides(t *testing.T) {
	tier.Quick(t)
	p := newPair(t, lab.Spec{Tiebreaker: lab.WitnessStore, FenceDevice: true})
	p.crash(p.serving)
	p.awaitServed(p.idle)
	if events := labtest.Output(t, p.lab, p.idle, "ha", "events", "--last", "100"); !strings.Contains(events, p.idle+" took the tie-breaker") {
		t.Errorf("the tie-breaker did not decide:\n%s", events)
	}
	p.finish()
}

// pair is two nodes with a tie-breaker, whose service a client writes through.
type pair struct {
	t             *testing.T
	lab           *lab.Lab
	owners        *ownership
	writer        *lab.Writer
	serving, idle string // at the beginning
	begin         time.Time
	before        calm          // of the serving node
	interruptible bool          // false: the service must run untouched to the end
	goal          time.Duration // for the outage; a miss is only logged
}

func newPair(t *testing.T, spec lab.Spec) *pair {
	if err := spec.Tiebreaker.Check(); err != nil {
		t.Skip(err)
	}
	t.Parallel() // they wait most of the time
	spec.Nodes, spec.Links = 2, 2
	p := &pair{t: t, lab: labtest.Up(t, spec), interruptible: true}
	ctx, l := t.Context(), p.lab
	p.must(l.Form(ctx, "normal"))
	go l.RunHostHelpers(ctx)
	p.must(l.Apply(ctx, l.BaseConfig("normal")+lab.ServiceConfig(lab.LedgerServer)))
	p.owners = watchOwnership(ctx, l)
	var err error
	p.writer, err = l.StartWriter(ctx)
	p.must(err)
	p.serving = p.repair()
	p.idle = slices.DeleteFunc(l.Nodes(), func(n string) bool { return n == p.serving })[0]
	p.begin, p.before = time.Now(), p.observe()
	return p
}

func (p *pair) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *pair) observe() calm {
	seen, err := observe(p.lab)
	p.must(err)
	seen.hosts = slices.DeleteFunc(seen.hosts, func(h lab.HostStatus) bool { return h.Name != p.serving })
	return seen
}

func (p *pair) crash(hosts ...string) {
	for _, host := range hosts {
		p.must(p.lab.Crash(host))
	}
}

// partition separates the nodes. Both still reach the client and the store.
func (p *pair) partition() {
	p.must(p.lab.Cut(lab.Cut{Host: p.serving, Peer: p.idle, Direction: lab.Both}))
}

func (p *pair) eventually(what string, condition func() bool) {
	p.t.Helper()
	labtest.Eventually(p.t, recoveryLimit(p.lab.Spec), what, func() bool {
		return condition() || lab.Sleep(p.t.Context(), 250*time.Millisecond) != nil // asking costs the CPU that a failover needs
	})
}

func (p *pair) await(node, what string, wanted func(*client.Status) bool) {
	p.t.Helper()
	p.eventually(what, func() bool {
		s, err := p.lab.StatusOn(p.t.Context(), node)
		return err == nil && wanted(s)
	})
}

func (p *pair) awaitAlone(node string) {
	p.t.Helper()
	p.await(node, node+" continues alone", func(s *client.Status) bool { return s.Quorate && slices.Equal(lab.Listed(s), []string{node}) })
}

func (p *pair) awaitInactive() {
	p.t.Helper()
	for _, node := range p.lab.Nodes() {
		p.await(node, "the tie-breaker is inactive", func(s *client.Status) bool { return !s.Tiebreaker.Active })
	}
}

func (p *pair) awaitBoot(node string) {
	p.t.Helper()
	p.eventually(node+" is fenced and boots", func() bool {
		h, err := p.lab.HostStatus(node)
		p.must(err)
		return h.Boots > 1
	})
}

// servers lists the hosts on which the ledger runs, whatever the cluster reports.
func (p *pair) servers() []string {
	seen, err := observeHosts(p.lab)
	p.must(err)
	return seen.owners[lab.ServiceGroup]
}

// awaitServed waits until the ledger runs on one of these nodes and acknowledges writes.
func (p *pair) awaitServed(nodes ...string) {
	p.t.Helper()
	p.eventually("the service runs on "+strings.Join(nodes, " or "), func() bool {
		on := p.servers()
		return len(on) == 1 && slices.Contains(nodes, on[0])
	})
	const more = 50 // than can still be on their way from a former owner
	served := p.writer.Acknowledged()
	p.eventually("the client is served", func() bool { return p.writer.Acknowledged() > served+more })
}

// keepsServing fails the test if the serving node has rebooted or stopped the service since the
// beginning, or does so in that time or during the repair.
func (p *pair) keepsServing(long time.Duration) {
	p.t.Helper()
	p.interruptible = false
	labtest.Holds(p.t, long, "the service runs untouched", func() bool { return len(p.before.harm(p.observe())) == 0 })
	p.awaitServed(p.serving)
}

// staysDown waits until the service has stopped, and fails the test if it starts in that time.
func (p *pair) staysDown(long time.Duration) {
	p.t.Helper()
	down := func() bool { return len(p.servers()) == 0 }
	p.eventually("the service stops", down)
	labtest.Holds(p.t, long, "the service is down", down)
}

// repair ends all faults, waits until either node may fail again, and returns the serving one.
func (p *pair) repair() string {
	p.t.Helper()
	p.must(mend(p.lab))
	s, err := p.lab.AwaitEvery(p.t.Context(), recoveryLimit(p.lab.Spec), 500*time.Millisecond, "the cluster has recovered", func(s *client.Status) bool {
		return p.lab.AllOnline(s) && lab.ServedBy(s) != ""
	})
	p.must(err)
	p.awaitServed(lab.ServedBy(s))
	return lab.ServedBy(s)
}

// finish repairs the cluster, checks what must always hold, and logs the outage.
func (p *pair) finish() {
	p.t.Helper()
	p.repair()
	if harm := p.before.harm(p.observe()); !p.interruptible && len(harm) > 0 {
		p.t.Errorf("during the repair: %q", harm)
	}
	took := time.Since(p.begin)
	lines, times := p.writer.Stop()
	lost, err := p.lab.Lost(lines)
	p.must(err)
	if violations, _, _ := p.owners.found(); len(violations)+len(lost) > 0 {
		p.t.Errorf("two owners: %+v; lost writes: %v", violations, lost)
	}
	var r Report
	r.availability(p.begin, took, slices.DeleteFunc(times, p.begin.After))
	note := ""
	if p.goal > 0 && r.LongestMS > float64(p.goal.Milliseconds()) {
		note = ", MISSED the goal of " + p.goal.String()
	}
	p.t.Logf("longest outage %.1f s%s; %d writes acknowledged", r.LongestMS/1000, note, len(lines))
}
