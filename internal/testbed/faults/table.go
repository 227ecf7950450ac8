package faults

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
)

// Service is what a table's faults strike. Its scripts, and those of the rows, run under 'sh -e'
// with $ADDRESS, at which the client uses the service, $ROUTER, the default gateway, and $CLUSTERED,
// which is false on the reference host.
type Service struct {
	Nodes int
	// Witness adds a host that only votes.
	Witness bool
	// NeedsSpare: the service waits while only one node runs it, like a database with synchronous_min = 1.
	NeedsSpare bool
	// DataDisk is that of lab.Spec.
	DataDisk int
	// Functions precedes every script.
	Functions string
	// Install returns the script that sets up the service on a host. It may share files first.
	Install func(*testing.T, *lab.Lab) string
	// Start runs on the reference host, after a row has prepared it.
	Start string
	// Protect hands the service to the cluster. It runs on one node, with $TAKEOVER.
	Protect string
	// Requests must all succeed for the client to count as served.
	Requests map[string]Request
	Interval time.Duration // between two requests of a kind
	// Stateless: every node serves at its own address too, so the client can tell which is the best.
	Stateless bool
	// BalancedPort is the port that HAProxy forwards with the takeover HealthPort.
	BalancedPort uint16
	// Audit examines the data after a fault. It is nil for a service that stores nothing.
	Audit func(Survivors) Audit
}

// Request uses the service once. If the service stores data, success means that it has
// acknowledged a write of the serial number.
type Request func(ctx context.Context, dial Dial, serial int) error

// Place selects the nodes that get a fault.
type Place string

const (
	Serving Place = "serving"
	Spare   Place = "spare" // the first, if there are several
	All     Place = "all"
)

// Takeover is how the traffic moves.
type Takeover string

const (
	VRRP       Takeover = "vrrp"
	Fence      Takeover = "fence"
	HealthPort Takeover = "haproxy"
	Sealing    Takeover = "sealing" // of a database without a fence device
)

// Row is a fault. It runs in each of its places with each of its kinds of takeover.
type Row struct {
	Name   string
	Report string // the address of a public report of such an outage
	On     []Place
	With   []Takeover
	// Touches is the object that the scripts change. A row without one is never part of a Pair.
	Touches string

	Prepare string // runs on all hosts, before the cluster is formed
	Do      string
	Then    string // follows Do on one node, with the names $SERVING and $SPARE
	Undo    string // what repairs an unclustered host; empty if the fault ends by itself
	Load    Load   // begins after Then, and ends before Undo
	// Lasts is how long the fault is kept, if that is longer than the status needs to show it.
	Lasts     time.Duration
	Stability *Stability // applies for as long
	// FollowsTraffic: the fault strikes whichever node gets the clients, so a spare only seems better.
	FollowsTraffic bool
	// PowerCut: the serving node and the reference host then lose power, until the undo.
	PowerCut bool
	// Power replaces PowerCut where several nodes go off and on.
	Power func(Power)
	// Freezes is the mount point that Do freezes. If the host is fenced for it, the undo boots it.
	Freezes string
	// Timeout is that of the check which detects the fault, if the configuration does not show it.
	Timeout time.Duration
	// FailsOver: the cluster must serve again while the fault lasts, unlike the reference host.
	FailsOver bool
	// Harmless: an unclustered host serves despite the fault. This only tests the row itself.
	Harmless bool
	// Spoils: the undo leaves traces, so no other row may use the same cluster afterwards.
	Spoils bool
	// NeedsFirstHost: the scripts use files that only the first node has, so that one must serve.
	NeedsFirstHost bool
	// NeedsSpare: Then would interrupt an unclustered host too, but the reference host does not get it.
	NeedsSpare bool
	// Listed names the broken part. If 'ha ready' has it in its list of what is not verified, neither a
	// check nor a failover is expected to cope with the fault.
	Listed string
	// Limit lists the rules that the product is known to break. The row fails if it keeps them.
	Limit []Rule
}

