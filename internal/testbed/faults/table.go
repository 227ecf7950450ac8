// Package faults runs tables of ordinary faults on lab hosts. Each fault strikes a cluster and an
// unclustered reference host, an observer uses both, and package judge applies the same rules to every
// row. The package knows no service: the tests supply one, with its client and its table.
package faults

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/observer"
)

// Service is what a table's faults strike. Its scripts, and those of the rows, run under 'sh -e'
// with $ADDRESS, at which the client uses the service, $ROUTER, the default gateway, and $CLUSTERED,
// which is false on the reference host.
type Service struct {
	Name  string // in 'ha status'
	Nodes int
	// Preset is the cluster's detection, if that is not "normal".
	Preset string
	// NoReference leaves out the reference host and the router, as a Scenario requires.
	NoReference bool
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
	Sites    map[string]string // the host name of each request that is for one site of several
	// Beside are further services of the cluster, at addresses of their own.
	Beside []observer.Target
	// Detection is the documented time in which a check notices an error of the service.
	Detection time.Duration
	// Stateless: every node serves at its own address too, so the client can tell which is the best.
	Stateless bool
	// BalancedPort is the port that HAProxy forwards with the takeover HealthPort.
	BalancedPort uint16
	// Audit examines the data after a fault. It is nil for a service that stores nothing.
	Audit func(Survivors) Audit
}

// These are the types of a client's requests.
type (
	Request = observer.Request
	Dial    = observer.Dial
)

func (s Service) preset() string { return cmp.Or(s.Preset, "normal") }

// deadTimes are the documented times in which each preset notices the loss of a host.
var deadTimes = map[string]time.Duration{"normal": time.Second, "patient": 10 * time.Second}

func (s Service) deadTime() time.Duration { return deadTimes[s.preset()] }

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
	// Detection replaces that of the service, if the manual gives a longer time for such a fault.
	Detection time.Duration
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
	// InDoubt: the manual says that ha cannot tell whether clients notice the fault.
	InDoubt bool
	// Limit lists the rules that the product breaks by design. The row fails if it keeps them. What
	// is yet to be repaired belongs in known_gaps.txt.
	Limit judge.Limits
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

// play takes Do and Undo from the faults, and all else from the row. A crash would wipe out the state
// from which the cluster has to recover, so each failover under the fault gets a cluster of its own.
func play(t *testing.T, s Service, takeover Takeover, row Row, faults ...Fault) {
	v := newVerdict(t.Name(), row.Limit)
	var wasReady bool
	trial := func(name string, finish func(*operator, []target)) {
		v.try(t, name, func(t *testing.T) *operator {
			o := start(t, s, takeover, row)
			o.begin(v.row)
			struck := o.aim(faults...)
			wasReady = o.strike(row, struck)
			finish(o, struck)
			o.audit()
			return o
		})
	}
	loseUnderFault := func(place Place) func(*operator, []target) {
		return func(o *operator, struck []target) {
			if wasReady {
				o.failOver(place)
			}
			o.repairArchive(struck)
		}
	}

	trial("undo", (*operator).undoAndFailOver)
	isLasting := slices.ContainsFunc(faults, func(f Fault) bool { return f.Undo != "" })
	if wasReady && isLasting {
		trial("failover", loseUnderFault(Serving))
		if s.leavesSpare() {
			trial("loss-of-spare", loseUnderFault(Spare))
		}
	}
	v.requireLimits(t)
}

func (o *operator) undoAndFailOver(struck []target) {
	if !o.undo(struck) {
		return
	}
	if o.at(Serving)[0] != o.firstServing {
		o.audit() // a failover back to the first node could repair the archive
	}
	o.failOver(Serving)
}

// repairArchive undoes the fault on the hosts that are left, because a restore needs the archive.
func (o *operator) repairArchive(struck []target) {
	if o.service.Audit == nil {
		return
	}
	o.powerOn([]string{o.reference})
	for _, x := range struck {
		o.run(x.Undo, o.running(x.hosts)...)
	}
}

// aim selects the hosts of each fault.
func (o *operator) aim(faults ...Fault) (targets []target) {
	for _, f := range faults {
		on := append(o.at(f.Place), o.reference)
		o.t.Logf("%s strikes %v", f.Name, on)
		targets = append(targets, target{f, on})
	}
	return targets
}

// inflict runs the scripts of the faults, and cuts the power that the row asks for.
func (o *operator) inflict(row Row, targets []target) {
	serving, spare := o.at(Serving)[0], o.spare()
	o.firstServing = serving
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
}

