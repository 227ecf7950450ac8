package sim

import (
	"cmp"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
)

// Result is what a run showed.
type Result struct {
	Shape     Shape          `json:"shape"`
	Faults    []Fault        `json:"faults,omitempty"`
	Breaches  []truth.Breach `json:"breaches,omitempty"`
	Stats     map[string]int `json:"stats"`
	Events    int            `json:"events"`
	Simulated time.Duration  `json:"simulated"`
	Recovery  time.Duration  `json:"recovery"` // from the last fault's end to all well
	Bound     time.Duration  `json:"bound"`    // what that should not exceed
}

// Failed tells whether a rule was broken.
func (r *Result) Failed() bool { return len(r.Breaches) > 0 }

// Options tune a run.
type Options struct {
	Length     time.Duration // of the hostile part
	RideOut    bool          // inject only faults that must cost nothing
	LostHost   bool          // let one host stay lost while the administrator works on the others
	Database   bool          // give each world a replicated database, and aim some faults at it
	Revocation bool          // likewise, or with Volume a volume, and let it fail over without fencing
	Volume     bool          // give each world a mirrored volume, and aim some faults at it
	Tiebreaker bool          // give each world two nodes and a tie-breaker
	Trace      io.Writer
	Readies    func([]byte) // gets every Ready of every core, encoded

	history history.Follower          // replaces history.Follow
	observe func(*Host, *event.Ready) // gets every Ready of every core
}

// Run makes the run of a seed.
func Run(seed uint64, o Options) *Result {
	if o.RideOut {
		s := rideOutShape(seed)
		return RunFaults(s, rideOutFaults(s, o.Length), o)
	}
	if o.LostHost {
		s := lostHostShape(seed)
		return RunFaults(s, lostHostFaults(s, o.Length), o)
	}
	s, faults := shapeOf(seed), planFaults
	if o.Volume {
		s, faults = volumeShape(seed), volumeFaults
	} else if o.Database || o.Revocation {
		s, faults = databaseShape(seed), databaseFaults
	} else if seed%administeredEvery == 0 && !o.Tiebreaker {
		s.withAdministrator()
		faults = administeredFaults
	} else {
		s.drawStateless()
	}
	if o.Tiebreaker {
		s.withTiebreaker()
	}
	if o.Revocation && o.Volume {
		s.withSealing()
		faults = sealingFaults
	} else if o.Revocation {
		s.withRevocation()
		faults = revocationFaults
	}
	return RunFaults(s, faults(s, o.Length), o)
}

// RunFaults makes the run of a world with the faults given.
func RunFaults(s Shape, faults []Fault, o Options) (r *Result) {
	w := newWorld(s, o.Trace)
	w.readies, w.history, w.observe, w.watch.seeded = o.Readies, o.history, o.observe, true
	r = &Result{Shape: s, Faults: faults, Stats: w.stats, Bound: s.bound(0)}
	defer func() {
		if fault := recover(); fault != nil {
			r.Breaches = append(w.truth.Breaches, truth.Breach{At: w.now, Rule: "panic", Text: fmt.Sprint(fault), Stack: string(debug.Stack())})
			r.Events, r.Simulated = w.events, w.now
		}
	}()
	if w.form() {
		switch {
		case o.RideOut:
			w.rideOut(faults, o.Length)
		case o.LostHost:
			w.workBesideLostHost(faults)
		default:
			w.trouble(faults, o.Length)
		}
		r.Recovery = w.recover()
		r.Bound = s.bound(w.avoided())
		w.loseOneOfThree()
	}
	r.Breaches, r.Events, r.Simulated = w.truth.Breaches, w.events, w.now
	return r
}

// form makes the cluster: the first host begins it, the others join.
func (w *World) form() bool {
	first := w.hosts[0]
	w.nextRaft++
	w.owners[w.nextRaft] = first
	id := event.Identity{Node: first.name, RaftID: w.nextRaft, Lineage: w.lineage, Machine: first.name}
	commands := []cluster.Command{{Init: &cluster.Init{
		Lineage: w.lineage, Config: w.shape.config(), First: cluster.Member{Name: first.name, RaftID: id.RaftID, Links: []string{"l"}},
	}}}
	if w.shape.Admitted {
		commands[0].Init.First.Format = first.format()
		commands = append(commands, w.admitAll()...)
	}
	if w.shape.Volume {
		commands = append(commands, volumeCommand(volumeCreation()))
	}
	p, err := core.Bootstrap(id, &cluster.Entry{Time: epoch, Commands: commands})
	if err != nil {
		panic(err)
	}
	first.disk.apply(p)
	for _, h := range w.hosts {
		h.switchOn()
	}
	if !w.until(2*time.Minute, 50*time.Millisecond, func() bool { return w.well() == "" }) {
		w.stuck("the cluster never formed")
		return false
	}
	if !w.awaitShared() {
		return false
	}
	w.note("=== formed")
	for _, what := range w.shape.kinds() {
		w.count("world " + what)
	}
	for i := range first.daemon.state.Members {
		if m := &first.daemon.state.Members[i]; !m.Voter && !first.daemon.state.IsWitness(m) {
			w.count("satellite")
		}
	}
	return true
}

