package link

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/clock"
)

// realtimePriority is that of the heartbeat thread alone: SCHED_FIFO, of 1 to 99.
const realtimePriority = 10

// rhythm is when heartbeats leave, and what they are sealed with. Only the heartbeat thread uses it.
type rhythm struct {
	alarm  clock.Alarm   // wakes the thread at next
	next   time.Duration // when heartbeats are due; 0: there is nothing to send
	round  uint64
	sealer *sealer
	probes prober
}

// run is the heartbeat thread. It sleeps in the kernel, not on the runtime's
// timers, and sends on time whatever the rest of the daemon does. It must
// take no lock that another goroutine can hold.
func (l *Links) run() {
	runtime.LockOSThread() // for good: the thread ends with this function
	l.raisePriority()
	r := &l.rhythm
	var last time.Duration // when it last sent heartbeats at once
	for !l.closed.Load() {
		kicked := l.sleep()
		if content := l.content.Load(); kicked && content != nil {
			l.sleepOut(last + content.Pause() - clock.Mono())
		}
		now := clock.Mono()
		if kicked {
			r.next, last = now, now
		}
		if r.next != 0 && now >= r.next {
			l.noteDelay(now - r.next)
			l.sendRound(now)
		}
	}
}

// sendRound sends heartbeats and sets the time of the next ones.
func (l *Links) sendRound(now time.Duration) {
	r := &l.rhythm
	defer func() { r.alarm.Set(r.next) }()
	content := l.content.Load()
	if content == nil || content.Packet.Interval <= 0 {
		r.next = 0
		return
	}
	if r.sealer = l.sealerFor(content.Packet.Counter, r.sealer); r.sealer != nil {
		r.round++
		l.beat(r.sealer, content, r.round)
	}
	if r.next += content.Packet.Interval; r.next <= now {
		r.next = now + content.Packet.Interval
	}
}

// sleep waits until heartbeats are due, or the thread is kicked, and says which.
func (l *Links) sleep() (kicked bool) {
	fds := [2]unix.PollFd{{Fd: int32(l.wake), Events: unix.POLLIN}, {Fd: int32(l.rhythm.alarm), Events: unix.POLLIN}}
	awaitInput(&fds)
	if fds[0].Revents == 0 {
		return false
	}
	var count [8]byte
	unix.Read(l.wake, count[:])
	return true
}

// sleepOut waits for d, kicked or not.
func (l *Links) sleepOut(d time.Duration) {
	if d <= 0 {
		return
	}
	timeout := unix.NsecToTimespec(int64(d))
	unix.Nanosleep(&timeout, nil)
}

func (l *Links) noteDelay(d time.Duration) {
	if int64(d) > l.late.Load() {
		l.late.Store(int64(d))
	}
}

// sealerFor returns old, unless the incarnation or the active key has changed.
func (l *Links) sealerFor(counter uint64, old *sealer) *sealer {
	o := l.options
	ring := o.Ring()
	key, _ := ring.Find(ring.Active)
	same := old != nil && old.counter == counter
	if same && old.key == key {
		return old
	}
	aead, err := newAEAD(key, o.Node, counter, l.salt)
	if err != nil {
		o.Log.Error("heartbeats cannot be sealed", "error", err)
		return nil
	}
	s := &sealer{node: o.Node, counter: counter, salt: l.salt, key: key, aead: aead}
	if same {
		s.sent = old.sent // receivers would take numbers that begin anew for replays
	}
	return s
}

// beat sends one heartbeat to every peer on every link.
func (l *Links) beat(s *sealer, content *event.Heartbeat, round uint64) {
	p := content.Packet
	p.SentAt = clock.Boot()
	p.LoopAge, p.SyncAge = l.options.Vitals.ages(p.SentAt)
	p.Sequence = round
	l.sendToAll(s, content, &p, false)
	if l.rhythm.probes.begin(p.SentAt, content) {
		l.sendToAll(s, content, &p, true)
	}
}

// sendToAll sends p to every peer on every link: as it is, or padded to probe the path's MTU.
func (l *Links) sendToAll(s *sealer, content *event.Heartbeat, p *heartbeat.Packet, padded bool) {
	probes := &l.rhythm.probes
	addresses := *l.peers.Load()
	for at, peer := range content.Peers {
		content.Address(p, at)
		if l.options.Vitals.Stream != nil {
			p.StreamAge = l.options.Vitals.Stream(peer)
		}
		for i, to := range addresses[peer] {
			if i >= len(l.sockets) || !to.IsValid() {
				continue
			}
			m, size := probes.latest(i, to), 0
			if padded {
				if m = probes.next(i, l.options.Local[i].Addr(), to); m.size == 0 {
					continue
				}
				size = m.size - headers(to)
			}
			datagram, err := s.seal(i, p, m, size)
			if err != nil {
				l.options.Log.Error("heartbeat cannot be sent", "peer", peer, "error", err)
				return
			}
			l.sockets[i].send(datagram, to)
		}
	}
}

// raisePriority is best effort: without the right to it, heartbeats leave with
// the priority of everything else.
func (l *Links) raisePriority() {
	attr := &unix.SchedAttr{
		Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: realtimePriority,
		Flags: unix.SCHED_FLAG_RESET_ON_FORK,
	}
	if err := unix.SchedSetAttr(0, attr, 0); err != nil {
		l.options.Log.Info("heartbeats are sent without real-time priority", "reason", err)
	}
}
