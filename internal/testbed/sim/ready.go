package sim

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/scheduler"
)

// ready does what the core wants done.
func (h *Host) ready() {
	w, d := h.w, h.daemon
	r := d.core.Ready()
	if d.rests && hasWork(&r) {
		panic("a heartbeat has caused work that RestsUntil does not announce")
	}
	d.rests = false
	for _, line := range r.Trace {
		w.note("%s: %s", h.name, line)
	}
	if w.readies != nil {
		h.record(&r)
	}
	if w.observe != nil {
		w.observe(h, &r)
	}
	if r.Gates != nil {
		h.setGates(*r.Gates)
	}
	if r.State != nil {
		if x := r.State.Chronicle.Skipped; x != nil && w.history == nil {
			panic(x.Error) // a daemon survives it, but it is a bug
		}
		d.state = r.State
		w.leavesAlone(r.State)
		w.show(h, r.State)
	}
	if r.Heartbeat != nil {
		h.newBeat(r.Heartbeat)
	}
	h.goBy(&r)
	if w.watching() {
		h.steps(&r)
	}
	if r.Persist != nil {
		h.persist(h.written(r.Persist))
	}
	for i := range r.Messages {
		if report := r.Messages[i].Report; report != nil {
			d.reported = max(d.reported, report.Before)
		}
		if to := w.byName[r.Messages[i].To]; to != nil {
			w.net.message(h, to, r.Messages[i])
		}
	}
	for _, op := range r.Operations {
		h.agents.run(op)
	}
	for _, call := range r.Replicas {
		h.replicate(call)
	}
	for _, id := range r.Cancels {
		h.agents.cancel(id)
	}
	for _, call := range r.Fences {
		h.fence(call)
	}
	for _, call := range r.CancelFences {
		if cancel := h.cancels[callID{call.ID, call.Order}]; cancel != nil {
			cancel()
		}
	}
	if r.Tiebreaker != nil {
		h.askStore(r.Tiebreaker)
	}
	if r.Survey != nil {
		h.survey(r.Survey)
	}
	for _, name := range r.Looks {
		h.look(w.byName[name])
	}
	if r.Preview != nil {
		h.schedule(r.Preview)
	}
	if r.Schedule != nil {
		h.schedule(r.Schedule)
	}
	h.watchdog(r.Watchdog)
	if r.Local != nil {
		if r.Local.Forked != "" && (d.local == nil || d.local.Forked == "") {
			h.w.count("histories that have parted are heard")
			h.w.truth.Parted(h.w.now, h.name, r.Local.Forked)
		}
		d.local = r.Local
		d.self = r.Local.Incarnation
		if r.Local.Term > d.terms && d.state != nil {
			d.fencings = slices.Clone(d.state.Fencings)
		}
		d.terms = max(d.terms, r.Local.Term)
		w.net.linksChanged(h)
	}
	for _, reply := range r.Replies {
		if answer := d.replies[reply.ID]; answer != nil {
			delete(d.replies, reply.ID)
			answer(reply)
		}
	}
	if r.Exit != nil {
		h.exited(r.Exit)
		return
	}
	if h.daemon == d && r.Deadline > 0 {
		h.wakeAt(r.Deadline)
	}
}

// wakeAt plans a Tick for when the core wants one.
func (h *Host) wakeAt(deadline time.Duration) {
	d := h.daemon
	at := h.w.now + h.until(deadline)
	if d.wake > h.w.now && d.wake <= at {
		return // an earlier one is planned; it asks again
	}
	d.wake = at
	h.inLife(at-h.w.now+h.lag, func() {
		if d.wake == at {
			d.wake = 0
			h.daemonStep(event.Tick{})
		}
	})
}

// newBeat gives the heartbeat thread new content; news of whom we hear or follow
// leaves at once.
func (h *Host) newBeat(b *event.Heartbeat) {
	d := h.daemon
	news := d.beat == nil || d.beat.Packet.Term != b.Packet.Term || d.beat.Packet.Leader != b.Packet.Leader || !d.beat.HearsAs(b)
	d.beat = b
	if news && h.w.now-d.lastBeat >= b.Pause() {
		h.round()
	}
}