// admitAll gives all hosts but the first the identity of a member, and returns the commands
// that admit them.
func (w *World) admitAll() []cluster.Command {
	commands := []cluster.Command{{Format: &cluster.FormatChange{Format: w.hosts[0].format()}}}
	for _, h := range w.hosts[1:] {
		member := h.asMember()
		token := cluster.Token{Hash: h.name, Expires: epoch.Add(time.Hour)}
		commands = append(commands, cluster.Command{Token: &token}, cluster.Command{Admit: &cluster.Admit{Member: member, TokenHash: token.Hash}})
		h.disk.apply(&event.Persist{Identity: &event.Identity{Node: h.name, RaftID: member.RaftID, Lineage: w.lineage, Machine: h.name}})
	}
	return commands
}

func (w *World) stuck(what string) {
	if len(w.truth.Breaches) == 0 {
		w.truth.Stuck(w.now, "%s: %s", what, w.well())
	}
}

// trouble lets the faults happen.
func (w *World) trouble(faults []Fault, length time.Duration) {
	startClients(w, 2, 4*time.Second)
	w.lookAfter()
	w.inject(faults, length)
}

// rideOut is trouble for faults that must cost nothing. No client writes all the time: two voters
// can commit only together, so a change is a reason to fence a silent one.
func (w *World) rideOut(faults []Fault, length time.Duration) {
	startClients(w, 0, time.Second)
	w.run(w.now + time.Minute) // nodes that have just joined may still take over services
	w.ridesOut = true
	w.inject(faults, length)
	w.ridesOut = false
}

func (w *World) inject(faults []Fault, length time.Duration) {
	began := w.now
	for _, f := range faults {
		w.after(f.At, func() { w.begin(f) })
	}
	w.run(began + length)
}

// recoveryLimit is how long a cluster may take until all is well once the faults
// are over and its hosts are switched on, unless its agents alone need longer (see bound).
const recoveryLimit = 90 * time.Second

// tidyEvery is how often people clean up what failed while a cluster recovers.
const tidyEvery = 10 * time.Second

// avoided counts the nodes that were fenced too often to be given services.
func (w *World) avoided() int {
	l := w.leader()
	if l == nil {
		return 0
	}
	return len(l.daemon.state.Quarantined(l.clocks().Wall))
}

// bound is how long recovery may take from when all hosts are up and nothing of
// the faults is left: ten dead times, or twice what fencing takes at most. Where
// watchdogs do that, it takes a lease, their time-out and the margin.
// Avoided nodes start nothing while there are others.
func (s *Shape) bound(avoided int) time.Duration {
	d := cluster.Detection{Preset: s.Preset}
	bound := max(10*d.Resolve().DeadTime, 2*s.slowest()) // what agents take is not the cluster's time
	if s.Slow {
		bound = 4 * s.slowest() // a stop, a start, a promotion, and the start of what waits for that
	}
	workers := s.Nodes
	if s.Witness {
		workers--
	}
	if avoided < workers {
		workers -= avoided
	}
	bound += time.Duration(s.Many/(20*workers)) * s.meanStart() // a node starts twenty at once
	if s.Fencing {
		bound = max(bound, 3*s.FenceTime)
	}
	if s.Port || s.Storage { // all nodes are unfenced first, one after the other
		bound = max(bound, time.Duration(s.Nodes)*3*s.FenceTime)
	}
	if s.Supplies { // off, off, on, on
		bound = max(bound, 6*s.FenceTime)
	}
	if s.Supplies || s.Storage { // a new leader waits for as long as a call of the former one can last
		bound += fencingTimeout
	}
	if s.Watchdog {
		c := s.config()
		span := c.Lease() + s.watchdogTimeout()
		bound = max(bound, 2*(span+span/50+time.Second))
	}
	if s.Volume { // an attempt to connect that began during the faults fails, and the next one waits
		bound += volume.ConnectTime + volume.MaxBackoff
	}
	return bound
}

