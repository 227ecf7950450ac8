// Package core makes the decisions of one node, as a deterministic state machine. It is driven like
// a Raft library: Step takes an event, and Ready returns the actions that follow. It has no clock,
// randomness or I/O of its own.
//
// Only the leader runs the code in the files whose names begin with "lead". Every node runs the rest.
// A reference such as SAFETY.md#lease names a rule in docs/internals/SAFETY.md.
package core

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/core/autonomy"
	"linuxha/internal/core/bulletin"
	"linuxha/internal/core/consensus"
	"linuxha/internal/core/event"
	"linuxha/internal/core/executor"
	"linuxha/internal/core/fencing"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/core/lapse"
	"linuxha/internal/core/replica"
	"linuxha/internal/core/suspicion"
	"linuxha/internal/core/transition"
)

// Options are what a Core starts from.
type Options struct {
	Node    string // this node's name
	Boot    string // the kernel's boot id
	Machine string // what the stored state must be bound to; "": not checked
	Version string // of the daemon, for display
	Format  int    // newest format of entries and states that it knows; 0: cluster.Format
	Links   []string
	Seed    uint64 // fresh and random at every start
	Now     event.Time
	Stored  event.Stored
	Peers   []cluster.Member // the members that a joining node may talk to before it has a State
	// FullMesh lets small simulated clusters behave like large ones; 0: fullMesh.
	FullMesh int
	// History lets the simulator replace the availability history; nil: history.Follow.
	History history.Follower
}

// Core is one node.
type Core struct {
	options Options
	now     event.Time
	started time.Duration // Mono
	random  random

	self      cluster.Incarnation
	identity  event.Identity
	disk      disk
	out       event.Ready
	deadline  time.Duration // the last one that Ready returned
	settledAt time.Duration // when settle last ran
	news      bool          // more than routine has happened since the last Ready
	taken     bool          // Step has taken an event that Ready has to settle
	over      bool          // the core has asked to exit, and ignores all further events

	state    *cluster.State
	raft     *consensus.Node
	names    map[uint64]string // node by Raft id, as learned from messages
	number   uint64            // of the last message
	carriers map[int]bool      // links without carrier

	detector  *heartbeat.Detector
	watch     watching
	suspects  suspicion.Cases
	lapses    lapse.Log
	election  election
	lead      leadership
	fences    *fencing.Coordinator
	engine    *transition.Engine
	executor  *executor.Executor
	keeper    *autonomy.Keeper // nil unless this node manages stateless resources by itself
	replicas  *replica.Keeper
	holds     []heartbeat.Address // that this node's speakers hold
	stated    []heartbeat.Address // what it says about its services
	reports   reporting
	schedule  scheduling
	requests  requests
	lease     lease
	board     bulletin.Board
	guard     guard
	leave     leaving
	sent      sentResults
	failover  failover
	two       pairing
	tie       tiebreaking
	solo      solo
	forcing   *forceRequest // nil unless an administrator forces quorum
	fork      *forking      // nil unless a new lineage is about to begin
	boot      certainty
	helping   []*help
	graces    map[string]grace   // announced restarts of daemons, by node
	parted    map[string]parting // by node, the reachable lineages that have diverged from this one
	partedWhy string             // describes those for the administrator
	toldStale time.Duration      // before then, no node is told again that its state is stale

	lastPacket  *event.Heartbeat
	lastLocal   *event.Local
	lastLocalAt time.Duration
	lastGlance  glance
	scratch     struct { // for the next packet, as long as it says what the last one said
		heard []heartbeat.Heard
		peers []string
	}
}

