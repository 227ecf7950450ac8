package daemon

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core"
	"linuxha/internal/core/event"
	"linuxha/internal/daemon/spare"
	"linuxha/internal/driver/carrier"
	"linuxha/internal/driver/clock"
	"linuxha/internal/driver/gate"
	"linuxha/internal/driver/keys"
	"linuxha/internal/driver/link"
	"linuxha/internal/driver/register/caller"
	"linuxha/internal/driver/store"
	"linuxha/internal/driver/stream"
	"linuxha/internal/driver/survey"
	"linuxha/internal/driver/watchdog"
	"linuxha/internal/host/cadence"
)

// coreRun is one run of a core with its drivers. A daemon begins another one when its node rejoins.
type coreRun struct {
	coreFeatures

	d        *Daemon
	core     event.Machine
	stopping <-chan event.Stopping // nil on a borrowed state: Daemon.rejoin stops that
	ended    chan struct{}         // closed when the loop has ended
	working  sync.WaitGroup

	events     chan event.Event
	asks       chan ask
	heartbeats chan event.HeartbeatReceived
	saves      chan *event.Persist
	members    chan []cluster.Member // the newest, to be written down
	work       chan func()           // what touches agents, in order

	runner   *agent.Runner
	duties   []plugin.Duties // of the features
	gates    *gate.Servers
	surveyor *survey.Surveyor

	spare    atomic.Pointer[spare.Findings]  // nil until the first inspection
	watchdog atomic.Pointer[watchdog.Device] // nil: none is armed
	// watchdogUnverified is set if the options of the armed watchdog are unknown.
	watchdogUnverified atomic.Bool
	links              *link.Links                // nil until the incarnation is durable
	beats              atomic.Pointer[link.Links] // links, for readers outside the loop
	streams            *stream.Streams            // likewise

	tiebreaker *caller.Caller
	reportNow  chan struct{} // wakes publishReports
	inspectNow chan struct{} // wakes watchSpare
	turnNow    chan struct{} // wakes loop
	tellNow    chan struct{} // wakes tellTroubles

	turning     sync.Mutex // guards the core and the fields below
	timer       *clock.Timer
	incarnation cluster.Incarnation
	stored      uint64           // the commit index on the disk: states before it are the past, and not shown
	heartbeat   *event.Heartbeat // the newest
	peers       []cluster.Member // whom there are addresses of
	waiting     map[uint64]chan event.Reply
	nextRequest uint64
	schedule    scheduling
	preview     scheduling
	released    bool // the core wants the watchdog released
	exit        *event.Exit
	deadline    time.Duration // of the core, on Mono; 0: none
	armed       time.Duration // the deadline that the timer is set to; 0: none
}

// Lengths of the queues into the loop.
const (
	eventQueue     = 4096
	heartbeatQueue = 1024
	workQueue      = 4096
)

// lastWords is how long a daemon that ends waits for its last messages to arrive: who misses
// the announcement of a restart takes the silence for a loss.
const lastWords = 500 * time.Millisecond

// live runs one core on what is stored, until it exits or ctx ends (then nil).
func (d *Daemon) live(ctx context.Context, stored event.Stored) (*event.Exit, error) {
	peers, err := d.peersOf()
	if err != nil {
		return nil, err
	}
	var seed [8]byte
	rand.Read(seed[:]) // never fails
	c, err := core.New(core.Options{
		Node: d.settings.Node, Boot: d.boot, Machine: machineID(), Version: d.options.Version, Links: d.settings.Links,
		Now: clock.Now(), Seed: binary.BigEndian.Uint64(seed[:]), Stored: stored, Peers: peers,
	})
	if err != nil {
		return nil, err
	}
	l := d.newCoreRun(c)
	l.peers, l.stored, l.stopping = peers, stored.HardState.GetCommit(), d.stopping
	return l.run(ctx, stored.Identity.Boot == d.boot)
}

func (d *Daemon) newCoreRun(c event.Machine) *coreRun {
	l := &coreRun{
		d: d, ended: make(chan struct{}), core: c,
		events: make(chan event.Event, eventQueue), heartbeats: make(chan event.HeartbeatReceived, heartbeatQueue),
		saves: make(chan *event.Persist, 1), work: make(chan func(), workQueue), members: make(chan []cluster.Member, 1),
		waiting: map[uint64]chan event.Reply{}, asks: make(chan ask), reportNow: make(chan struct{}, 1),
		inspectNow: make(chan struct{}, 1), tellNow: make(chan struct{}, 1), turnNow: make(chan struct{}, 1),
	}
	l.gates, l.tiebreaker = l.newGates(), caller.New()
	return l
}

