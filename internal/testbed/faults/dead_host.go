package faults

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/observer"
)

// In this mode the serving host of a healthy cluster dies, and stays off and unfenced. The cluster
// then gets the rows of a table, or the tasks of an administrator. No trial ends with a further
// crash, which would cost the quorum, so most trials can share one cluster.

// setup is how a cluster is made. Trials with equal setups share one.
type setup struct {
	prepare string // as Row.Prepare
	before  string // as Task.Before
	only    string // the name of a trial that spoils its cluster
	// spareDies replaces the crash of the serving host.
	spareDies bool
}

// trial is a row or a task.
type trial struct {
	name  string
	setup setup
	limit judge.Limits
	// verdict outlasts a cluster, because the trial may be repeated on the next.
	verdict *verdict
	// rehearse runs before the host dies. It may be nil.
	rehearse func(*operator)
	play     func(*operator)
}

// RunBesideDeadHost runs rows while one host is dead. It leaves out those that cut the power of a
// further host, and those that need a spare if none is left.
func RunBesideDeadHost(t *testing.T, s Service, takeover Takeover, rows []Row) {
	var trials []trial
	for _, row := range rows {
		for _, place := range placesBesideDeadHost(s, row) {
			x := trial{name: row.Name + "." + string(place), limit: row.Limit, setup: setup{prepare: row.Prepare, spareDies: row.NeedsFirstHost}}
			if row.Spoils || row.Prepare != "" {
				x.setup.only = x.name
			}
			x.play = func(o *operator) { o.playRow(row, place) }
			trials = append(trials, x)
		}
	}
	runTrials(t, s, takeover, trials)
}

func placesBesideDeadHost(s Service, row Row) []Place {
	if row.PowerCut || row.Power != nil {
		return nil
	}
	if s.leavesSpare() {
		return row.On
	}
	if slices.Equal(row.On, []Place{Spare}) || row.NeedsSpare || strings.Contains(row.Then, "$SPARE") {
		return nil
	}
	return []Place{Serving} // which is all that is left
}

// leavesSpare reports whether two nodes are left beside a dead host.
func (s Service) leavesSpare() bool { return s.Nodes > 2 }

// survivesFurtherLoss reports whether clients are served while one more node does not run the service.
func (s Service) survivesFurtherLoss() bool { return s.leavesSpare() && !s.NeedsSpare }

// playRow applies the usual rules, except where the service has nothing left to fall back on.
func (o *operator) playRow(row Row, place Place) {
	row.FailsOver = row.FailsOver && o.service.survivesFurtherLoss()
	struck := o.aim(Fault{row, place})
	o.strike(row, struck)
	if !o.undo(struck) {
		o.reportIdleSurvivor()
	}
	if o.service.NeedsSpare && place == Spare {
		o.Held = 0 // unlike the reference host, the service is configured to wait for that node
	}
	o.cleanUp()
	o.run("systemctl stop 'run-*'", o.withService()...)
}

// cleanUp keeps the fail counts of many rows from adding up. The cluster also forgets which ports have
// answered, so the next row must not close one before it has been probed again.
func (o *operator) cleanUp() {
	o.run("ha resource cleanup", o.nodes[0])
	labtest.Eventually(o.t, judge.GreenWithin, "the ports are probed again", func() bool {
		evidence, _ := o.output(o.nodes[0], "ha", "ready")
		return !strings.Contains(evidence, "yet to be probed")
	})
}

// runTrials gives each setup its own cluster, and a new one after each failure.
func runTrials(t *testing.T, s Service, takeover Takeover, trials []trial) {
	for i, x := range trials {
		trials[i].verdict = newVerdict(t.Name()+"/"+x.name, x.limit)
	}
	for len(trials) > 0 {
		first := trials[0]
		sharesCluster := func(x trial) bool { return x.setup == first.setup }
		var group []trial
		for _, x := range trials {
			if sharesCluster(x) {
				group = append(group, x)
			}
		}
		trials = slices.DeleteFunc(trials, sharesCluster)
		name := first.name
		if first.setup == (setup{}) {
			name = "shared"
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for len(group) > 0 {
				played, repeated := 0, group[0].verdict.repetitions
				t.Run("cluster", func(t *testing.T) { playOnOneCluster(t, s, takeover, group, &played) })
				if played == 0 && group[0].verdict.repetitions == repeated { // the cluster could not be made
					return
				}
				group = group[played:]
			}
		})
	}
}

