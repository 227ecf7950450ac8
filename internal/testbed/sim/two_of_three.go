package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// This file checks that any two of three hosts serve the database. The other checks of liveness
// cannot show that, because they first bring every host back.

// twoServeWithin is how long two healthy hosts may take, without a command.
const twoServeWithin = 60 * time.Second

// joinsWithin is how long a host that was off may take to come online, which gives it its vote back.
const joinsWithin = 3 * time.Second

// loseOneOfThree takes a recovered cluster through some outages, after which one host never returns.
func (w *World) loseOneOfThree() {
	if w.db == nil || len(w.hosts) != 3 || len(w.truth.Breaches) > 0 || w.well() != "" || !w.replacesLostPrimary() {
		return
	}
	w.note("=== one host will not return")
	w.spoilt = nil // so that no administrator forces quorum
	for range w.rng.IntN(4) {
		w.changePower(w.hosts[w.rng.IntN(3)])
		w.run(w.now + w.between(0, 20*time.Second))
	}
	gone := w.hosts[w.rng.IntN(3)]
	blackout := w.chance(0.4)
	w.note("--- %s is gone, blackout: %t", gone.name, blackout)
	for _, h := range w.hosts {
		if h == gone || blackout {
			h.cutPower()
		}
	}
	for _, i := range w.others(gone.index) {
		w.run(w.now + w.between(0, 5*time.Second))
		w.hosts[i].restorePower()
	}
	w.checkTwoServe(gone)
}

// changePower boots a host that is off. Any other is shut down, or crashes.
func (w *World) changePower(h *Host) {
	if h.dead {
		h.restorePower()
		return
	}
	if h.daemon != nil && w.chance(0.7) {
		w.note("--- %s is shut down", h.name)
		h.stopped = true
		h.daemonStep(event.Stopping{})
		w.until(30*time.Second, 100*time.Millisecond, func() bool { return h.daemon == nil })
	}
	h.cutPower()
}

func (h *Host) cutPower() {
	if h.daemon != nil {
		h.ranFor = h.w.now - h.daemon.began
	}
	h.switchOff()
	h.dead = true
}

func (h *Host) restorePower() {
	h.dead, h.stopped = false, false
	if h.supplies == [2]bool{} {
		h.repower()
	}
	h.switchOn()
}

func (s *Shape) fencesPower() bool { return s.Fencing && !s.Port && (!s.Storage || s.Beside) }

// replacesLostPrimary reports whether the world is configured to fail over from a lost host.
func (w *World) replacesLostPrimary() bool {
	resets := w.shape.Watchdog && (w.shape.NoQuorum == "" || w.shape.NoQuorum == "fence") && !w.shape.Storage
	revokes := len(w.leader().daemon.state.Agreed().Revocable()) > 0
	return w.shape.fencesPower() || resets || revokes
}

// checkTwoServe reports a breach unless the other hosts acknowledge commits in time, or cannot be expected to.
func (w *World) checkTwoServe(gone *Host) {
	deadline := w.now + twoServeWithin
	w.run(w.now + 10*time.Second) // a primary that is about to lose its lease still commits
	if w.until(deadline-w.now, 100*time.Millisecond, w.servesClients) {
		w.count("two of three serve")
		return
	}
	if why := w.excuseWithout(gone); why != "" {
		w.count("two of three wait: " + why)
	} else if len(w.truth.Breaches) == 0 {
		w.truth.Stuck(w.now, "two hosts have every commit, but do not serve within %v without %s", twoServeWithin, gone.name)
	}
}

func (w *World) servesClients() bool {
	primary := w.byName[w.db.record.Primary.Node]
	hasAddress := w.shape.PromoteAfter == "" || primary.agents.active[databaseAddress] != nil
	return !w.commitsWait() && hasAddress
}

// excuseWithout returns why the database may wait for a host or a command, or "".
func (w *World) excuseWithout(gone *Host) string {
	copies := slices.DeleteFunc(slices.Clone(w.db.policy.Nodes), func(node string) bool { return node == gone.name })
	switch {
	case len(copies) <= w.db.policy.SynchronousMin:
		return "too few replicas"
	case !w.provablyComplete(copies):
		return "commits may be missing"
	case w.db.record.Doubted:
		return "the record is doubted"
	}
	for _, i := range w.others(gone.index) {
		if why := w.hosts[i].needsVoteOf(gone); why != "" {
			return why
		}
	}
	return ""
}

// provablyComplete reports whether the record shows that all copies but one have every commit. It
// does not use the verdict, which is under test.
func (w *World) provablyComplete(copies []string) bool {
	r := w.db.record
	if slices.Contains(copies, r.Primary.Node) {
		return true
	}
	alone := func(s replication.Set) bool { return s.K == 0 }
	hasFloor := func(node string) bool { return w.db.Server(node).Has(r.Floor) }
	return !slices.ContainsFunc(r.Sets, alone) && slices.ContainsFunc(copies, hasFloor)
}

// needsVoteOf returns why SAFETY.md#boot keeps h from continuing without a voter, or "".
func (h *Host) needsVoteOf(gone *Host) string {
	if !h.answers() || h.daemon.local.Quorate {
		return ""
	}
	s := h.daemon.state
	justAdded := h.daemon.voters > s.VoterCount() // the state records the voters one entry after Raft
	if !s.Member(gone.name).Voter && !justAdded {
		return ""
	}
	self := s.Member(h.name)
	booted := self.Voter && self.Incarnation.Boot != h.bootID()
	thirdIsOff := slices.ContainsFunc(s.Members, func(m cluster.Member) bool {
		justBooted := m.State == cluster.NodeJoining && h.w.byName[m.Name].ranFor < joinsWithin
		return !m.Voter && (m.Off() || justBooted)
	})
	switch {
	case h.daemon.local.SoleVoter == gone.name:
		return "the sole voter is lost"
	case booted && thirdIsOff && h.w.shape.fencesPower():
		return "a blackout while the third host was off"
	}
	return ""
}