// baseline is how long a new cluster must have served before it gets a fault.
const baseline = 5 * time.Second

// Run runs a row in one place.
func Run(t *testing.T, s Service, row Row, place Place, takeover Takeover) {
	play(t, s, takeover, row, Fault{row, place})
}

// target is a fault with the hosts that it strikes.
type target struct {
	Fault
	hosts []string
}

// play takes Do and Undo from the faults, and all else from the row.
// A crash would wipe out the state from which the cluster has to
// recover, so the failover under the fault gets a cluster of its own.
func play(t *testing.T, s Service, takeover Takeover, row Row, faults ...Fault) {
	broken := map[Rule]string{}
	trial := func(name string, undo bool) (ready bool) {
		t.Run(name, func(t *testing.T) {
			o := start(t, s, takeover, row)
			struck := o.aim(faults...)
			first := o.at(Serving)[0]
			ready = o.strike(row, struck)
			o.collect()
			if undo && o.undo(struck) || !undo && ready {
				if undo && o.at(Serving)[0] != first {
					o.audit() // a failover back to the first node could repair the archive
				}
				o.failOver()
			}
			if !undo && s.Audit != nil {
				o.powerOn([]string{o.reference})
				for _, x := range struck {
					o.run(x.Undo, o.running(x.hosts)...) // a restore needs the archive to work again
				}
			}
			o.audit()
			verdict := judge(o.record)
			maps.Copy(broken, verdict)
			o.announce(verdict, row.Limit)
		})
		return ready
	}
	lasting := slices.ContainsFunc(faults, func(f Fault) bool { return f.Undo != "" })
	if trial("undo", true) && lasting {
		trial("failover", false)
	}
	for _, rule := range row.Limit {
		if broken[rule] == "" && !t.Failed() {
			t.Errorf("%s: this holds, so remove the limit", rule)
		}
	}
}

// aim selects the hosts of each fault.
func (o *observer) aim(faults ...Fault) (targets []target) {
	for _, f := range faults {
		on := append(o.at(f.Place), o.reference)
		o.t.Logf("%s strikes %v", f.Name, on)
		targets = append(targets, target{f, on})
	}
	return targets
}

// announce fails the test for each broken rule that is not a known limit.
func (o *observer) announce(verdict map[Rule]string, limits []Rule) {
	for _, rule := range slices.Sorted(maps.Keys(verdict)) {
		if slices.Contains(limits, rule) {
			o.t.Logf("known limit: %s: %s", rule, verdict[rule])
		} else {
			o.t.Errorf("%s: %s", rule, verdict[rule])
		}
	}
}

// start returns a new cluster that is green: otherwise rules 2 and 3 would hold trivially.
func start(t *testing.T, s Service, takeover Takeover, row Row) *observer {
	h := boot(t, s, takeover)
	h.run(row.Prepare, h.withService()...)
	h.run(s.Start, h.reference)
	h.form()
	o := observe(h, max(row.Timeout, h.configuredTimeout()))
	if !o.watch(greenWithin, func() bool { return o.healthy(baseline) }) {
		t.Fatal("the cluster is not healthy before the fault")
	}
	o.reset()
	return o
}

