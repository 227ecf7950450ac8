package faults

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab/labtest"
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
	// rehearse runs before the host dies. It may be nil.
	rehearse func(*observer)
	play     func(*observer)
}

// RunBesideDeadHost runs rows while one host is dead. It leaves out those that cut the power of a
// further host, and those that need a spare if none is left.
func RunBesideDeadHost(t *testing.T, s Service, takeover Takeover, rows []Row) {
	var trials []trial
	for _, row := range rows {
		for _, place := range placesBesideDeadHost(s, row) {
			x := trial{name: row.Name + "." + string(place), setup: setup{prepare: row.Prepare, spareDies: row.NeedsFirstHost}}
			if row.Spoils || row.Prepare != "" {
				x.setup.only = x.name
			}
			x.play = func(o *observer) { o.playRow(row, place) }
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
func (o *observer) playRow(row Row, place Place) {
	row.FailsOver = row.FailsOver && o.service.survivesFurtherLoss()
	o.checkTimeout = max(row.Timeout, o.configuredTimeout())
	struck := o.aim(Fault{row, place})
	o.strike(row, struck)
	if !o.undo(struck) {
		o.reportIdleSurvivor()
	}
	verdict := judge(o.record)
	if o.service.NeedsSpare && place == Spare {
		delete(verdict, NoWorse) // the configuration asks the service to wait for that node
	}
	o.announce(verdict, row.Limit)
	o.cleanUp()
	o.run("systemctl stop 'run-*'", o.withService()...)
}

// cleanUp keeps the fail counts of many rows from adding up. The cluster also forgets which ports have
// answered, so the next row must not close one before it has been probed again.
func (o *observer) cleanUp() {
	o.run("ha resource cleanup", o.nodes[0])
	labtest.Eventually(o.t, greenWithin, "the ports are probed again", func() bool {
		evidence, _ := o.output(o.nodes[0], "ha", "ready")
		return !strings.Contains(evidence, "yet to be probed")
	})
}

// runTrials gives each setup its own cluster, and a new one after each failure.
func runTrials(t *testing.T, s Service, takeover Takeover, trials []trial) {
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
				played := 0
				t.Run("cluster", func(t *testing.T) { playOnOneCluster(t, s, takeover, group, &played) })
				if played == 0 { // the cluster could not be made
					return
				}
				group = group[played:]
			}
		})
	}
}

// playOnOneCluster plays trials until one fails. It counts them in played, because a fatal error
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
		if !t.Run(x.name, func(t *testing.T) { o.playIn(t, x) }) {
			return
		}
	}
	o.audit()
	if o.lost != "" {
		t.Errorf("%s: %s", KeepsData, o.lost)
	}
}

// playIn lends the cluster to a subtest.
func (o *observer) playIn(t *testing.T, x trial) {
	owner := o.t
	defer func() { o.t = owner }()
	o.t = t
	o.collect()
	o.reset()
	x.play(o)
}

// loseHost cuts the power of the dead host, and waits until the others have taken over.
func (o *observer) loseHost() {
	o.must(o.lab.Crash(o.dead))
	o.nodes = slices.DeleteFunc(slices.Clone(o.nodes), func(node string) bool { return node == o.dead })
	o.collect()
	o.reset()
	labtest.Eventually(o.t, servedWithin, o.dead+" is lost", func() bool {
		status, err := o.lab.StatusOn(o.t.Context(), o.nodes[0])
		return err == nil && isLost(status, o.dead)
	})
	o.undone = o.now()
	if !o.watch(o.undone+servedWithin, func() bool { return o.servedSinceUndo(baseline) }) {
		o.t.Fatalf("the client is not served after the crash of %s", o.dead)
	}
	o.ignorePresentProblems()
}

func isLost(status *client.Status, node string) bool {
	return slices.ContainsFunc(status.Problems, func(p client.Warning) bool { return p.Code == "node-lost" && p.Object == node })
}

var problemCode = regexp.MustCompile(`\[([a-z-]+)\]`)

// ignorePresentProblems makes 'ha check' count as OK while it reports only what the dead host has caused.
func (o *observer) ignorePresentProblems() {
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
func (o *observer) idleSurvivor() string {
	if !o.service.Stateless {
		return ""
	}
	for _, node := range o.nodes {
		for _, request := range o.service.Requests {
			if send(o.t.Context(), request, dialer(o.namespace, o.addressOf(node)), 0) != nil {
				return node
			}
		}
	}
	return ""
}

func (o *observer) reportIdleSurvivor() {
	if node := o.idleSurvivor(); node != "" {
		o.t.Errorf("%s: %s does not serve %v after the undo", Recovers, node, greenWithin)
	}
}
