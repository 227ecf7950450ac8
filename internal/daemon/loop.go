package daemon

import (
	"context"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/link"
)

// How many events are stepped before what the core wants is done, and for how long: who
// has much to take in still answers in time.
const (
	batch     = 256
	batchTime = 10 * time.Millisecond
)

// loop runs the core until it exits or ctx ends. The timer and routine heartbeats are handled by the
// goroutines that notice them, because handing them over would wake a second thread each time.
func (l *coreRun) loop(ctx context.Context) *event.Exit {
	var err error
	if l.timer, err = clock.NewTimer(); err != nil {
		return &event.Exit{Code: 1, Reason: err.Error()}
	}
	exit := l.turn(func() {
		l.handle(l.core.Ready()) // the new incarnation, to be made durable
		l.step(l.runner.Recorded())
		l.step(event.Tick{})
	})
	go l.timer.Run(l.tick)
	for exit == nil && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case s := <-l.stopping:
			l.d.log.Info("asked to stop", "restart", s.Restart)
			exit = l.turn(func() { l.step(s) }, l.drain)
		case e := <-l.events:
			exit = l.turn(func() { l.step(e) }, l.drain)
		case a := <-l.asks:
			exit = l.turn(func() { l.ask(a) }, l.drain)
		case <-l.turnNow:
			exit = l.turn(l.drain)
		}
	}
	l.timer.Close()
	l.turning.Lock()
	defer l.turning.Unlock()
	return l.exit // a last tick may have set it
}

// turn gives the core events, and carries out what it wants. It returns nil unless the core has exited.
// A panic leaves the mutex locked, so that nothing acts on a half-changed core.
func (l *coreRun) turn(steps ...func()) *event.Exit {
	l.turning.Lock()
	l.hear()
	for _, step := range steps {
		step()
	}
	l.handle(l.core.Ready())
	l.d.vitals.LoopTurned()
	if l.deadline != l.armed {
		l.armed = l.deadline
		l.timer.Set(l.deadline)
	}
	exit := l.exit
	l.turning.Unlock()
	return exit
}

// tick takes the turn at the core's deadline. It leaves the queue of events to loop, which keeps their order.
func (l *coreRun) tick() {
	exit := l.turn(func() {
		if late := clock.Mono() - l.armed; l.armed != 0 && late > 0 {
			l.d.measures.loop.add(late)
		}
		l.armed = 0
		l.step(event.Tick{})
	})
	if exit != nil {
		wake(l.turnNow)
	}
}

// receive takes a heartbeat from the links. It never waits for a turn.
func (l *coreRun) receive(link int, p heartbeat.Packet) {
	select {
	case l.heartbeats <- event.HeartbeatReceived{Link: link, Packet: p}:
	default: // the loop stands still
		l.d.measures.dropped.Add(1)
	}
	if !l.hearQuietly() {
		wake(l.turnNow)
	}
}

// hearQuietly steps the heartbeats if the core is at rest, and reports whether it still is afterwards.
func (l *coreRun) hearQuietly() bool {
	if !l.turning.TryLock() {
		return false
	}
	rests := clock.Mono() < l.deadline
	if rests {
		l.hear()
		rests = l.core.RestsUntil() == l.deadline
	}
	l.turning.Unlock()
	return rests
}

// hear steps the heartbeats that wait. They come before other events, as they
// came in: one that is older than a fencing must not seem to follow it.
func (l *coreRun) hear() {
	for range len(l.heartbeats) {
		l.step(<-l.heartbeats)
	}
}

// drain steps what has come meanwhile, as far as a batch goes.
func (l *coreRun) drain() {
	end := clock.Mono() + batchTime
	for range batch {
		if clock.Mono() > end {
			return
		}
		select {
		case e := <-l.events:
			l.hear()
			l.step(e)
		case h := <-l.heartbeats:
			l.step(h)
		default:
			return
		}
	}
}

// step gives the core one event.
func (l *coreRun) step(e event.Event) {
	if p, ok := e.(event.Persisted); ok && p.Err == nil && l.links == nil && l.exit == nil {
		if err := l.connect(); err != nil {
			l.exit = &event.Exit{Code: 1, Reason: err.Error()}
			return
		}
	}
	l.core.Step(clock.Now(), e)
}

