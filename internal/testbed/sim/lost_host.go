package sim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// In this mode one host stays lost and cannot be fenced, while the administrator does routine work on
// the others. The other modes repair every fault before they check liveness, so they cannot show
// that a lost host delays only what it may still run.

// The tasks are kinds of Fault, so that shrinking removes them too. They run one after the other.
const (
	hostDies        = "host dies"
	hostIsIsolated  = "host is isolated"
	taskReboot      = "task reboot"
	taskStopDaemon  = "task stop daemon" // and start it again in the same boot
	taskShutdownAll = "task shut down all"
	taskPowerCycle  = "task power cycle"
	taskKillSite    = "task kill site"
)

var (
	hostTasks = []string{taskReboot, taskReboot, taskStopDaemon, taskShutdownAll, taskPowerCycle, taskKillSite}
	siteTasks = []string{askRestart, askRestart, askApply, askApply, askRollback, askBan, askStandby, askSafeStandby, askCleanup, askReboot}
)

const (
	// taskTime is about how long a task takes. It only decides how many tasks a run has.
	taskTime = 30 * time.Second
	// leavesWithin is how long a daemon may stay once its services have stopped.
	leavesWithin = 10 * time.Second
	// stopsWithin is how long those services may take to stop, beside the time of their agents.
	stopsWithin = 20 * time.Second
	// siteRunsWithin is how long the stateless instances may take to run after a task.
	siteRunsWithin = 45 * time.Second
)

// lostHostShape draws a world that has a stateless site, keeps its quorum without one host, and has no
// watchdogs. A third of these worlds are administered, and a third have a revocable database.
func lostHostShape(seed uint64) Shape {
	s := shapeOf(seed)
	switch seed % 3 {
	case 0:
		s.withAdministrator()
	case 1:
		s = databaseShape(seed)
		s.withRevocation()
	}
	rng := s.rand(80)
	s.Nodes = pick(rng, 3, 4, 4, 1, 5, 1)
	s.Witness = s.Nodes == 3 && rng.IntN(3) == 0
	s.Fencing = rng.IntN(4) == 0 // but the device fails
	s.Stateless, s.Watchdog, s.Many = true, false, 0
	s.Lying, s.Port, s.Storage, s.Beside = false, false, false, false
	s.Supplies, s.Replication = false, nil
	if s.Admin != nil && rng.IntN(2) == 0 {
		s.Resources = 0 // so that a rolling reboot may end the quorum
	}
	return s
}

// lostHostFaults draws the loss of a host, and the tasks on the others.
func lostHostFaults(s Shape, length time.Duration) []Fault {
	rng := s.rand(81)
	loss := Fault{Kind: hostDies, Host: rng.IntN(s.Nodes), Link: -1}
	if rng.IntN(4) == 0 {
		loss.Kind = hostIsIsolated
	}
	// The first task may begin before the loss is noticed, or even before it happens.
	loss.At = time.Duration(rng.Int64N(int64(time.Second)))
	loss.For = []time.Duration{0, 2 * time.Second, 40 * time.Second}[rng.IntN(3)]
	healthy := func() int { return (loss.Host + 1 + rng.IntN(s.Nodes-1)) % s.Nodes }
	kinds := hostTasks
	if s.Admin != nil {
		kinds = slices.Concat(hostTasks, siteTasks)
	}
	faults := []Fault{loss}
	for range length / taskTime {
		f := Fault{Kind: kinds[rng.IntN(len(kinds))], Host: healthy(), Peer: healthy(), Link: -1, Text: cloneName}
		f.For = time.Duration(rng.Int64N(int64(40 * time.Second)))
		if f.Kind == askApply {
			f.Text = strconv.Itoa(rng.IntN(brokenVersion))
		}
		faults = append(faults, f)
	}
	return faults
}