// run drives the core until it exits or ctx ends. restarted: another daemon has run in this boot.
func (l *coreRun) run(ctx context.Context, restarted bool) (_ *event.Exit, err error) {
	d := l.d
	tasks, endTasks := context.WithCancel(context.Background())
	defer endTasks()
	if err := l.openServing(tasks); err != nil {
		return nil, err
	}
	l.runner, err = agent.New(agent.Options{
		Node: d.settings.Node, Run: d.root.run(), Boot: d.boot, Restarted: restarted, Links: d.settings.Links, Tools: d.root.tools(), Log: d.log,
		MountBaselines: d.root.mountBaselines(),
		Results: func(r event.Result) {
			l.serving.Ended(r)
			l.post(event.OperationDone{Result: r})
		},
		Fenced:      func(f event.FenceCalled) { l.post(f) },
		Inspected:   func(i event.ReplicaInspected) { l.post(i) },
		Secrets:     func(purpose string) [][32]byte { return d.credentials.ring().Derive(purpose) },
		Granted:     d.granted,
		HoldFiles:   d.files.Hold,
		Compare:     l.serving.Compare,
		Restarting:  d.restarts.Load,
		Daemon:      l.node(),
		Checks:      l.serving.Checks(),
		Health:      l.serving.Health,
		GatewayLost: l.serving.GatewayLost,
	})
	if errors.Is(err, agent.ErrNotKnown) {
		d.reset(err.Error())
	}
	if err != nil {
		return nil, err
	}
	l.surveyor = survey.New(d.linkAddresses(), l.virtualIPs, d.log)
	for _, feature := range l.openFeatures() {
		l.duties = append(l.duties, feature.Duties())
	}
	if err := checkProtocols(l.duties); err != nil {
		return nil, err
	}
	d.view.forget()
	d.vitals.LoopTurned()
	d.vitals.SyncEnded()
	d.coreRun.Store(l)
	l.startTasks(tasks)
	l.working.Go(l.save)
	l.working.Go(l.runWork)
	l.working.Go(l.writeDown)
	l.working.Go(l.keepDeadlines)
	l.working.Go(l.copyConfiguration)
	l.working.Go(l.tellTroubles)
	l.working.Go(l.publishReports)
	l.working.Go(func() { l.gates.Run(l.ended) })
	go l.watchSpare()
	go l.watchManagers()
	go l.raiseFalseReport()
	exit := l.loop(ctx)
	if exit != nil && exit.Reset {
		if exit.FalseReport != nil {
			d.saveFalseReport(exit.FalseReport)
		}
		d.reset(exit.Reason)
	}
	d.coreRun.Store(nil)
	close(l.ended)
	endTasks()
	if exit != nil && !exit.Rejoin && l.streams != nil {
		l.streams.Flush(lastWords)
	}
	l.close()
	return exit, nil
}

// close ends the drivers of this run of the core; services go on.
func (l *coreRun) close() {
	if l.links != nil {
		l.d.closing("links", l.links.Close)
	}
	if l.streams != nil {
		l.streams.Close()
	}
	l.runner.Close()
	l.serving.Close()
	l.working.Wait()
	l.tiebreaker.Release()
	if l.released {
		l.releaseWatchdog() // it was being armed when it was to be released
	}
	if device := l.watchdog.Load(); device != nil {
		l.d.closing("watchdog", device.Abandon) // it goes on counting: the next run arms it again
	}
	for _, answer := range l.waiting {
		answer <- event.Reply{Err: stopped()}
	}
}

// post gives the loop an event. It does not wait for a loop that has ended.
func (l *coreRun) post(e event.Event) {
	select {
	case l.events <- e:
	case <-l.ended:
	}
}

// save makes batches durable, one after the other.
func (l *coreRun) save() {
	for {
		select {
		case <-l.ended:
			return
		case batch := <-l.saves:
			began := time.Now()
			err := l.d.store.Save(batch)
			l.d.vitals.SyncEnded()
			l.d.measures.sync.add(time.Since(began))
			if err != nil {
				l.d.log.Error("the state cannot be written", "error", err)
			}
			l.post(event.Persisted{Seq: batch.Seq, Err: err, Retries: store.IsFull(err), NoRoom: l.d.store.NoRoom()})
			if store.IsFull(err) {
				l.saveWhenFreed(batch)
			}
		}
	}
}

// saveWhenFreed repeats a batch for as long as the disk is full.
func (l *coreRun) saveWhenFreed(batch *event.Persist) {
	for {
		select {
		case <-l.ended:
			return
		case <-time.After(diskFaultPause):
		}
		if err := l.d.store.Retry(batch); !store.IsFull(err) {
			l.post(event.Persisted{Seq: batch.Seq, Err: err})
			return
		}
	}
}