// New returns the Core for one start of the daemon. If the stored state is damaged, missing or copied
// from another machine, New succeeds, and the first Ready asks the daemon to rejoin. If the state has
// a newer format, New fails with cluster.ErrFormat and leaves it unchanged.
func New(o Options) (*Core, error) {
	if o.Node == "" || o.Boot == "" {
		return nil, fmt.Errorf("start core: a node name and a boot id are needed, have %q and %q", o.Node, o.Boot)
	}
	id := o.Stored.Identity
	if id.Node != "" && id.Node != o.Node {
		return nil, fmt.Errorf("start core: the stored state is that of node %s, this is %s: put the right disk or file in its place, or remove it, so that this node rejoins", id.Node, o.Node)
	}
	if o.History == nil {
		o.History = history.Follow
	}
	if o.Format == 0 {
		o.Format = cluster.Format
	}
	c := &Core{
		options: o, now: o.Now, started: o.Now.Mono, random: random(o.Seed),
		identity: id, state: &cluster.State{}, names: map[uint64]string{}, carriers: map[int]bool{},
		fences: fencing.New(), solo: solo{calls: fencing.New()}, graces: map[string]grace{}, parted: map[string]parting{},
	}
	c.engine = transition.New(c.knownTo)
	if err := checkStored(&o); err != nil {
		c.exit(event.Exit{Code: 1, Rejoin: true, Reason: err.Error()})
		return c, nil
	}
	c.boot.restarted = c.identity.Boot == o.Boot
	c.identity.Node, c.identity.Boot, c.identity.Machine = o.Node, o.Boot, o.Machine
	c.identity.Counter++
	c.identity.Peers = slices.SortedFunc(slices.Values(id.Peers), byRaftID)
	c.self = cluster.Incarnation{Node: o.Node, Counter: c.identity.Counter, Boot: o.Boot}
	c.disk.identity = true
	c.closeRecords()
	if err := c.restore(); errors.Is(err, cluster.ErrFormat) {
		return nil, fmt.Errorf("start core: %w", err)
	} else if err != nil {
		c.exit(event.Exit{Code: 1, Rejoin: true, Reason: err.Error()})
		return c, nil
	}
	c.detector = heartbeat.New(o.Node, c.self.Counter, c.times())
	c.detector.Undamped = c.gateNeedsLink
	c.executor = executor.New(c.self)
	c.executor.Follow(c.now, c.state.Agreed())
	c.replicas = replica.New(c.self)
	c.tie.keeper = tiebreaker.NewKeeper(c.self.Counter, c.identity.Tiebreaker)
	return c, nil
}

// checkStored returns an error if the stored state must not be used (SAFETY.md#lost-state).
func checkStored(o *Options) error {
	id := &o.Stored.Identity
	switch {
	case o.Stored.Torn != "":
		return errors.New("the stored state is damaged: " + o.Stored.Torn)
	case o.Stored.Fresh || id.RaftID == 0 || id.Lineage.ID == "":
		return errors.New("there is no stored identity")
	case id.CopiedTo(o.Machine):
		return errors.New("the stored state was copied from another machine")
	}
	return nil
}

// restore brings back state and log from the disk's content.
func (c *Core) restore() error {
	s := &c.options.Stored
	if s.Snapshot != nil && len(s.Snapshot.GetData()) > 0 {
		state, err := cluster.DecodeState(s.Snapshot.GetData(), c.options.Format)
		if err != nil {
			return fmt.Errorf("restore the state: %w", err)
		}
		c.state, c.out.State = state, state // shown though nothing may follow it, as where a sole voter waits
		c.disk.snapAt = s.Snapshot.GetMetadata().GetIndex()
	}
	raft, err := consensus.New(consensus.Start{
		ID: c.identity.RaftID, HardState: s.HardState, Snapshot: s.Snapshot, Entries: s.Entries,
		ElectionTicks: c.electionTicks(), State: c.encodeState,
	})
	if err != nil {
		return err
	}
	c.raft = raft
	return nil
}

func (c *Core) encodeState() ([]byte, error) { return cluster.EncodeState(c.state) }

func (c *Core) monitors() map[string]cluster.Monitor {
	return c.state.Monitors(c.self, c.now.Wall)
}

// memberOfThisBoot returns this node's member if the log records the host's present boot for it, and
// otherwise nil. The recorded incarnation may be an earlier daemon's.
func (c *Core) memberOfThisBoot() *cluster.Member {
	m := c.state.Member(c.self.Node)
	if m == nil || m.Incarnation.Boot != c.self.Boot {
		return nil
	}
	return m
}