// blocked returns the nodes whose database instance did not stop, where no device can fence them.
func (w *World) blocked(s *cluster.State) (nodes []string) {
	for i := range s.Members {
		if m := &s.Members[i]; !w.shape.Fencing && m.Attribute("fail-count-database#stop_0") != "" {
			nodes = append(nodes, m.Name)
		}
	}
	for _, c := range s.Culprits {
		if c.Blocked != "" && c.Resource == "database" {
			nodes = append(nodes, c.Blocked)
		}
	}
	return nodes
}

// leavesAlone notes the services that nothing is done with: what could not be stopped,
// and what a node that was only cut off may still run, and what is in maintenance.
func (w *World) leavesAlone(s *cluster.State) {
	for _, name := range w.blocked(s) {
		w.truth.Excuse(name, "database")
	}
	for _, c := range s.Culprits {
		if c.Blocked != "" {
			w.truth.LeftAlone(c.Resource)
		}
	}
	for _, g := range s.Grants {
		if slices.ContainsFunc(g.Holders, func(h cluster.Incarnation) bool { m := s.Member(h.Node); return m != nil && (m.Cut || m.Detached) }) || inMaintenance(s) {
			w.truth.LeftAlone(g.Resource)
		}
	}
}

// schedule runs the scheduler, which takes its time.
func (h *Host) schedule(s *event.ScheduleRequest) {
	h.inLife(h.w.between(time.Millisecond, 8*time.Millisecond), func() {
		plan, err := scheduler.Schedule(s.Config, s.Status, s.Now, scheduler.Options{})
		if err = cmp.Or(s.Err, err); err != nil {
			panic(err) // a daemon survives it, but it is a bug
		}
		h.daemonStep(event.Scheduled{ID: s.ID, Plan: plan})
	})
}

// hasLeft tells whether this node's state says that it has left, with everything stopped.
func (h *Host) hasLeft() bool {
	if h.daemon.state == nil {
		return false
	}
	m := h.daemon.state.Member(h.name)
	return m != nil && m.State == cluster.NodeOffline && m.Incarnation == h.daemon.self
}

// exited deals with a core that ends itself.
func (h *Host) exited(e *event.Exit) {
	w := h.w
	w.note("%s: daemon exits: %s", h.name, e.Reason)
	if e.Reset {
		w.count("reset by the core")
		if e.FalseReport != nil {
			w.count("false report saved")
		}
		w.harm("%s resets itself: %s", h.name, e.Reason)
		w.crash(h, w.between(2*time.Second, 15*time.Second))
		return
	}
	if e.Code == 0 && h.daemon.armed && h.hasLeft() {
		w.truth.Stopped(w.now, h.name, h.bootID(), h.dog.armed)
	}
	h.ended()
	boot := h.boots
	again := func(d time.Duration) {
		w.after(d, func() {
			if h.power && h.boots == boot && !h.stopped {
				h.start()
			}
		})
	}
	switch {
	case e.Rejoin:
		w.count("node dropped its state")
		h.counter, h.records = 0, nil
		if h.disk.stored.Torn == "" {
			h.counter, h.records = h.disk.stored.Identity.Counter, h.disk.stored.Identity.Calls
		}
		former := h.disk.stored.Identity.Lineage.ID
		h.disk.wipe()
		h.disk.former = former
		h.history = e.History
		again(w.between(10*time.Millisecond, 200*time.Millisecond)) // it is the same daemon that asks
	case e.Code != 0 && !h.next && (h.w.format > h.format() || h.storesNewerFormat()):
		h.tooOld(e.Reason)
	case e.Code != 0:
		again(w.between(100*time.Millisecond, time.Second))
	default:
		if !h.stopped {
			again(w.between(50*time.Millisecond, time.Second))
		}
	}
}