// workBesideLostHost is trouble for this mode.
func (w *World) workBesideLostHost(faults []Fault) {
	startClients(w, 0, time.Second)
	for _, d := range w.devices {
		d.fails = w.now + 24*time.Hour
	}
	var lost *Host
	keepsQuorum := true
	for _, f := range faults {
		if len(w.truth.Breaches) > 0 {
			return
		}
		w.note("--- %v", f)
		w.count("fault " + f.Kind)
		if f.Kind == hostDies || f.Kind == hostIsIsolated {
			lost = w.hosts[f.Host]
			// A shutdown that precedes the loss leaves no third vote beside a fence device or a witness (SAFETY.md#third-vote).
			keepsQuorum = f.For >= f.At || !w.shape.Fencing && !w.shape.Witness
			w.after(f.At, func() {
				w.lostInItsTurn = lost.triesNewProcess()
				w.loseHost(f)
			})
			w.run(w.now + f.For)
			continue
		}
		healthy := slices.DeleteFunc(slices.Clone(w.hosts), func(h *Host) bool { return h == lost })
		w.doTask(f, healthy)
		w.checkSiteRuns(f, healthy)
		if keepsQuorum {
			w.checkWorkEnds(f, healthy)
		}
	}
	for _, h := range w.hosts {
		h.dead = false
	}
}

// triesNewProcess reports whether a rolling restart has stopped the host's instance, and waits for the new one.
func (h *Host) triesNewProcess() bool {
	return h.answers() && slices.ContainsFunc(h.daemon.state.Restarts, func(x cluster.Restart) bool {
		return x.Node == h.name && (x.Step == cluster.RestartStarting || x.Step == cluster.RestartSettling)
	})
}

func (w *World) loseHost(f Fault) {
	if f.Kind == hostDies {
		w.hosts[f.Host].cutPower()
		return
	}
	f.For = 24 * time.Hour
	w.cutAll(f)
}

// doTask returns when the task is over, and the healthy hosts have power again.
func (w *World) doTask(f Fault, healthy []*Host) {
	h := w.hosts[f.Host]
	switch f.Kind {
	case taskReboot:
		w.shutDown(h)
		w.cyclePower(f.For, h)
	case taskStopDaemon:
		w.shutDown(h)
		w.run(w.now + f.For)
		h.stopped = false
		h.start()
	case taskShutdownAll:
		w.shutDown(healthy...)
		w.cyclePower(f.For, healthy...)
	case taskPowerCycle:
		w.cyclePower(f.For, h)
	case taskKillSite:
		h.agents.die(siteName)
	case askReboot:
		w.awaitKnownProblems(h)
		h.order(client.Order{Do: "reboot", For: stepLimit})
		w.run(w.now + 2*time.Second)
		w.awaitEach(healthy, workflowLimit, "end the rolling reboot", (*Host).hasEndedReboot)
	default:
		w.beginRequest(f, h)
		w.run(w.now + f.For + 2*time.Second) // by then a ban or a standby has ended
	}
}

// hasEndedReboot also accepts a halt at the source of a migration whose target is lost. The lost host may
// run that guest, so it could start nowhere else, and the reboot would cause an outage.
func (h *Host) hasEndedReboot() bool {
	if !h.answers() {
		return false
	}
	s := h.daemon.state
	if s.Reboot == nil {
		return true
	}
	pinsGuest := func(g cluster.Grant) bool {
		if len(g.Holders) != 2 {
			return false
		}
		source, target := g.Holders[0].Node, g.Holders[1].Node
		return source == s.Reboot.Node && s.Member(target).State == cluster.NodeLost
	}
	return !s.Reboot.Active() && slices.ContainsFunc(s.Grants, pinsGuest)
}

// awaitKnownProblems lets the cluster notice the loss, and that its fence device fails. Any critical
// problem that first appears during a rolling reboot halts it.
func (w *World) awaitKnownProblems(h *Host) {
	w.run(w.now + 5*time.Second)
	isOffline := func(m cluster.Member) bool { return m.State != cluster.NodeOnline }
	knowsLoss := func() bool { return h.answers() && slices.ContainsFunc(h.daemon.state.Members, isOffline) }
	// After a blackout, the nodes first wait for the missing one to boot.
	w.until(time.Minute, time.Second, knowsLoss)
	if !w.shape.Fencing {
		return
	}
	hasFailed := func(f cluster.Fencing) bool { return f.Result == cluster.FencingFailed }
	w.until(time.Minute, time.Second, func() bool { return h.answers() && slices.ContainsFunc(h.daemon.state.Fencings, hasFailed) })
	w.run(w.now + 2*time.Second)
}

func (w *World) cyclePower(off time.Duration, hosts ...*Host) {
	for _, h := range hosts {
		h.cutPower()
	}
	w.run(w.now + off)
	for _, h := range hosts {
		h.restorePower()
	}
}

