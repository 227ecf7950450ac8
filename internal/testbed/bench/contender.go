package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"linuxha/internal/testbed/lab"
)

// Contender is a cluster manager at one setting. All meet the same hosts, client, server and faults.
type Contender struct {
	Name    string `json:"name"`
	Setting string `json:"setting"`
	Hosts   int    `json:"hosts"`
	Fences  bool   `json:"fences"`
	Against string `json:"against,omitempty"` // the contender that its ratios refer to

	system   system
	binary   string         // of another release; "": Options.Binary
	rest     time.Duration  // before any measurement
	packages []string       // of a peer
	programs string         // a shell pattern for the command lines of its daemons
	needs    []string       // programs of the machine
	target   netip.AddrPort // of the client; invalid: lab.ServiceTarget
	faults   []fault
	runs     int
	period   time.Duration            // of its heartbeats and checks, over which the faults are spread
	goals    map[string]time.Duration // by the key of a fault

	tiebreaker   lab.Store
	watchdog     time.Duration // the timeout of two hosts with a witness and no fence device
	fenceTime    time.Duration
	bootTime     time.Duration
	disturbances []lab.Disturbance
	write        string // a command that makes a peer write its state
}

// system is how a bench handles a cluster manager.
type system interface {
	// install sets it up on bare hosts, with the service.
	install(ctx context.Context, l *lab.Lab) error
	// boot starts it on a host that was just powered on.
	boot(ctx context.Context, l *lab.Lab, host string) error
	// ready fails unless any host could take the service over now. It returns the leader, if there is such a thing.
	ready(ctx context.Context, l *lab.Lab) (leader string, err error)
	// holder returns the host that serves, "" if none does.
	holder(ctx context.Context, l *lab.Lab) string
	// move orders the service away, to any host if to is "".
	move(ctx context.Context, l *lab.Lab, from, to string) error
}

// Result is what a contender has shown.
type Result struct {
	Contender
	Version string `json:"version,omitempty"` // of a peer's packages
	// Medians has the outages "crash", "cut", "kill" and "move" in milliseconds, and of
	// a host at rest "cpu" in per cent of a core, "wakeups" a second and "memory" in MiB.
	Medians map[string]float64 `json:"medians"`
	Ratios  map[string]float64 `json:"ratios,omitempty"` // its medians, divided by those of Against
	// Mistakes counts the fencings of hosts to which nothing was done. A stable setting has none.
	Mistakes int       `json:"mistakes"`
	Outcomes []Outcome `json:"outcomes,omitempty"` // of disturbances
	Error    string    `json:"error,omitempty"`    // why it was not measured to the end
}

// Measure measures contenders one after the other, each in a new lab. If one fails, its
// result says so and the others are still measured.
func (b *Bench) Measure(ctx context.Context, o Options, contenders []Contender) error {
	var errs []error
	for i, c := range contenders {
		o.Say(fmt.Sprintf("measuring %s, %d of %d (%s)", c.Name, i+1, len(contenders), c.Setting))
		t := &trial{Result: Result{Contender: c, Version: peerVersions(c.packages), Medians: map[string]float64{}}, bench: b, options: o}
		if err := t.run(ctx); ctx.Err() != nil {
			return ctx.Err()
		} else if err != nil {
			t.Error = err.Error()
			errs = append(errs, fmt.Errorf("%s: %w", c.Name, err))
		}
		b.add(t.Result)
	}
	return errors.Join(errs...)
}

// add keeps a result, with its ratios to an earlier one.
func (b *Bench) add(r Result) {
	if i := slices.IndexFunc(b.Results, func(base Result) bool { return base.Name == r.Against }); i >= 0 {
		r.Ratios = map[string]float64{}
		for key, median := range r.Medians {
			if base := b.Results[i].Medians[key]; base > 0 {
				r.Ratios[key] = median / base
			}
		}
	}
	b.Results = append(b.Results, r)
}