// handle does what the core wants. What is slow is begun here and ends elsewhere.
func (l *coreRun) handle(r event.Ready) {
	if r.Gates != nil { // before anything leaves from which others conclude that one is closed
		l.setGates(*r.Gates)
	}
	if r.Heartbeat != nil {
		// A new term has to be in heartbeats before the vote for it leaves.
		l.heartbeat = r.Heartbeat
		if l.links != nil {
			l.links.Send(r.Heartbeat)
		}
	}
	if r.Persist != nil {
		if r.Persist.Identity != nil {
			id := r.Persist.Identity
			l.incarnation = cluster.Incarnation{Node: id.Node, Counter: id.Counter, Boot: id.Boot}
			l.d.identity = *id
		}
		l.d.vitals.SyncBegan()
		l.saves <- r.Persist // there is room: the core has one batch under way at a time
	}
	if l.streams != nil {
		for _, m := range r.Messages {
			l.streams.Send(m)
		}
	}
	l.act(&r)
	if r.State != nil && r.State.Index >= l.stored { // before the answers: who has changed something then sees it
		if r.Local == nil || !r.Local.Borrowed { // this host's own copy may be the newer one
			l.d.copies.note(r.State)
		}
		l.d.view.setState(r.State)
	}
	for _, reply := range r.Replies {
		if answer := l.waiting[reply.ID]; answer != nil {
			delete(l.waiting, reply.ID)
			answer <- reply
		}
	}
	if r.State != nil {
		l.updatePeers(r.State)
		l.runner.Learn(r.State.Revision, &r.State.Config)
		if r.State.Tiebreaker == nil && r.State.Config.Tiebreaker == nil {
			l.tiebreaker.Release()
		}
	}
	if r.Local != nil {
		if r.Local.Quorate {
			l.d.otherKeys.Store(false)
		}
		l.d.view.setLocal(r.Local)
		l.updateLinks(r.Local)
		if l.d.moves.review(l.peers) {
			l.updatePeers(nil)
		}
	}
	l.guard(r.Watchdog)
	for _, line := range r.Trace {
		l.d.log.Info(line)
	}
	if r.Exit != nil && l.exit == nil {
		l.exit = r.Exit
	}
	l.deadline = r.Deadline
}

// act hands operations, fence calls and schedules to those who carry them out.
func (l *coreRun) act(r *event.Ready) {
	for _, op := range r.Operations {
		l.do(func() { l.serving.Run(op) })
	}
	for _, call := range r.Replicas {
		l.do(func() { l.runner.Replicate(call) })
	}
	for _, id := range r.Cancels {
		l.do(func() { l.runner.Cancel(id) })
	}
	for _, call := range r.Fences {
		if !call.Asks() {
			l.d.log.Warn("fencing", "target", call.Target.Node, "action", call.Action, "device", call.Device, "attempt", call.Attempt)
		}
		l.do(func() { l.runner.Fence(call) })
	}
	for _, call := range r.CancelFences {
		l.do(func() { l.runner.CancelFence(call) })
	}
	if r.Survey != nil {
		l.survey(*r.Survey)
	}
	if r.Tiebreaker != nil {
		l.callTiebreaker(*r.Tiebreaker)
	}
	for _, name := range r.Looks {
		l.look(name)
	}
	if r.Preview != nil {
		l.preview.begin(l, r.Preview)
	}
	if r.Schedule != nil {
		l.schedule.begin(l, r.Schedule)
	}
}

func (l *coreRun) do(f func()) {
	select {
	case l.work <- f:
	case <-l.ended:
	}
}

// updatePeers follows the members and their addresses.
func (l *coreRun) updatePeers(state *cluster.State) {
	if state != nil && len(state.Members) > 0 {
		changed := !slices.EqualFunc(l.peers, state.Members, sameAddress)
		before := l.peers
		l.peers = state.Members
		if l.streams != nil {
			l.streams.SetDeadTime(state.Config.Detection.Resolve().DeadTime)
		}
		if !changed {
			return
		}
		l.keepMembers(state.Members)
		for _, m := range before {
			if state.Member(m.Name) == nil && l.streams != nil {
				l.streams.Forget(m.Name)
			}
		}
	}
	if l.links == nil {
		return
	}
	addresses := l.addresses()
	l.links.SetPeers(addresses)
	_, local := l.d.State()
	l.updateLinks(local)
}

func sameAddress(a, b cluster.Member) bool {
	return a.Name == b.Name && a.RaftID == b.RaftID && slices.Equal(a.Links, b.Links)
}

// updateLinks tells the streams which links are heard.
func (l *coreRun) updateLinks(local *event.Local) {
	if l.streams == nil {
		return
	}
	up := map[string]uint8{}
	if local != nil {
		for _, peer := range local.Peers {
			for _, v := range peer.Links {
				if v.Up {
					up[peer.Node] |= 1 << v.Link
				}
			}
		}
	}
	for _, m := range l.peers {
		if m.Name == l.d.settings.Node {
			continue
		}
		if addresses, err := link.ParseAddresses(l.d.moves.linksOf(&m)); err == nil && len(addresses) > 0 {
			l.streams.SetPeer(m.Name, addresses, up[m.Name])
		}
	}
}