// recover ends all faults and waits until all is well.
func (w *World) recover() time.Duration {
	if len(w.truth.Breaches) > 0 {
		return 0
	}
	w.note("=== faults are over")
	w.healed = true
	w.agent, w.store.troubles = nil, nil
	w.clock.stop = true
	w.devicesWell()
	w.healVolume()
	for l := range w.net.paths {
		for i := range w.net.paths[l] {
			clear(w.net.paths[l][i])
		}
	}
	for _, h := range w.hosts {
		if h.stopped {
			h.kill() // if it still stops, people lose patience
		}
		h.unplugged, h.noGateway, h.disk.full, h.agents.diskHangs = false, 0, false, false
		h.filtered, h.slow, h.lag, h.disk.last, h.disk.fail, h.disk.tear, h.stopped = 0, 0, 0, 0, 0, false, false
		for l := range w.net.paths {
			h.carrier(l, true)
		}
		if h.power && h.daemon == nil {
			h.start()
		}
		if h.supplies == [2]bool{} {
			h.repower()
		}
		h.switchOn()
	}
	healed := w.now
	w.until(2*time.Minute, 100*time.Millisecond, func() bool { return w.quiet(healed) })
	w.note("=== nothing of them is left")
	began, tidy, resumed, early := w.now, -tidyEvery, time.Duration(0), false
	calm, blocked := w.now, w.blocksResource()
	limit := max(recoveryLimit, w.shape.bound(len(w.hosts)-1), w.shape.bound(len(w.hosts)-2))
	if w.shape.Admin != nil {
		limit += workflowLimit
	}
	ok := w.until(limit, 100*time.Millisecond, func() bool {
		// The report of a stop that failed just before can arrive after their first cleanup.
		if !blocked && w.now-calm < time.Second && w.blocksResource() {
			blocked, tidy = true, -tidyEvery
		}
		pause := tidyEvery
		if w.workflow() != "" && tidy > calm {
			pause = stepLimit // each cleanup erases the results that a step waits for
		}
		// People look after what failed, and once more when nodes have reported what failed there.
		if l := w.leader(); l != nil && (w.now-tidy > pause || early && !l.awaitsReport()) {
			tidy, early = w.now, l.awaitsReport()
			w.ask(l, event.Request{Refresh: &cluster.HistoryForget{}}, func(reply event.Reply) {
				if reply.Err != nil {
					tidy = w.now - tidyEvery // they try again
				}
			})
			for _, h := range w.hosts {
				if !drained(l.daemon.state, h.name) {
					w.ask(cmp.Or(w.leader(), l), online(h.name)) // the request before may have ended the leadership
				}
			}
			if s := l.daemon.state; s != nil && s.Stop != nil { // they see that it does not come to an end
				w.ask(l, event.Request{Commands: []cluster.Command{{Stop: &cluster.StopStep{Step: cluster.StopOver}}}})
			}
		}
		// Maintenance or a standby may be committed late. People end it as soon as they see it.
		if l := w.leader(); l != nil && w.now-resumed >= time.Second && l.daemon.state != nil {
			for _, r := range w.resumptions(l.daemon.state) {
				resumed = w.now
				w.ask(l, r)
			}
		}
		if l := w.leader(); w.shape.Admin != nil && l != nil && l.answers() {
			l.endOverride()
		}
		began = max(began, w.started, w.forced) // before, it was for a host to boot, or for people to act
		// After a blackout, that wait shows only once there is a leader.
		waitsByDesign := w.spares() || w.awaitsFormerCall(healed) || w.holdsLinks(healed)
		hasWork := w.pulls() || w.workflow() != ""
		if waitsByDesign || hasWork {
			began = w.now
		}
		return w.well() == ""
	})
	if !ok {
		w.stuck("not well after the faults were over")
	} else if bound := w.shape.bound(w.avoided()); w.now-began > bound {
		w.truth.Stuck(w.now, "well only %v after the faults were over and all were up, %v are allowed", w.now-began, bound)
	}
	recovery := w.now - began
	if ok && w.awaitShared() {
		rested := w.now
		ok = w.until(recoveryLimit, 100*time.Millisecond, func() bool {
			stateLags := w.reporting() || w.unwritable()
			if w.changing() || stateLags || w.fences() { // a cancelled call can reset a host as late as this
				rested = w.now
			}
			return w.now-rested >= 2*time.Second
		})
		if !ok {
			w.stuck("agents or a fencing never come to rest")
		}
		w.truth.Settled(w.now)
		if w.well() == "" { // else a shutdown that was requested earlier has just taken effect
			w.checkStatus()
		}
	}
	for _, h := range w.hosts {
		if h.daemon != nil && h.daemon.state != nil {
			w.clock.checkAll(h, h.daemon.state)
		}
	}
	return recovery
}