// fault is what is done to the host that serves.
type fault struct {
	key, name string
	fatal     bool          // the host is lost to the others
	inPlace   bool          // the service may come back on the same host
	holders   bool          // it measures how many hosts answer ARP or NDP at once, not the outage
	runs      int           // 0: as many as of the contender's other faults
	period    time.Duration // of the check that finds the fault; 0: the contender's period
	rest      time.Duration // before it, at least
	act       func(ctx context.Context, t *trial, host string) error
}

func allFaults() []fault {
	return []fault{
		{key: "crash", name: "host crash, fenced, served again", fatal: true,
			act: func(_ context.Context, t *trial, host string) error { return t.lab.Crash(host) }},
		{key: "cut", name: "all links of a host cut", fatal: true,
			act: func(_ context.Context, t *trial, host string) error { return t.lab.Isolate(host) }},
		{key: "kill", name: "server process killed", inPlace: true,
			act: func(ctx context.Context, t *trial, host string) error {
				return t.lab.KillServer(ctx, host, lab.ServiceTarget.Port())
			}},
		{key: "move", name: "planned move",
			act: func(ctx context.Context, t *trial, host string) error { return t.system.move(ctx, t.lab, host, "") }},
	}
}

// trial is the measurement of one contender.
type trial struct {
	Result
	bench   *Bench
	options Options
	lab     *lab.Lab
	boots   map[string]int // in which boot of each host the system was last started
}

func (t *trial) record(key, name, unit string, samples []float64) {
	m := newMeasurement(t.Name+": "+name, t.goals[key], samples)
	m.Unit = unit
	t.Medians[key] = m.Median
	t.bench.record(t.options, m)
}

func (t *trial) run(ctx context.Context) (err error) {
	disturbed := len(t.disturbances) > 0
	spec := lab.Spec{Name: t.options.Name, Nodes: t.Hosts, Links: 2, Tiebreaker: t.tiebreaker, FenceTime: t.fenceTime, BootTime: t.bootTime, HostFaults: disturbed, Temporary: true}
	if t.watchdog != 0 {
		spec.Watchdog, spec.WatchdogTimeout, spec.Witness = true, t.watchdog, true
	}
	t.lab, err = lab.Up(ctx, spec, cmp.Or(t.binary, t.options.Binary))
	if err != nil {
		return err
	}
	defer func() {
		if err != nil && ctx.Err() == nil {
			err = withLogs(t.lab, err)
		}
		err = errors.Join(err, t.lab.Down(context.WithoutCancel(ctx)))
	}()
	t.boots = map[string]int{}
	if err := t.system.install(ctx, t.lab); err != nil {
		return err
	}
	if _, _, err := t.settle(ctx); err != nil {
		return err
	}
	if t.rest > 0 {
		if err := t.staysQuiet(ctx); err != nil {
			return err
		}
	}
	if !disturbed { // Hosts that are prepared for faults share no memory.
		if err := t.measureCost(ctx); err != nil {
			return err
		}
	}
	if b, ok := t.system.(balanced); ok {
		return b.measure(ctx, t)
	}
	for _, f := range t.faults {
		var samples []float64
		runs, offset := cmp.Or(t.options.Runs, f.runs, t.runs), rand.Float64()
		for run := range runs {
			// Without the delay each fault would come at the same moment between two heartbeats.
			delay := f.rest + time.Duration((float64(run)+offset)/float64(runs)*float64(cmp.Or(f.period, t.period)))
			outage, err := t.round(ctx, f, run%2 == 0, delay)
			if err != nil {
				return fmt.Errorf("%s, run %d: %w", f.name, run+1, err)
			}
			samples = append(samples, outage)
		}
		if f.holders {
			t.record(f.key, f.name, "hosts", samples)
		} else {
			t.record(f.key, f.name, "ms", samples)
		}
	}
	return t.measureDisturbances(ctx)
}