// strike keeps the fault until the status and the pager must show it. It reports whether any node is then ready.
func (o *operator) strike(row Row, targets []target) (ready bool) {
	o.CheckTimeout = max(row.Timeout, o.configuredTimeout())
	fault := judge.Step{Text: row.Name, Detection: max(row.Detection, o.service.Detection), InDoubt: row.InDoubt}
	o.Step(fault, func(*judge.Step) { o.inflict(row, targets) })
	begun := o.Now()
	defer o.watchStability(row.Stability)()
	defer o.apply(row.Load)()
	if o.service.Stateless && !row.FollowsTraffic {
		o.Compare(o.toNodes())
		defer o.Compare(nil)
	}
	noticed := max(o.Lag(), o.Patience(begun)) + judge.Steady
	o.watch(begun+max(noticed, row.Lasts), func() bool { return false })
	if o.OwesMove() {
		o.watch(o.Now()+2*o.ToBestNode(), func() bool { return !o.OwesMove() })
	}
	isServed := func() bool { return o.Always(o.End-judge.Steady, o.End, judge.Served) }
	if limit := o.Lag() + judge.ServedWithin; row.FailsOver && !o.watch(begun+limit, isServed) {
		o.t.Errorf("no other node served the client within %v", limit)
	}
	ready = o.ask("ready", &o.Readies) > 0
	isListed := row.Listed != "" && o.lists(row.Listed)
	o.LastStep().Unverified = isListed
	o.awaitPager()

	o.Held = o.End
	harmless := o.referenceWorks()
	if row.Load.Clients > 0 { // an overloaded server still answers a request now and then
		harmless = o.Always(begun, o.End, judge.ReferenceServed)
	}
	if harmless != row.Harmless {
		o.t.Errorf("the row is wrong: it has Harmless: %v, but the reference host shows %v", row.Harmless, harmless)
	}
	return ready && !isListed
}

// lists reports whether the last 'ha ready' of each node has a text in its list of what is not verified.
func (o *operator) lists(text string) bool {
	lacksText := func(r judge.Report) bool {
		_, list, _ := strings.Cut(r.Text, "\nNot verified:\n")
		list, _, _ = strings.Cut(list, "\n\n")
		return !strings.Contains(list, text)
	}
	return !slices.ContainsFunc(o.Readies[len(o.Readies)-len(o.nodes):], lacksText)
}

// undo repairs the fault, and reports whether the cluster has become ready again.
func (o *operator) undo(targets []target) (ready bool) {
	o.Step(judge.Step{Text: "undo"}, func(*judge.Step) {
		for _, x := range targets {
			if x.Power != nil {
				o.powerOn(o.lab.Nodes())
			}
			if x.PowerCut || x.Freezes != "" {
				o.powerOn(x.hosts)
			}
			o.run(x.Undo, x.hosts...)
		}
	})
	o.Undone = o.Now()
	ready = o.watch(o.Undone+judge.GreenWithin, func() bool {
		healthy := o.healthy(o.Undone, judge.Steady)
		o.Collect() // the requests during 'ha ready' are judged too
		return healthy && o.Always(o.End-judge.Steady, o.End, judge.Served)
	})
	o.Steps[0].Settled = o.End
	if !o.referenceWorks() {
		o.t.Error("the row is wrong: its undo does not repair the reference host")
	}
	o.awaitPager()
	return ready
}

// failOver cuts the power of a node, and waits for the outcome.
func (o *operator) failOver(place Place) {
	o.Collect()
	// The crash cuts the requests under way, which are no part of the recovery before it.
	o.Crashed = o.End
	o.crash(o.at(place)[0])
	o.settle(judge.Steady)
}

// RunRoutine runs routine commands on the nodes of a healthy cluster, one after another. Any problem,
// any event and any outage fails the test.
func RunRoutine(t *testing.T, s Service, takeover Takeover, duration time.Duration, routine ...string) {
	v := newVerdict(t.Name(), nil)
	v.try(t, "cluster", func(t *testing.T) *operator {
		o := start(t, s, takeover, Row{})
		o.begin(v.row)
		o.repeatRoutine(duration, routine)
		return o
	})
}

func (o *operator) repeatRoutine(duration time.Duration, routine []string) {
	const pause = 10 * time.Second
	t := o.t
	o.run("ha events --last 1 >/run/last-event", o.nodes[0])
	for i := 0; o.Now() < o.Begin+duration; i++ {
		o.run(routine[i%len(routine)], o.lab.Nodes()...)
		if o.watch(o.Now()+pause, func() bool { return !judge.AllGreen(o.Checks, o.Begin, o.End) }) {
			t.Fatal("'ha check' reports a problem")
		}
		if o.ask("ready", &o.Readies) < len(o.nodes) {
			t.Fatal("'ha ready' is not green")
		}
	}
	for _, c := range o.Clients {
		// A server may drop a single connection when it reloads, with or without a cluster.
		requests := c.Requests.Between(o.Begin, o.End)
		for i := 1; i < len(requests); i++ {
			if judge.Unserved(requests[i-1]) && judge.Unserved(requests[i]) {
				t.Fatalf("the %s was not served at %.1f s", c.Name, requests[i].At.Seconds())
			}
		}
	}
	o.run("ha events --last 1 | diff /run/last-event -", o.nodes[0])
}