// memberOfThisDaemon returns this node's member if the log records this very incarnation, and otherwise nil.
func (c *Core) memberOfThisDaemon() *cluster.Member { return c.memberOf(c.self) }

// memberOf returns the member whose recorded incarnation is i, or nil if there is none.
func (c *Core) memberOf(i cluster.Incarnation) *cluster.Member {
	m := c.state.Member(i.Node)
	if m == nil || m.Incarnation != i {
		return nil
	}
	return m
}

// times returns the detection times in force.
func (c *Core) times() heartbeat.Times {
	d := c.state.Config.Detection.Resolve()
	return heartbeat.Times{Interval: d.Interval, Dead: d.DeadTime, Stall: d.StallTime()}
}

// Step takes one event. Time never goes back between calls. Heartbeats, operation requests, results
// and a leader's messages arrive in bursts, so Step only takes them in, and Ready settles them together.
func (c *Core) Step(now event.Time, ev event.Event) {
	if c.over {
		return
	}
	late := c.detector.Turn(now.Mono, c.deadline)
	if late > 0 {
		c.ranLate(now, late)
	}
	c.now = now
	hadExpired := c.lease.expired
	if !c.disk.first() {
		c.judgeLease() // This comes first, so that a request is not obeyed after the lease has ended.
	}
	routine, taken, crowd := false, false, false
	switch e := ev.(type) {
	case event.Tick: // settle does it
	case event.Recorded:
		c.executor.Begin(now, e)
	case event.HeartbeatReceived:
		routine, taken = !c.heard(e), true
		crowd = c.fromCrowd(e.Packet.RaftID)
	case event.MessageReceived:
		routine = !c.received(e)
		led := c.raft.Leads() && c.raft.Term() == c.lead.term // The end of that must not wait.
		crowd = led && c.fromCrowd(e.Message.RaftID)
		taken = led || e.Message.Results != nil || e.Message.Dispatch != nil
	case event.LinkChanged:
		c.detector.Carrier(now.Mono, e.Link, e.Carrier)
		c.lapses.Carrier(now.Mono, e.Link, e.Carrier)
	case event.Persisted:
		c.persisted(e)
	case event.OperationDone:
		c.executor.Done(now, e.Result)
		taken = true
	case event.ResourceNotice:
		c.executor.Notice(now, e.Name, e.Reason)
	case event.ReplicaInspected:
		c.replicas.Inspected(e)
	case event.ReplicaChanged:
		c.replicas.Changed(e.Name)
	case event.FenceCalled:
		c.fenceCalled(e)
	case event.Scheduled:
		if !c.two.work.Answered(now, e) && (c.keeper == nil || !c.keeper.Answered(now, e, c.self)) {
			c.scheduled(e)
		}
	case event.AddressHeld:
		c.holds, c.lastLocal = e.Update(c.holds), nil
	case event.Stated:
		c.stated, c.lastLocal = e.Flags, nil
	case event.Requested:
		c.requested(e)
	case event.WatchdogState:
		c.watchdogChanged(e)
	case event.GateState:
		c.lease.gates.Changed(e)
	case event.Stopping:
		c.stopping(e)
	case event.Looked:
		c.lookedAt(e)
	case event.Surveyed:
		c.surveyed(e)
	case event.TiebreakerAnswered:
		c.tie.keeper.Answered(tiebreaker.Answer(e))
	}
	if crowd && !routine {
		routine, c.deadline = true, min(c.deadline, max(now.Mono, c.settledAt+gatherNews))
	}
	if routine && late == 0 && hadExpired == c.lease.expired && now.Mono < c.deadline {
		return // Nothing needs a decision before the deadline.
	}
	c.news = true
	if taken && late == 0 {
		c.taken = true
		return
	}
	c.deadline = 0
	c.settle()
}

