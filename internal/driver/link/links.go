// Package link sends and receives heartbeats: sealed datagrams over UDP on each
// of up to eight links. They leave from a thread of their own.
package link

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/core/event"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/keys"
)

// Options say who sends, and from where.
type Options struct {
	Node   string
	Local  []netip.AddrPort  // this node's address on each link
	Ring   func() *keys.Ring // the present one; it must not block
	Vitals *Vitals
	Log    *slog.Logger
	// Received gets each authentic, fresh heartbeat. It must not block.
	Received func(link int, p heartbeat.Packet)
}

// Links are a node's ends of all links.
type Links struct {
	options Options
	sockets []socket
	poller  *poller
	salt    salt
	wake    int // eventfd: wakes the sending thread
	rhythm  rhythm

	content atomic.Pointer[event.Heartbeat]
	peers   atomic.Pointer[map[string][]netip.AddrPort]
	closing sync.Mutex // keeps SendNow from writing to wake while or after it is closed
	closed  atomic.Bool
	late    atomic.Int64  // worst delay of the thread since it was last asked
	refused atomic.Uint64 // datagrams that were not a peer's fresh heartbeat
	foreign atomic.Pointer[Foreign]
	holes   holeFinder

	opener opener // used only by the receiving goroutine
	done   sync.WaitGroup
}

// Open binds the links and begins to receive; nothing is sent before Send.
func Open(o Options) (*Links, error) {
	if n := len(o.Local); n == 0 || n > heartbeat.MaxLinks {
		return nil, fmt.Errorf("open links: %d given, 1 to %d are possible", n, heartbeat.MaxLinks)
	}
	l := &Links{options: o, opener: opener{sessions: map[string]*session{}}}
	rand.Read(l.salt[:]) // never fails
	l.peers.Store(&map[string][]netip.AddrPort{})
	var err error
	if l.wake, err = unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK); err != nil {
		return nil, fmt.Errorf("open links: %w", err)
	}
	if l.rhythm.alarm, err = clock.NewAlarm(); err != nil {
		return nil, errors.Join(fmt.Errorf("open links: %w", err), unix.Close(l.wake))
	}
	for i, local := range o.Local {
		s, err := l.socketFor(local)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open link %d on %s: %w", i, local, err), l.Close())
		}
		l.sockets = append(l.sockets, s)
	}
	if l.poller, err = newPoller(l.sockets); err != nil {
		return nil, errors.Join(fmt.Errorf("open links: %w", err), l.Close())
	}
	l.done.Go(l.receive)
	l.done.Go(l.run)
	return l, nil
}

// socketFor returns the socket of the next link. While a link gets another number it has
// both, so that nodes can change one after the other; the two share a socket.
func (l *Links) socketFor(local netip.AddrPort) (socket, error) {
	first := slices.Index(l.options.Local, local)
	if first == len(l.sockets) {
		return listen(local)
	}
	return socketOf(l.sockets[first].fd)
}

// SetPeers says where each peer listens, by link.
func (l *Links) SetPeers(peers map[string][]netip.AddrPort) {
	l.peers.Store(&peers)
	for _, s := range l.sockets {
		s.makeRoom(len(peers))
	}
}

// Send sets what the thread sends from now on. What others must know soon (a
// new term or leader, whom we hear, a leave, which voters we have synced) is sent at once.
func (l *Links) Send(h *event.Heartbeat) {
	before := l.content.Swap(h)
	if before == nil || !before.HearsAs(h) || urgent(&before.Packet, &h.Packet) {
		l.kick()
	}
}

// SendNow sends the next heartbeats at once, for example because a carrier has returned.
// It does nothing after Close.
func (l *Links) SendNow() {
	l.closing.Lock()
	defer l.closing.Unlock()
	if !l.closed.Load() {
		l.kick()
	}
}

