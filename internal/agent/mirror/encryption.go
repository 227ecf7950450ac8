package mirror

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/driver/esp"
	"linuxha/internal/host/cadence"
)

// offerPause is the time between two new keys while DRBD cannot connect, or ESP is being tried.
const offerPause = 10 * time.Second

// encryptor keeps the kernel's rules and keys for a volume as package volume directs. It has a loop of its
// own, because it waits for the peer. To the driver, each of its faults looks like a lost link.
//
// The rules outlast a stop of the volume, because a closed socket goes on sending what it has queued.
type encryptor struct {
	in   *instance
	wake chan struct{}
	// peerAsks is true if the peer has asked for a new key.
	peerAsks atomic.Bool

	// These belong to the loop.
	offeredAt time.Time
	keyEpoch  [32]byte // of the last key that has reached the peer; zero if a new key is due
	port      uint16   // 0 while this node has no copy

	mu        sync.Mutex
	connected linkEnds // of DRBD's connection; zero if they are unknown
	passes    bool     // the last probe has reached the peer
	enforced  enforcement
	ruleFault error
	keyFault  error
	gate      clearGate
}

// enforcement is what the kernel was last told.
type enforcement struct {
	path  esp.Path
	stage volume.Stage
}

var rulesOfStage = map[volume.Stage]esp.Rules{
	volume.SendsClear:  {},
	volume.SendsESP:    {Outgoing: true},
	volume.RequiresESP: {Outgoing: true, Incoming: true},
}

func (e linkEnds) path() esp.Path {
	return esp.Path{Own: e.own.Addr(), Peer: e.peer.Addr(), Port: e.own.Port()}
}

func (e *encryptor) loop(ctx context.Context) {
	defer e.releaseGate()
	var lastError string
	for ctx.Err() == nil {
		err := e.round(ctx)
		if err != nil && err.Error() != lastError && ctx.Err() == nil {
			lastError = err.Error()
			e.in.host.Log.Warn("a step of a volume's encryption has failed", "volume", e.in.id, "error", err)
		}
		select {
		case <-cadence.Next(plugin.ReportPause):
		case <-e.wake:
		case <-ctx.Done():
		}
	}
}

func (e *encryptor) releaseGate() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.gate.release()
}