// round returns the client's longest gap around one fault, in milliseconds, or the number of holders.
func (t *trial) round(ctx context.Context, f fault, onLeader bool, delay time.Duration) (float64, error) {
	from, err := t.place(ctx, onLeader)
	if err != nil {
		return 0, err
	}
	if err := lab.Sleep(ctx, delay); err != nil {
		return 0, err
	}
	target := cmp.Or(t.target, lab.ServiceTarget)
	var holders *lab.Holders
	if f.holders {
		if holders, err = t.lab.WatchHolders(ctx, target.Addr()); err != nil {
			return 0, err
		}
		defer holders.Stop()
	}
	p, err := t.lab.StartProbe(ctx, lab.Client, target, lab.ProbeHTTP, 0)
	if err != nil {
		return 0, err
	}
	defer p.Stop()
	if err := p.AwaitAnswers(ctx, 10); err != nil {
		return 0, err
	}
	if err := f.act(ctx, t, from); err != nil {
		return 0, err
	}
	// Questions would take processor time from the failover, so they are asked only while
	// the client is served. A probe reports up to 20 answers late.
	if err := retry(ctx, func() error {
		if err := p.AwaitAnswers(ctx, 50); err != nil {
			return err
		}
		if to := t.system.holder(ctx, t.lab); to == "" || to == from && !f.inPlace {
			return fmt.Errorf("no host has taken over from %s", from)
		}
		return p.AwaitAnswers(ctx, 10)
	}); err != nil {
		return 0, err
	}
	seen, err := p.Stop()
	result := seen.LongestGap * 1000
	if f.holders {
		result = float64(1 + min(len(holders.Shared()), 1))
	}
	if err == nil && f.fatal {
		err = t.repair(ctx, from)
	}
	return result, err
}

// repair brings back a host that was lost. Only fencing makes such a host boot, so the
// wait for that also proves that the contender has fenced it.
func (t *trial) repair(ctx context.Context, host string) error {
	defer delete(t.boots, host)
	if !t.Fences || t.lab.Spec.HasWatchdogs() { // No watchdog boots a host that has lost power.
		return errors.Join(t.lab.Crash(host), t.lab.Heal(""), t.lab.Start(host))
	}
	if err := t.lab.Heal(""); err != nil {
		return err
	}
	return retry(ctx, func() error {
		status, err := t.lab.Status()
		if err == nil && !slices.ContainsFunc(status.Hosts, func(h lab.HostStatus) bool { return h.Name == host && h.Boots > t.boots[host] }) {
			return fmt.Errorf("%s was not fenced", host)
		}
		return err
	})
}

// settle waits until the service runs and every host could take it over.
func (t *trial) settle(ctx context.Context) (holder, leader string, err error) {
	err = retry(ctx, func() (err error) {
		if err := t.startWhereBooted(ctx); err != nil {
			return err
		}
		if leader, err = t.system.ready(ctx, t.lab); err != nil {
			return err
		}
		if holder = t.system.holder(ctx, t.lab); holder == "" {
			return errors.New("the service does not run")
		}
		return nil
	})
	return holder, leader, err
}

// startWhereBooted does the work of an init system, and counts the boots that no fault explains.
func (t *trial) startWhereBooted(ctx context.Context) error {
	status, err := t.lab.Status()
	if err != nil {
		return err
	}
	for _, h := range status.Hosts {
		before, known := t.boots[h.Name]
		if !lab.IsNode(h.Name) || h.Boots == before {
			continue
		}
		if err := t.system.boot(ctx, t.lab, h.Name); err != nil {
			return err
		}
		if t.boots[h.Name] = h.Boots; known {
			t.Mistakes += h.Boots - before
		}
	}
	return nil
}

// place has the service run on the leader or on another host, and returns that host.
func (t *trial) place(ctx context.Context, onLeader bool) (holder string, err error) {
	err = retry(ctx, func() (err error) {
		var leader string
		if holder, leader, err = t.settle(ctx); err != nil || leader == "" || (holder == leader) == onLeader {
			return err
		}
		to := ""
		if onLeader {
			to = leader
		}
		return cmp.Or(t.system.move(ctx, t.lab, holder, to), fmt.Errorf("the service stays on %s", holder))
	})
	return holder, err
}

// retry tries something until it succeeds, for ServiceTimeout at most.
func retry(ctx context.Context, try func() error) error {
	for deadline := time.Now().Add(lab.ServiceTimeout); ; {
		if err := try(); err == nil || time.Now().After(deadline) {
			return err
		}
		if err := lab.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}
