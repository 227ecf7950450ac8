// Package daemon wires the core to the world: one event loop owns one core, and
// whatever is slow happens elsewhere and comes back as an event. It also makes a
// host a node (init, join) and admits others.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"linuxha/client"
	"linuxha/internal/agent"
	"linuxha/internal/api/forecast"
	"linuxha/internal/api/healthport"
	"linuxha/internal/api/metrics"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/standby"
	"linuxha/internal/driver/link"
	"linuxha/internal/driver/store"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/atomicfile"
)

// Options say which node the daemon is.
type Options struct {
	Root    Root
	Version string
	Log     *slog.Logger
	// FlushLog briefly waits for what Log has queued; may be nil.
	FlushLog func()
	// Tools are the names under which this binary answers agents.
	Tools []string
	// Ready is called once the node takes part, or tries to join afresh; may be nil.
	Ready func()
	// Reload has the daemon start anew from Program while services go on, and returns at once.
	Reload  func()
	Program string
	// HealthSockets are those that the previous daemon has left.
	HealthSockets healthport.Sockets
}

// Daemon is one process. It lives on when its core has to join afresh.
type Daemon struct {
	daemonFeatures

	options     Options
	log         *slog.Logger
	root        Root
	settings    *Settings
	credentials *credentials
	local       []netip.AddrPort
	boot        string
	store       *store.Store
	listener    *stream.Listener
	vitals      link.Vitals
	measures    measures
	forecaster  *forecast.Forecaster
	metrics     http.Handler
	strangers   strangers
	managers    otherManagers
	moves       moves
	view        view
	attributes  attributes
	copies      copies
	testing     sync.Mutex  // held while people test an agent
	otherKeys   atomic.Bool // since the last quorum, a member has answered with keys that this node lacks
	relinking   atomic.Bool // the settings have other links than those in use
	restarts    atomic.Bool // a successor follows this daemon
	stopping    chan event.Stopping
	ended       chan struct{} // closed when Run returns
	ready       sync.Once
	coreRun     atomic.Pointer[coreRun] // the present one; nil between two runs
	outside     atomic.Pointer[outside] // nil unless the daemon asks to be let in
	refused     atomic.Pointer[turnedAway]
	identity    event.Identity // the newest that was written

	ownCertificate ownCertificate
}

// New reads the node's files. Nothing is opened before Run.
func New(o Options) (*Daemon, error) {
	settings, err := ReadSettings(o.Root)
	if err != nil {
		return nil, err
	}
	d := &Daemon{options: o, log: o.Log, root: o.Root, settings: settings, stopping: make(chan event.Stopping, 1), ended: make(chan struct{})}
	if d.credentials, err = readCredentials(o.Root, settings.Node); err != nil {
		return nil, err
	}
	if d.credentials.identity.Node != settings.Node {
		return nil, fmt.Errorf("the certificate belongs to node %s, but the settings belong to %s", d.credentials.identity.Node, settings.Node)
	}
	if d.local, err = link.ParseAddresses(settings.Links); err != nil {
		return nil, err
	}
	if d.boot, err = bootID(); err != nil {
		return nil, err
	}
	d.view.init(settings)
	d.openHealthPorts()
	d.copies.recall = d.recallSecrets()
	d.metrics, d.forecaster = metrics.Handler(d), forecast.New(d)
	return d, nil
}

// Stop asks the node to leave in an orderly way, or, with restart, to end while
// its services go on. It returns at once; Run returns when it is done.
func (d *Daemon) Stop(restart bool) {
	if restart {
		d.restarts.Store(true)
	}
	select {
	case d.stopping <- event.Stopping{Restart: restart}:
	default: // it was asked before
	}
}

// Run lives until the node has left, ctx ends (at once, services go on), or
// something fails.
func (d *Daemon) Run(ctx context.Context) error {
	began := time.Now()
	err := d.run(ctx)
	if isDiskFault(err) {
		d.noteDiskFault(err)
		// systemd gives up on a unit that restarts once a second, and the disk may be repaired later.
		select {
		case <-ctx.Done():
		case <-d.stopping:
		case <-time.After(diskFaultPause - time.Since(began)): // none after a long run: a watchdog may be armed
		}
	}
	return err
}

const diskFaultPause = 2 * time.Second

// diskFault is the end of a core that could not write its state.
type diskFault struct{ error }

// noteDiskFault leaves the reason beside the socket, where clients look if no daemon answers.
func (d *Daemon) noteDiskFault(cause error) {
	text := fmt.Sprintf("it ended at %s because it cannot use the disk that holds %s: %v\n", time.Now().Format(time.DateTime), d.root.path("var/lib/ha"), cause)
	if err := errors.Join(os.MkdirAll(d.root.run(), 0o755), atomicfile.Write(client.ExitNote(d.root.Socket()), []byte(text), 0o644)); err != nil {
		d.log.Warn("cannot record for clients why this daemon exits", "error", err)
	}
}

func isDiskFault(err error) bool {
	is := func(target error) bool { return errors.Is(err, target) }
	return errors.As(err, &diskFault{}) || is(syscall.EIO) || is(syscall.EROFS) || is(syscall.ENOSPC) || is(syscall.EDQUOT)
}