// changing tells whether an agent changes something just now.
func (w *World) changing() bool {
	return slices.ContainsFunc(w.hosts, func(h *Host) bool {
		return slices.ContainsFunc(h.agents.runs, func(r *agentRun) bool { return r.op.Action != "monitor" && r.op.Action != "notify" })
	})
}

// awaitsReport tells whether a member has yet to report, as h's state says.
func (h *Host) awaitsReport() bool {
	s := h.daemon.state
	return s == nil || slices.ContainsFunc(s.Members, func(m cluster.Member) bool { return m.State != cluster.NodeOnline })
}

// fences reports whether the leader has a fencing under way.
func (w *World) fences() bool {
	l := w.leader()
	return l != nil && l.daemon.state != nil && slices.ContainsFunc(w.hosts, func(h *Host) bool { return l.daemon.state.OpenFencing(h.name) != nil })
}

// blocksResource reports whether the leader knows of a resource that waits for a cleanup.
func (w *World) blocksResource() bool {
	l := w.leader()
	return l != nil && l.daemon.state != nil && slices.ContainsFunc(l.daemon.state.Culprits, func(c cluster.Culprit) bool { return c.Blocked != "" })
}

// quiet tells whether nothing is left of the faults that ended at a moment: all
// hosts have power and are awake, their daemons run or ask to be admitted, no
// operation, no sync and no call of a fence device from before is under way, as far as
// the cluster can know, and every link that had failed again and again counts once more.
func (w *World) quiet(since time.Duration) bool {
	held := w.now-since <= 10*w.net.dead
	if w.store.pending > 0 || w.db != nil && w.now < w.db.cutUntil {
		return false
	}
	if w.awaitsFormerCall(since) {
		return false
	}
	for _, h := range w.hosts {
		if held && !h.linked() {
			return false
		}
		if !h.power || h.awake > w.now || h.daemon == nil && h.disk.stored.Identity.RaftID != 0 {
			return false
		}
		for _, r := range h.agents.runs {
			if r.began <= since {
				return false
			}
		}
		if len(h.disk.writes) > 0 && h.disk.writes[0].since <= since {
			return false
		}
		if h.power && w.now < h.owed || h.lostAnAnswer() || h.daemon != nil && h.daemon.local != nil && h.daemon.local.Disk.Failed {
			return false
		}
		for _, began := range h.calls {
			if began <= since {
				return false
			}
		}
	}
	return true
}

// awaitsFormerCall tells whether people or a watchdog have ended a lost life while a fence
// device was being called for it, and its successor waits: a leader that was not the
// one then admits it only when a call of the former one can last no longer. It
// waits as long before it readmits a node whose fencing a former leader began (SAFETY.md#readmission).
// No such call outlasts the end of the faults by more than its timeout.
func (w *World) awaitsFormerCall(healed time.Duration) bool {
	if w.now-healed > fencingTimeout+2*fenceSlack {
		return false
	}
	return slices.ContainsFunc(w.hosts, func(h *Host) bool {
		if h.daemon == nil || h.daemon.state == nil {
			return false
		}
		s := h.daemon.state
		return slices.ContainsFunc(s.Fencings, func(f cluster.Fencing) bool {
			m := s.Member(f.Target.Node)
			inherited := f.Caller != h.name || slices.ContainsFunc(h.daemon.fencings, func(o cluster.Fencing) bool { return o.ID == f.ID }) // the former leader may be the same node
			if h.leads() && inherited && m != nil && m.State == cluster.NodeLost && m.Incarnation == f.Target && (f.Result == cluster.FencingFailed && !f.Void || f.Open() && s.MayBeReadmitted(m) && w.returned(f.Target)) {
				return f.Action != cluster.FenceOn
			}
			cutShort := f.Result == cluster.FencingConfirmed || f.Result == cluster.FencingFailed && f.Attempts == 0 && w.shape.Watchdog && inherited
			return cutShort && f.Action != cluster.FenceOn && f.Caller != "" && m != nil && m.State == cluster.NodeFenced && m.Incarnation.Boot == f.Target.Boot
		})
	})
}