// renewKey has the loop offer a new key at once.
func (e *encryptor) renewKey() {
	e.peerAsks.Store(true)
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

func (e *encryptor) view() volume.Encryption {
	return cluster.VolumeEncryption(e.in.host.State(), e.in.id, time.Now())
}

func (e *encryptor) round(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	view := e.view()
	if own, _ := volume.CopiesOf(view.Record, e.in.host.Node); own.Node == "" {
		return e.leave()
	}
	e.port = uint16(view.Record.Port)
	hasSeenDRBD := e.in.lastSeen().Disk != volume.Unknown
	if !hasSeenDRBD || !e.in.host.Configured(e.in.id) {
		return nil
	}
	ends, err := e.ends(ctx, view.Record)
	if err != nil {
		return err
	}
	if err := e.enforce(ends.path()); err != nil && view.IsWanted {
		return err
	}
	if !view.NeedsKeys() {
		e.noteKeyFault(nil)
		return nil
	}
	keyErr := e.keepKeys(ctx, view, ends.path())
	return errors.Join(keyErr, e.commit(ctx))
}

// leave cleans up after this node has lost its copy.
func (e *encryptor) leave() error {
	if e.port == 0 {
		return nil
	}
	e.mu.Lock()
	e.passes, e.enforced, e.ruleFault, e.keyFault = false, enforcement{}, nil, nil
	e.gate.release()
	e.mu.Unlock()
	err := releasePort(e.in.host, e.port)
	if err == nil || errors.Is(err, errPortIsTaken) {
		e.port, e.keyEpoch = 0, [32]byte{}
		return nil
	}
	return err
}

// ends returns the addresses of DRBD's connection, or else those of the next one. They differ after
// 'ha link change'.
func (e *encryptor) ends(ctx context.Context, record volume.Record) (linkEnds, error) {
	if e.in.lastSeen().Connection != volume.Established {
		return e.in.ends(record)
	}
	e.mu.Lock()
	ends := e.connected
	e.mu.Unlock()
	if ends.own.IsValid() {
		return ends, nil
	}
	setup, err := e.in.kernelSetup(ctx)
	if err != nil {
		return ends, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.connected.own.IsValid() {
		e.connected = setup.ends()
	}
	if !e.connected.own.IsValid() {
		return ends, errors.New("DRBD has lost its connection")
	}
	return e.connected, nil
}

// prepare must succeed before DRBD connects.
func (e *encryptor) prepare(ends linkEnds) error {
	e.mu.Lock()
	e.connected = ends
	e.mu.Unlock()
	return e.enforce(ends.path())
}

// enforce reads the state under the lock, so that no older stage can overwrite a newer one.
func (e *encryptor) enforce(path esp.Path) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	view := e.view()
	if !view.NeedsKeys() {
		e.passes = false
	}
	wanted := enforcement{path, view.Stage(e.passes)}
	isUnchanged := wanted == e.enforced
	if isUnchanged && wanted.stage == volume.SendsClear {
		return nil
	}
	added, err := e.apply(wanted)
	if added && isUnchanged {
		e.in.host.Log.Error("another program has deleted the IPsec policies of a volume; they are restored", "volume", e.in.id)
	}
	e.ruleFault = err
	// A kernel without IPsec must not hold up the end of the encryption.
	isEnding := view.Record.Encrypted && !view.IsWanted
	if err == nil || isEnding {
		e.enforced = wanted
	}
	return err
}

// apply has the gate in force only within the time of the policies, so that a change loses no connection.
func (e *encryptor) apply(wanted enforcement) (added bool, err error) {
	rules := rulesOfStage[wanted.stage]
	if !rules.Outgoing {
		if err := e.gate.admit(wanted.path.Port); err != nil {
			return false, err
		}
		return wanted.path.Enforce(rules)
	}
	if added, err = wanted.path.Enforce(rules); err == nil {
		e.gate.block(wanted.path)
	}
	return added, err
}

// keepKeys offers the peer a new key if one is due.
func (e *encryptor) keepKeys(ctx context.Context, view volume.Encryption, path esp.Path) error {
	sending, accepts, err := path.Keys()
	if err != nil {
		e.noteKeyFault(err)
		return err
	}
	if e.in.view().PeerLost {
		return nil
	}
	_, peer := volume.CopiesOf(view.Record, e.in.host.Node)
	offer := keyOffer{Path: path, Key: esp.NewKey(), InUse: sending}
	hasPaused := time.Since(e.offeredAt) >= offerPause
	if !view.Record.Encrypted {
		if !hasPaused {
			return nil
		}
		return e.try(ctx, offer, peer.Node)
	}

	// Only a connection shows that the keys of the two nodes still match.
	cannotConnect := hasPaused && e.in.lastSeen().Connection == volume.Waiting
	offer.AsksBack = !accepts || cannotConnect
	if e.peerAsks.Swap(false) || offer.AsksBack || sending == 0 {
		e.keyEpoch = [32]byte{}
	}
	if e.keyEpoch != e.currentEpoch() {
		err = e.send(ctx, offer, peer.Node)
	}
	e.noteKeyFault(err)
	return err
}

// currentEpoch changes with the cluster key. Its rotation may follow a break-in, and so renews ESP's keys too.
func (e *encryptor) currentEpoch() [32]byte {
	if secrets := e.in.host.Secrets("volume keys"); len(secrets) > 0 {
		return secrets[0]
	}
	return [32]byte{}
}

// send changes the key and probes with it. After a failure, a new key stays due.
func (e *encryptor) send(ctx context.Context, offer keyOffer, peer string) error {
	epoch := e.currentEpoch()
	e.keyEpoch = [32]byte{}
	if err := offer.send(ctx, e.in.host, peer, e.in.id); err != nil {
		return err
	}
	e.offeredAt = time.Now()
	if err := offer.probe(ctx, e.in.host, peer); err != nil {
		return err
	}
	e.keyEpoch = epoch
	return nil
}

// try finds out whether ESP reaches the peer of a volume that is not encrypted yet, and acts on that.
func (e *encryptor) try(ctx context.Context, offer keyOffer, peer string) error {
	err := e.send(ctx, offer, peer)
	if errors.As(err, new(noAnswer)) {
		return err
	}
	e.mu.Lock()
	e.passes, e.keyFault = err == nil, err
	e.mu.Unlock()
	return errors.Join(err, e.enforce(offer.Path))
}

// commit records the beginning or the end of the encryption, once both nodes are ready for that.
func (e *encryptor) commit(ctx context.Context) error {
	own, _ := e.report()
	peer := e.in.peerReport(e.in.host.State()).Stage
	change, isDue := e.view().NextChange(e.in.host.Node, own, peer)
	if !isDue || !e.in.view().CanCommit {
		return nil
	}
	return e.in.commit(ctx, change, "")
}

// noteKeyFault ignores a peer that does not answer. That is a problem of its own, and shows nothing about ESP.
func (e *encryptor) noteKeyFault(err error) {
	if errors.As(err, new(noAnswer)) {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.keyFault = err
}

// report returns this node's stage, and what keeps it from encrypting.
func (e *encryptor) report() (stage volume.Stage, fault string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := cmp.Or(e.ruleFault, e.keyFault); err != nil {
		fault = err.Error()
	}
	return e.enforced.stage, fault
}