func (d *Daemon) run(ctx context.Context) error {
	if err := makeDirectories(d.root); err != nil {
		return err
	}
	var stored event.Stored
	var err error
	if d.store, stored, err = store.Open(d.root.state()); err != nil {
		return err
	}
	defer d.closing("state", func() error { return d.store.Close() })
	if err := d.checkMemory(&stored); err != nil {
		d.reset(err.Error())
		return err
	}
	if err := d.awaitInterfaces(ctx); err != nil {
		d.log.Info("this daemon ends", "reason", err)
		return nil
	}
	d.openFiles() // the state's lock shows that no other daemon is at work on them
	if d.listener, err = stream.Listen(d.credentials.identity, d.local, d.log); err != nil {
		return err
	}
	defer d.closing("listener", d.listener.Close)
	d.listener.Handle(stream.ProtocolJoin, d.admit)
	d.listener.Handle(stream.ProtocolCheck, d.serveCheck)
	d.listener.Handle(stream.ProtocolHost, d.serveHost)
	d.listener.Handle(stream.ProtocolMember, d.serveMembership)
	d.listener.Handle(stream.ProtocolKeys, d.serveKeys)
	for _, protocol := range featureProtocols {
		d.listener.Handle(protocol, d.serveFeature(protocol))
	}
	d.listener.SetHolders(d.knownKeys())
	d.listener.HandleForeign(d.strangers.met)
	closeAPI, err := d.serveAPI()
	if err != nil {
		return err
	}
	defer d.closing("API", closeAPI)
	orderly := false
	defer func() { // before the socket closes, so that clients wait for the successor
		if orderly && ctx.Err() == nil && d.restarts.Load() {
			d.noteRestart()
		}
	}()
	_ = os.Remove(client.ExitNote(d.root.Socket())) // there is seldom one
	defer close(d.ended)
	defer d.sendAlerts()()
	defer d.serveHealthPorts()()
	running, stop := context.WithCancel(ctx)
	defer stop()
	go d.keepDamped(running)
	go d.keepKeys(running)
	former := d.formerQuorum() // before markAlive overwrites it
	d.view.formerQuorum.Store(&former)
	go d.reportGaps(running, former)
	go d.reportHolds(running)
	go d.markAlive(running)
	go d.watchSilence(running)
	for {
		exit, err := d.live(ctx, stored)
		if err != nil || exit == nil {
			return err
		}
		if !exit.Rejoin {
			if exit.DiskFailed {
				return diskFault{errors.New(exit.Reason)}
			}
			if exit.Code != 0 {
				return errors.New(exit.Reason)
			}
			d.log.Info("this daemon ends", "reason", exit.Reason)
			orderly = true
			return nil
		}
		d.log.Warn("this node is rejoining", "reason", exit.Reason)
		// A counter is never used twice: it is part of what heartbeats are sealed with.
		stored.Identity.Counter = max(stored.Identity.Counter, d.identity.Counter)
		stored.Identity.Calls = d.identity.Calls
		d.isReady()
		stored, err = d.rejoin(ctx, stored, exit)
		if errors.Is(err, errStopped) {
			d.log.Info("this daemon ends", "reason", err)
			orderly = true
			return nil
		}
		if err != nil || ctx.Err() != nil {
			return err
		}
	}
}

// checkMemory refuses to begin in a boot of which all memory is gone, while services run
// that an earlier daemon has started: nobody could tell the cluster of them, and only
// another boot ends them for sure.
func (d *Daemon) checkMemory(stored *event.Stored) error {
	if stored.Identity.RaftID != 0 || !agent.Gone(d.root.run()) {
		return nil
	}
	if left := agent.Left(d.root.run(), d.boot); len(left) > 0 {
		return fmt.Errorf("the state and the records of this boot are gone, and services run here that an earlier daemon has started (%s)", strings.Join(left, ", "))
	}
	return nil
}

// awaitInterfaces waits for those that link-local addresses need. Any other address can
// be bound before it is there: at boot nobody waits for the network.
func (d *Daemon) awaitInterfaces(ctx context.Context) error {
	for _, local := range d.local {
		zone := local.Addr().Zone()
		if _, err := strconv.Atoi(zone); zone == "" || err == nil { // a number is its own index
			continue
		}
		for told := false; ; told = true {
			_, err := net.InterfaceByName(zone)
			if err == nil {
				break
			}
			if !told {
				d.log.Warn("this node waits for a network interface", "interface", zone, "address", local.Addr())
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-d.stopping:
				return errStopped
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
	return nil
}

func (d *Daemon) isReady() {
	_ = os.Remove(d.root.restartNote()) // only a restart leaves one
	if d.options.Ready != nil {
		d.ready.Do(d.options.Ready)
	}
}

func (d *Daemon) closing(what string, close func() error) {
	if err := close(); err != nil {
		d.log.Error("close "+what, "error", err)
	}
}

// begin makes the store one of a node that has just been admitted.
func (d *Daemon) begin(old event.Stored, answer *joinAnswer, end standby.End) (event.Stored, error) {
	if old.Torn != "" {
		if err := d.store.Discard(); err != nil {
			return event.Stored{}, err
		}
	}
	batch := &event.Persist{Reset: true, Identity: answer.identity(old.Identity)}
	batch.Identity.StandbyEnd = end
	if err := d.store.Save(batch); err != nil {
		return event.Stored{}, err
	}
	if err := writeMembers(d.root, answer.Members); err != nil {
		return event.Stored{}, err
	}
	var stored event.Stored
	return stored, stored.Apply(batch)
}

// peersOf are the members that a core without a state may talk to.
func (d *Daemon) peersOf() ([]cluster.Member, error) {
	members, err := readMembers(d.root)
	if err != nil {
		return nil, err
	}
	var peers []cluster.Member
	for _, m := range members {
		if m.Name != d.settings.Node {
			peers = append(peers, m)
		}
	}
	return peers, nil
}