// settle lets every part look at what has changed, until nothing does.
func (c *Core) settle() {
	if c.over {
		return
	}
	c.taken, c.settledAt = false, c.now.Mono
	c.expireRequests()
	if c.disk.first() {
		return
	}
	c.detector.Tick(c.now.Mono)
	c.reunite()
	for range 50 { // The bound guards against a bug, and is far above what occurs.
		c.drain()
		c.keepWatching()
		c.keepSuspects()
		c.keepAlone()
		if c.fork != nil && c.fork.out {
			break // The present lineage has ended.
		}
		c.elect()
		c.watchLeadership()
		c.submitRecords()
		c.submitStandbyEnd()
		c.reportLapses()
		c.keepGates()
		c.keepReplicas()
		c.keepRequests() // first, so that a leader carries out its own in this turn
		if c.lead.active {
			c.doLead()
		}
		c.keepLease()
		c.keepStateless()
		c.executor.Tick(c.now)
		if c.quorate() {
			c.executor.EndChecks()
		} else {
			c.executor.CheckUnmonitored(c.now, c.monitors)
		}
		c.takeExecutor()
		c.keepWatchdog()
		if !c.more() {
			break
		}
	}
	c.keepLeaving()
	c.keepStopped()
	c.retryDisk()
	if c.over {
		return
	}
	c.compact()
	c.maybePersist()
	c.keepWatching()
	c.beat()
}

// Ready returns what is to be done since the last call.
func (c *Core) Ready() event.Ready {
	if c.taken && !c.over {
		c.deadline = 0
		c.settle()
	}
	if c.executor != nil { // else New has given up
		c.out.Gates = c.steerGates()
	}
	if !c.over {
		c.maybePersist()
		if c.news || c.deadline == 0 {
			c.viewLocal()
			c.deadline = c.nextDeadline()
		}
		c.out.Deadline = c.deadline
	}
	out := c.out
	c.out, c.news = event.Ready{}, false
	return out
}

// RestsUntil implements event.Machine.
func (c *Core) RestsUntil() time.Duration {
	if c.news || c.over || len(c.out.Messages) > 0 {
		return 0
	}
	return c.deadline
}

func (c *Core) trace(format string, args ...any) {
	c.out.Trace = append(c.out.Trace, fmt.Sprintf(format, args...))
}

func (c *Core) exit(e event.Exit) {
	if !e.Reset && c.mayReleaseWatchdog() {
		c.out.Watchdog = event.WatchdogRelease
	}
	c.out.Exit = &e
	c.over = true
	c.dropRequests(e.Reason)
	c.trace("exit: %s", e.Reason)
}

// isWithin reports whether less than a period has passed since a moment on the monotonic clock. The
// moment 0 stands for never.
func (c *Core) isWithin(period, since time.Duration) bool {
	return since > 0 && c.now.Mono-since < period
}

// nextDeadline returns when the core wants to be called at the latest.
func (c *Core) nextDeadline() time.Duration {
	now := c.now.Mono
	next := now + c.detector.Times().Interval
	if c.raft.Leads() {
		next = min(next, now+c.tickInterval())
	}
	sooner := func(t time.Duration) {
		if t > 0 && t < next {
			next = max(t, now+time.Millisecond)
		}
	}
	sooner(c.detector.Deadline(now))
	sooner(c.election.due)
	sooner(c.lead.nextTick)
	sooner(c.disk.lazyDue)
	sooner(c.executor.Deadline())
	sooner(c.replicas.Deadline())
	sooner(c.solo.calls.Deadline())
	sooner(c.suspects.Deadline(now))
	if c.tie.due > now {
		sooner(c.tie.due)
	}
	if c.keeper != nil {
		sooner(c.keeper.Deadline())
	}
	if c.guard.state.Armed {
		sooner(c.guard.nextFeed)
	}
	if c.lead.active {
		sooner(c.lead.due)
		sooner(c.lead.revocations.Deadline())
		sooner(c.engine.Deadline())
		sooner(c.fences.Deadline())
	}
	return next
}

// random is a small generator for jitter and identities (splitmix64).
type random uint64

func (r *random) next() uint64 {
	*r += 0x9e3779b97f4a7c15
	z := uint64(*r)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// id returns 128 random bits as hex digits.
func (r *random) id() string { return fmt.Sprintf("%016x%016x", r.next(), r.next()) }

// upTo returns a duration in [0, limit).
func (r *random) upTo(limit time.Duration) time.Duration {
	if limit <= 0 {
		return 0
	}
	return time.Duration(r.next() % uint64(limit))
}