func urgent(old, new *heartbeat.Packet) bool {
	return old.Term != new.Term || old.Leader != new.Leader || old.Leaving != new.Leaving || old.Parted != new.Parted || old.Lineage != new.Lineage || old.Voters != new.Voters ||
		old.Interval != new.Interval || old.Yielded != new.Yielded || old.DiskFailed != new.DiskFailed
}

func (l *Links) kick() {
	one := [8]byte{0: 1}
	unix.Write(l.wake, one[:]) // full only if it is awake already
}

// Delay returns the most that the thread was late since Delay was last called.
func (l *Links) Delay() time.Duration { return time.Duration(l.late.Swap(0)) }

// BlackHoles returns the paths on which a peer's heartbeats arrive and its full-size packets do not.
func (l *Links) BlackHoles() []BlackHole { return l.holes.list(time.Now()) }

// Foreign is who sends heartbeats of another cluster to this node.
type Foreign struct {
	From        netip.Addr
	Since, Last time.Time
}

// Foreign returns the last one that did, nil if nobody has.
func (l *Links) Foreign() *Foreign { return l.foreign.Load() }

// foreignPause is after what time without a foreign heartbeat the next one begins anew.
const foreignPause = 10 * time.Second

func (l *Links) noteForeign(from func() netip.AddrPort) {
	now, known := time.Now(), l.foreign.Load()
	switch {
	case known == nil || now.Sub(known.Last) > foreignPause:
		l.foreign.Store(&Foreign{From: from().Addr(), Since: now, Last: now})
	case now.Sub(known.Last) > time.Second: // a flood costs little
		l.foreign.Store(&Foreign{From: known.From, Since: known.Since, Last: now})
	}
}

// receive reads the links until they are closed.
func (l *Links) receive() {
	if err := l.poller.readAll(l.take, l.readPause); !l.closed.Load() {
		l.options.Log.Error("heartbeats are no longer received", "error", err)
	}
}

// readPause returns for how long heartbeats may wait to be read. In a large cluster, waking up for
// each would cost more than reading them.
func (l *Links) readPause() time.Duration {
	content := l.content.Load()
	if content == nil || len(content.Notes) == 0 {
		return 0
	}
	return min(content.Packet.Interval/2, maxReadPause)
}

// maxReadPause is the most by which that delays the detection of a failure.
const maxReadPause = 50 * time.Millisecond

// take gives a datagram on if it is a peer's fresh heartbeat.
func (l *Links) take(i int, datagram []byte, from func() netip.AddrPort) {
	if local := l.options.Local; len(datagram) > linkAt && int(datagram[linkAt]) < len(local) && local[datagram[linkAt]] == local[i] {
		i = int(datagram[linkAt]) // the socket may be that of two numbers
	}
	l.opener.use(l.options.Ring())
	p, m, err := l.opener.open(i, datagram)
	if err != nil {
		if errors.Is(err, errForeign) {
			l.noteForeign(from)
		}
		// Once is worth a line; a flood is not worth a full disk.
		if count := l.refused.Add(1); count&(count-1) == 0 {
			l.options.Log.Warn("heartbeat refused", "link", i+1, "from", from().String(), "reason", err, "refused", count)
		}
		return
	}
	if p.Node == l.options.Node {
		return
	}
	l.holes.note(i, &p, m, time.Now())
	if !m.padded { // a probe must not count as a sign of life, nor in the loss statistics
		l.options.Received(i, p)
	}
}

// Close ends sending and receiving, and waits until both have ended.
func (l *Links) Close() error {
	l.closing.Lock()
	l.closed.Store(true)
	l.closing.Unlock()
	l.kick()
	var errs []error
	if l.poller != nil {
		errs = append(errs, l.poller.Close())
	}
	l.done.Wait()
	for _, s := range l.sockets {
		errs = append(errs, s.Close())
	}
	return errors.Join(append(errs, unix.Close(l.wake), unix.Close(int(l.rhythm.alarm)))...)
}