// runWork does what the loop asks of agents: it writes files, so the loop does
// not wait for it, and one order comes after the other.
func (l *coreRun) runWork() {
	for {
		select {
		case <-l.ended:
			return
		case f := <-l.work:
			f()
		}
	}
}

// connect opens the network once the incarnation is durable: nothing leaves
// before.
func (l *coreRun) connect() error {
	d := l.d
	var err error
	l.streams = stream.New(stream.Options{
		Self: l.incarnation, Identity: d.credentials.identity, Local: d.local, DeadTime: l.detection().DeadTime, Log: d.log,
		Received: func(peer string, m event.Message) { l.post(event.MessageReceived{Peer: peer, Message: m}) },
		Allowed:  d.allowed,
	}, d.listener)
	d.vitals.Stream = l.streams.Age
	l.links, err = link.Open(link.Options{
		Node: d.settings.Node, Local: d.local, Ring: d.credentials.ring, Vitals: &d.vitals, Log: d.log,
		Received: l.receive,
	})
	if err != nil {
		return fmt.Errorf("open the node's links: %w", err)
	}
	l.beats.Store(l.links)
	l.updatePeers(nil)
	if l.heartbeat != nil {
		l.links.Send(l.heartbeat)
	}
	l.working.Go(l.watchCarriers)
	l.working.Go(l.announceMove)
	d.forgetLoan()
	d.isReady()
	d.log.Info("this node takes part", "node", l.incarnation.Node, "incarnation", l.incarnation.Counter, "links", d.settings.Links)
	return nil
}

// context ends with this run of the core.
func (l *coreRun) context() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-l.ended:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// linkAddresses returns this node's address on each link.
func (d *Daemon) linkAddresses() []netip.Addr {
	addresses := make([]netip.Addr, len(d.local))
	for i, a := range d.local {
		addresses[i] = a.Addr()
	}
	return addresses
}

func (l *coreRun) watchCarriers() {
	ctx, cancel := l.context()
	defer cancel()
	addresses := l.d.linkAddresses()
	for ctx.Err() == nil {
		err := carrier.Watch(ctx, addresses, func(i int, up bool) {
			if !up {
				l.d.log.Warn("a link has no carrier, or its address is gone", "link", i+1, "address", addresses[i].String())
			} else {
				l.links.SendNow()
			}
			l.post(event.LinkChanged{Link: i, Carrier: up})
		})
		if err != nil {
			l.d.log.Error("carrier monitoring is interrupted", "error", err)
		}
		cadence.Sleep(ctx, rejoinPause)
	}
}

// allowed refuses a peer that joined with another key than it shows.
func (d *Daemon) allowed(peer string, certificate *x509.Certificate) error {
	state, _ := d.State()
	if m := state.Member(peer); m != nil && m.CertHash != "" && m.CertHash != keys.Hash(certificate) {
		return fmt.Errorf("%s presents a key that differs from the one it joined with", peer)
	}
	return nil
}

// addresses returns where each peer listens, by link.
func (l *coreRun) addresses() map[string][]netip.AddrPort {
	out := map[string][]netip.AddrPort{}
	for _, m := range l.peers {
		addresses, err := link.ParseAddresses(l.d.moves.linksOf(&m))
		if err != nil {
			l.d.log.Error("a member's addresses cannot be used", "node", m.Name, "error", err)
			continue
		}
		if m.Name != l.d.settings.Node {
			out[m.Name] = addresses
		}
	}
	return out
}

// keepMembers has it written down whom to ask when the state is lost.
func (l *coreRun) keepMembers(members []cluster.Member) {
	select {
	case <-l.members: // what was not written yet is out of date
	default:
	}
	l.members <- members // there is room: only a turn puts something in
}

// writeDown writes down the members as they change.
func (l *coreRun) writeDown() {
	for {
		select {
		case members := <-l.members:
			l.writeMembers(members)
		case <-l.ended:
			select {
			case members := <-l.members: // whom to ask now, if the node has to join afresh
				l.writeMembers(members)
			default:
			}
			return
		}
	}
}

func (l *coreRun) writeMembers(members []cluster.Member) {
	if err := writeMembers(l.d.root, members); err != nil {
		l.d.log.Error("cannot save the list of members", "error", err)
	}
}

// detection returns the times in force.
func (l *coreRun) detection() cluster.Detection {
	state, _ := l.d.State()
	return state.Config.Detection.Resolve()
}