// playOnOneCluster plays trials until one fails, or has to be repeated. It counts them in played, because a fatal error
// would lose a result.
func playOnOneCluster(t *testing.T, s Service, takeover Takeover, trials []trial, played *int) {
	o := start(t, s, takeover, Row{Prepare: trials[0].setup.prepare})
	o.dead = o.at(Serving)[0]
	if trials[0].setup.spareDies {
		o.dead = o.at(Spare)[0]
	}
	if before := trials[0].setup.before; before != "" {
		others := slices.DeleteFunc(slices.Clone(o.members()), func(node string) bool { return node == o.dead })
		o.run(o.names()+before, others...)
		o.run(o.names()+before, o.dead)
	}
	for _, x := range trials {
		if x.rehearse != nil {
			x.rehearse(o)
		}
	}
	o.loseHost()
	for _, x := range trials {
		*played++
		var mustRepeat bool
		passed := t.Run(x.name, func(t *testing.T) { mustRepeat = o.playIn(t, x) })
		if mustRepeat {
			*played--
		}
		if mustRepeat || !passed {
			return
		}
	}
	o.audit()
	if o.Lost != "" {
		t.Errorf("%s: %s", judge.KeepsData, o.Lost)
	}
}

// playIn plays a trial in a subtest.
func (o *operator) playIn(t *testing.T, x trial) (mustRepeat bool) {
	defer o.lendTo(t)()
	o.begin(x.verdict.row)
	x.play(o)
	if x.verdict.announce(o) {
		return true
	}
	x.verdict.requireLimits(t)
	return false
}

// loseHost cuts the power of the dead host, and waits until the others have taken over.
func (o *operator) loseHost() {
	o.must(o.lab.Crash(o.dead))
	o.nodes = slices.DeleteFunc(slices.Clone(o.nodes), func(node string) bool { return node == o.dead })
	labtest.Eventually(o.t, judge.ServedWithin, o.dead+" is lost", func() bool {
		status, err := o.lab.StatusOn(o.t.Context(), o.nodes[0])
		return err == nil && isLost(status, o.dead)
	})
	lost := o.Now()
	if !o.watch(lost+judge.ServedWithin, func() bool { return o.servedLately(lost, baseline) }) {
		o.t.Fatalf("the client is not served after the crash of %s", o.dead)
	}
	o.awaitPager()
	o.ignorePresentProblems()
}

func isLost(status *client.Status, node string) bool {
	return slices.ContainsFunc(status.Problems, func(p client.Warning) bool { return p.Code == "node-lost" && p.Object == node })
}

var problemCode = regexp.MustCompile(`\[([a-z-]+)\]`)

// ignorePresentProblems makes 'ha check' count as OK while it reports only what the dead host has caused.
func (o *operator) ignorePresentProblems() {
	for _, node := range o.nodes {
		for {
			text, err := o.output(node, strings.Fields("ha "+o.check)...)
			if err == nil {
				break
			}
			code := problemCode.FindStringSubmatch(text)
			if code == nil || slices.Contains(strings.Split(o.check, ","), code[1]) {
				o.t.Fatalf("'ha %s' on %s names no further problem: %s", o.check, node, text)
			}
			o.check += "," + code[1]
		}
	}
	o.t.Logf("%s is dead; the cluster counts as healthy by 'ha %s'", o.dead, o.check)
}

// idleSurvivor returns a node that does not serve a stateless service at its own address, or "".
func (o *operator) idleSurvivor() string {
	if !o.service.Stateless {
		return ""
	}
	for _, node := range o.nodes {
		for _, request := range o.service.Requests {
			if observer.Send(o.t.Context(), request, o.DialTo(o.addressOf(node)), 0) != "" {
				return node
			}
		}
	}
	return ""
}

func (o *operator) reportIdleSurvivor() {
	if node := o.idleSurvivor(); node != "" {
		o.t.Errorf("%s: %s does not serve %v after the undo", judge.Recovers, node, judge.GreenWithin)
	}
}