// strike keeps the fault until the status must show it. It reports whether any node is then ready.
func (o *observer) strike(row Row, targets []target) (ready bool) {
	serving, spare := o.at(Serving)[0], o.spare()
	for _, x := range targets {
		if x.Freezes != "" {
			for _, host := range x.hosts {
				o.thawAtPowerCut(host, x.Freezes)
			}
		}
		o.run(x.Do, x.hosts...)
	}
	o.run("SERVING="+serving+" SPARE="+spare+"\n"+row.Then, cmp.Or(spare, serving))
	power := Power{Serving: serving, Spare: spare, Nodes: o.nodes, hosts: o.hosts}
	if row.PowerCut {
		power.Cut(serving)
	}
	if row.Power != nil {
		row.Power(power)
	}
	begun := o.now()
	defer o.watchStability(row.Stability)()
	defer o.apply(row.Load)()
	if o.service.Stateless && !row.FollowsTraffic {
		o.compare(o.nodes)
		defer o.compare(nil)
	}
	o.watch(begun+max(o.lag()+steady, row.Lasts), func() bool { return false })
	if settled := func() bool { return !o.owes(o.end - statusLag) }; !settled() {
		o.watch(o.now()+2*o.toBestNode(), settled)
	}
	if limit := o.lag() + servedWithin; row.FailsOver && !o.watch(begun+limit, func() bool { return o.always(o.end-steady, o.end, served) }) {
		o.t.Errorf("no other node served the client within %v", limit)
	}
	ready = o.ask("ready", &o.readies) > 0
	o.listed = row.Listed != "" && o.lists(row.Listed)
	ready = ready && !o.listed
	o.collect()
	o.held = o.end
	harmless := o.referenceWorks()
	if row.Load.Clients > 0 { // an overloaded server still answers a request now and then
		harmless = o.always(begun, o.end, referenceServed)
	}
	if harmless != row.Harmless {
		o.t.Errorf("the row is wrong: it has Harmless: %v, but the reference host shows %v", row.Harmless, harmless)
	}
	return ready
}

// lists reports whether the last 'ha ready' of each node has a text in its list of what is not verified.
func (o *observer) lists(text string) bool {
	lacksText := func(r report) bool {
		_, list, _ := strings.Cut(r.text, "\nNot verified:\n")
		list, _, _ = strings.Cut(list, "\n\n")
		return !strings.Contains(list, text)
	}
	return !slices.ContainsFunc(o.readies[len(o.readies)-len(o.nodes):], lacksText)
}

// undo repairs the fault, and reports whether the cluster has become ready again.
func (o *observer) undo(targets []target) (ready bool) {
	for _, x := range targets {
		if x.Power != nil {
			o.powerOn(o.lab.Nodes())
		}
		if x.PowerCut || x.Freezes != "" {
			o.powerOn(x.hosts)
		}
		o.run(x.Undo, x.hosts...)
	}
	o.undone = o.now()
	ready = o.watch(o.undone+greenWithin, func() bool {
		healthy := o.healthy(steady)
		o.collect() // the requests during 'ha ready' are judged too
		return healthy && o.always(o.end-steady, o.end, served)
	})
	if !o.referenceWorks() {
		o.t.Error("the row is wrong: its undo does not repair the reference host")
	}
	return ready
}

// failOver cuts the power of the serving node, and waits for the client to be served.
func (o *observer) failOver() {
	node := o.at(Serving)[0]
	// The crash cuts the requests under way, which are no part of the recovery before it.
	o.crashed = o.end
	o.must(o.lab.Crash(node))
	off := o.now()
	o.watch(o.crashed+servedWithin+steady, func() bool { return o.servedAgain(off, o.end) })
}

// Soak runs routine commands on the nodes of a healthy cluster, one after another. Any problem,
// any event and any outage fails the test.
func Soak(t *testing.T, s Service, takeover Takeover, duration time.Duration, routine ...string) {
	const pause = 10 * time.Second
	o := start(t, s, takeover, Row{})
	o.run("ha events --last 1 >/run/last-event", o.nodes[0])
	for i := 0; o.now() < duration; i++ {
		o.run(routine[i%len(routine)], o.lab.Nodes()...)
		if o.watch(o.now()+pause, func() bool { return !allGreen(o.checks, 0, o.end) }) {
			t.Fatal("'ha check' reports a problem")
		}
		if o.ask("ready", &o.readies) < len(o.nodes) {
			t.Fatal("'ha ready' is not green")
		}
	}
	for name, samples := range o.requests {
		// A server may drop a single connection when it reloads, with or without a cluster.
		for i := 1; i < len(samples); i++ {
			if samples[i-1 : i+1].all(unserved) {
				t.Fatalf("the %s was not served at %.1f s", name, samples[i].at.Seconds())
			}
		}
	}
	o.run("ha events --last 1 | diff /run/last-event -", o.nodes[0])
}