// join asks a member to admit this host, and starts with the identity it gets.
func (h *Host) join() {
	w := h.w
	boot := h.boots
	if h.joining == boot {
		return // it has asked already
	}
	h.joining = boot
	h.asksAll()
	retry := func() {
		h.joining = 0
		w.after(w.between(500*time.Millisecond, 2*time.Second), func() {
			if h.power && h.boots == boot && !h.stopped {
				h.start()
			}
		})
	}
	var via *Host
	for _, o := range w.hosts {
		if o != h && o.daemon != nil && o.daemon.state != nil && o.daemon.local != nil && o.daemon.local.Quorate {
			if via = o; w.chance(0.5) {
				break
			}
		}
	}
	if via == nil {
		retry()
		return
	}
	member := h.asMember()
	admit := &cluster.Admit{Member: member}
	commands := []cluster.Command{{Admit: admit}}
	if via.daemon.state.Member(h.name) == nil {
		token := cluster.Token{Hash: h.name, Expires: epoch.Add(w.now + time.Hour)}
		admit.TokenHash = token.Hash
		commands = []cluster.Command{{Token: &token}, {Admit: admit}}
	}
	answered := false
	w.after(w.between(time.Second, 12*time.Second), func() {
		if !answered {
			answered = true // too late: it asks again, though the first may still come true
			w.count("join repeated")
			retry()
		}
	})
	ok := via.request(event.Request{Commands: commands, By: "join"}, func(r event.Reply) {
		if answered {
			return
		}
		answered = true
		if r.Err != nil || !h.power || h.boots != boot || h.disk.stored.Identity.RaftID != 0 {
			w.note("%s: join refused: %v", h.name, r.Err)
			if r.Err != nil && h.power && h.boots == boot && h.format() < w.format {
				h.joining = 0
				h.tooOld(r.Err.Text)
				return
			}
			retry()
			return
		}
		id := event.Identity{Node: h.name, RaftID: member.RaftID, Lineage: via.daemon.state.Lineage, Machine: h.name, Calls: h.records}
		if h.borrowed != nil {
			id.StandbyEnd = h.borrowed.node.StandbyEnd()
		}
		if r.Admitted != nil {
			id.Counter = max(h.counter, r.Admitted.Incarnation.Counter)
		}
		h.disk.apply(&event.Persist{Identity: &id})
		h.joining, h.introduced = 0, via.daemon.state.Members
		h.start()
	})
	if !ok {
		answered = true
		retry()
	}
}

// asMember gives this host a fresh Raft id, and returns the member that it asks to be.
func (h *Host) asMember() cluster.Member {
	w := h.w
	w.nextRaft++
	w.owners[w.nextRaft] = h
	return cluster.Member{Name: h.name, RaftID: w.nextRaft, Links: []string{"l"}, Version: h.version(), Format: h.format(), Incarnation: cluster.Incarnation{Node: h.name, Boot: h.bootID()}}
}

// record gives a Ready to whoever compares runs.
func (h *Host) record(r *event.Ready) {
	c := *r
	var state uint64
	if c.State != nil {
		state = fingerprint(c.State)
	}
	c.State = nil
	data, err := json.Marshal(struct {
		At    time.Duration
		Host  string
		State uint64
		Ready event.Ready
	}{h.w.now, h.name, state, c})
	if err != nil {
		panic(err)
	}
	h.w.readies(data)
}

// hasWork leaves out what only time causes, the renewal of gates and the disk's probe. Those can
// wait for the next tick.
func hasWork(r *event.Ready) bool {
	calls := len(r.Messages) + len(r.Operations) + len(r.Fences) + len(r.Replicas) + len(r.Replies)
	writesLog := r.Persist != nil && len(r.Persist.Entries) > 0
	acts := calls > 0 || r.Schedule != nil || r.Exit != nil
	publishes := r.State != nil || r.Heartbeat != nil
	return acts || writesLog || publishes
}