// returned tells whether the target of a fencing still runs a daemon in the same boot.
func (w *World) returned(target cluster.Incarnation) bool {
	h := w.byName[target.Node]
	return h.daemon != nil && h.bootID() == target.Boot
}

// spares tells whether a sole voter that has booted gives a former voter time to boot
// before it has that one fenced (SAFETY.md#boot): who has dropped its state, and waits for somebody
// to admit it, cannot be heard.
func (w *World) spares() bool {
	grace := max(10*time.Second, 10*w.net.dead)
	return slices.ContainsFunc(w.hosts, func(h *Host) bool {
		if h.daemon == nil || h.daemon.state == nil || h.boots == 1 || h.led || w.now-h.daemon.began > grace {
			return false
		}
		waits := false
		for i := range h.daemon.state.Members {
			m := &h.daemon.state.Members[i]
			if m.Voter != (m.Name == h.name) {
				return false
			}
			waits = waits || m.Voted && w.byName[m.Name].disk.stored.Identity.RaftID == 0
		}
		return waits
	})
}

// holdsLinks tells whether a link failed again and again until faults ended at a moment,
// for the last time when nothing that was delayed came any more, and does not count yet.
func (w *World) holdsLinks(since time.Duration) bool {
	return w.now-since <= 11*w.net.dead && slices.ContainsFunc(w.hosts, func(h *Host) bool { return !h.linked() })
}

// linked tells whether every link to a peer whose daemon runs counts for h's daemon.
func (h *Host) linked() bool {
	if h.daemon == nil || h.daemon.local == nil {
		return true
	}
	for _, p := range h.daemon.local.Peers {
		if o := h.w.byName[p.Node]; o == nil || o.daemon == nil || p.Counter == 0 {
			continue
		}
		if slices.ContainsFunc(p.Links, func(l event.LinkView) bool { return !l.Up }) {
			return false
		}
	}
	return true
}

// well returns what is not as it should be, or "".
func (w *World) well() string {
	leaders := 0
	for _, h := range w.hosts {
		switch {
		case h.daemon == nil || h.daemon.state == nil || h.daemon.local == nil:
			return h.name + " is not up"
		case len(h.daemon.state.Members) != len(w.hosts):
			return fmt.Sprintf("%s knows %d members", h.name, len(h.daemon.state.Members))
		case !h.daemon.local.Quorate:
			return h.name + " has no quorum"
		}
		for i := range h.daemon.state.Members {
			m := &h.daemon.state.Members[i]
			if m.State != cluster.NodeOnline || m.Incarnation != w.byName[m.Name].daemonSelf() {
				return fmt.Sprintf("%s has %s as %s (%s)", h.name, m.Name, m.State, m.Reason)
			}
		}
		if h.leads() {
			leaders++
		}
	}
	if leaders != 1 {
		return fmt.Sprintf("%d leaders", leaders)
	}
	return cmp.Or(w.workflow(), w.serves())
}

// serves returns which service is not where it should be, or "".
func (w *World) serves() string {
	nodes := len(w.hosts)
	if w.shape.Witness {
		nodes--
	}
	for _, service := range w.shape.services() {
		active, promoted := w.truth.Active(service.Name), 0
		for _, a := range active {
			if a.Promoted {
				promoted++
			}
		}
		instances := 1
		if w.volume != nil && service.Name == volumeName {
			instances = len(w.volume.Nodes)
		} else if service.Anywhere {
			instances = nodes
		}
		switch {
		case len(active) != instances:
			return fmt.Sprintf("%s runs on %v", service.Name, w.truth.Owners(service.Name))
		case promoted != service.Promoted:
			return fmt.Sprintf("%d of %s are promoted", promoted, service.Name)
		}
	}
	return cmp.Or(w.replicates(), w.mirrors())
}

func (h *Host) daemonSelf() cluster.Incarnation {
	if h.daemon == nil {
		return cluster.Incarnation{}
	}
	return h.daemon.self
}

// unwritable reports whether a daemon has yet to find that its disk works again. Its state is old until then.
func (w *World) unwritable() bool {
	hasFailedDisk := func(h *Host) bool { return h.daemon != nil && h.daemon.local != nil && h.daemon.local.Disk.Failed }
	return slices.ContainsFunc(w.hosts, hasFailedDisk)
}