// shutDown asks daemons to stop, and reports a breach unless they stop their services and exit in time.
// A world with a fence device may also wait for that, once.
func (w *World) shutDown(hosts ...*Host) {
	for _, h := range hosts {
		h.stopped = true
		h.daemonStep(event.Stopping{})
	}
	var fencing time.Duration
	if w.shape.Fencing {
		fencing = fencingTimeout
	}
	began := w.now
	stopLimit := fencing + stopsWithin + 4*w.shape.slowest()
	w.awaitEach(hosts, stopLimit, "stop its services", func(h *Host) bool {
		return len(h.agents.running()) == 0 && !h.isStarting() && !w.migrates()
	})
	if w.shape.Fencing && hosts[0].knowsNoLoss() { // The wait for the fencing begins with the declared loss.
		w.until(leavesWithin, 100*time.Millisecond, func() bool { return !hosts[0].knowsNoLoss() })
		began = w.now
	}
	fencing = max(0, fencing-(w.now-began))
	w.awaitEach(hosts, fencing+leavesWithin, "exit after its services have stopped", func(h *Host) bool { return h.daemon == nil })
}

// knowsNoLoss reports whether the host's daemon runs, and considers no member lost.
func (h *Host) knowsNoLoss() bool {
	isLost := func(m cluster.Member) bool { return m.State == cluster.NodeLost }
	return h.answers() && !slices.ContainsFunc(h.daemon.state.Members, isLost)
}

// isStarting reports whether a start is under way on the host, which can be stopped only after it.
func (h *Host) isStarting() bool {
	return slices.ContainsFunc(h.agents.runs, func(r *agentRun) bool { return !r.ended && r.op.Action == "start" })
}

// migrates reports whether a migration is under way, whose source has yet to get its stop.
func (w *World) migrates() bool {
	isMigration := func(r *agentRun) bool { return !r.ended && strings.HasPrefix(r.op.Action, "migrate_") }
	return slices.ContainsFunc(w.hosts, func(h *Host) bool { return h.power && slices.ContainsFunc(h.agents.runs, isMigration) })
}

// checkSiteRuns reports a breach unless the site runs on every healthy node.
func (w *World) checkSiteRuns(f Fault, healthy []*Host) {
	w.awaitEach(healthy, siteRunsWithin, "run its stateless instances after "+f.Kind, (*Host).runsStateless)
}

// checkWorkEnds reports a breach unless the healthy nodes are online, and no restart or update is left to
// do. An update of the only instance waits for the administrator, as it does beside a host that is off.
// So does an update whose new process may have caused the loss.
func (w *World) checkWorkEnds(f Fault, healthy []*Host) {
	hasOneInstance := slices.ContainsFunc(healthy, (*Host).isWitness)
	w.awaitEach(healthy, siteRunsWithin, "end its restarts and updates after "+f.Kind, func(h *Host) bool {
		if !h.answers() {
			return false
		}
		s := h.daemon.state
		isUnfinished := func(r cluster.Rollout) bool { return r.Halted == "" || !w.lostInItsTurn }
		return len(s.Restarts) == 0 && (hasOneInstance || !slices.ContainsFunc(s.Rollouts, isUnfinished))
	})
	w.awaitEach(healthy, siteRunsWithin, "come online after "+f.Kind, func(h *Host) bool {
		return h.answers() && h.daemon.local.Quorate && h.daemon.state.Member(h.name).State == cluster.NodeOnline
	})
}

func (h *Host) isWitness() bool { return h.w.shape.Witness && h.index == len(h.w.hosts)-1 }

func (h *Host) runsStateless() bool {
	if h.isWitness() {
		return h.answers() // the next task may ask its daemon to stop
	}
	for _, x := range h.w.shape.services() {
		if x.Stateless && h.agents.active[x.Name] == nil {
			return false
		}
	}
	return true
}

// awaitEach reports a breach unless something holds of all hosts at once within a limit.
func (w *World) awaitEach(hosts []*Host, limit time.Duration, what string, holds func(*Host) bool) {
	late := func() int { return slices.IndexFunc(hosts, func(h *Host) bool { return !holds(h) }) }
	inTime := w.until(limit, 100*time.Millisecond, func() bool { return late() < 0 })
	if !inTime && len(w.truth.Breaches) == 0 {
		w.truth.Stuck(w.now, "beside a lost host, %s does not %s within %v", hosts[late()].name, what, limit)
	}
}
