package mirror

import (
	"log/slog"
	"sync"

	"linuxha/internal/driver/esp"
	"linuxha/internal/driver/gate"
)

// clearGate keeps a volume's packets from leaving in clear after another program has deleted the IPsec
// policies, as IKE daemons do when they start or stop. Like the policies, its filters outlast the daemon.
type clearGate struct {
	log *slog.Logger

	// The encryptor's lock guards these.
	loaded *gate.Gate
	path   esp.Path

	mu    sync.Mutex
	fault error
}

// blockClear is a variable so that a test can make it fail.
var blockClear = gate.BlockClear

// block reports a failure by lastFault. The replication goes on, because the policies encrypt it.
func (g *clearGate) block(path esp.Path) {
	if g.loaded != nil && g.path == path {
		return
	}
	if g.loaded != nil { // The fault of an earlier attempt stays until this one has ended.
		g.release()
	}
	restored := func(err error) { g.log.Warn("another program has changed the gate of a volume", "error", err) }
	loaded, err := blockClear(gate.Replication{Own: path.Own, Peer: path.Peer, Port: path.Port}, g.noteFault, restored)
	if err != nil {
		g.noteFault(err)
	}
	g.loaded, g.path = loaded, path
}

func (g *clearGate) admit(port uint16) error {
	g.release()
	return gate.AdmitClear(port)
}

// release leaves the filters in force.
func (g *clearGate) release() {
	if g.loaded != nil {
		g.loaded.Release()
		g.loaded = nil
	}
	g.noteFault(nil)
}

func (g *clearGate) noteFault(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.fault = err
}

// lastFault returns why the gate is not on the interface to the peer, or "".
func (g *clearGate) lastFault() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.fault == nil {
		return ""
	}
	return g.fault.Error()
}
