package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/sim/truth"
)

// databaseAddress is the virtual IP of the model database in a world with Shape.PromoteAfter.
const databaseAddress = "p-address"

// gate is the kernel's filter for the model database. It outlives the daemon, and ends with the boot.
type gate struct {
	loaded bool
	until  time.Duration // on the host's boot clock
	life   int           // of the daemon that has loaded it
	// excused is the world's time until which clients may reach a revoked database here.
	excused time.Duration
}

// withRevocation lets the database of a world fail over without fencing. Half of these worlds cannot fence.
func (s *Shape) withRevocation() {
	rng := s.rand(70)
	s.PromoteAfter = []cluster.PromoteAfter{cluster.AfterSealing, cluster.AfterLease}[rng.IntN(2)]
	if !s.Tiebreaker {
		s.Nodes, s.Port = max(s.Nodes, 3), false
	}
	if rng.IntN(2) == 0 {
		s.Fencing, s.Watchdog, s.Port, s.Storage, s.Beside, s.Supplies = false, false, false, false, false, false
	}
	if rng.IntN(2) == 0 {
		s.Resources, s.Group, s.Migrate = 1, 0, false
	}
}

func databaseAddressResource(serves string) cluster.Resource {
	r := primitive(databaseAddress)
	r.Agent, r.Params = cluster.VirtualIPAgent, attributes("p-address-params", "address", "192.0.2.200/24", cluster.ServesParam, serves)
	return r
}

// setGates does what Ready.Gates asks for.
func (h *Host) setGates(gates []event.Gate) {
	if len(gates) == 0 {
		h.gate.loaded, h.gate.life = false, 0
		return
	}
	g := gates[0]
	if h.gate.loaded, h.gate.until = h.gateError == nil, g.Until; h.gate.life != h.life {
		h.gate.life = h.life
		state := event.GateState{Resource: g.Resource, Port: g.Port, Addresses: g.Addresses, Err: h.gateError}
		h.inLife(h.w.between(time.Millisecond, 20*time.Millisecond), func() { h.daemonStep(state) })
	}
	h.checkGate()
}

// gateIsOpen reports whether the host's kernel passes the database's traffic.
func (h *Host) gateIsOpen() bool {
	return h.power && h.resumes <= h.w.now && (!h.gate.loaded || h.clocks().Boot < h.gate.until)
}

func (h *Host) checkGate() {
	if h.w.now > h.gate.excused && h.gateIsOpen() {
		if h.w.volume == nil { // The gate of a volume covers only the address.
			h.w.truth.Exposed(h.w.now, h.name, databaseName)
		}
		h.w.truth.Exposed(h.w.now, h.name, databaseAddress)
	}
}

// excuseGate allows for one lease from a time on, on a slow clock.
func (h *Host) excuseGate(from time.Duration) {
	c := h.w.shape.config()
	h.gate.excused = max(h.gate.excused, from+c.Lease()+c.Lease()/100)
}

// revoked returns Agreed.Revoked for the newest state. Only sealing may leave a lost node its lease.
func (w *World) revoked(s *cluster.State) map[string][]truth.Holder {
	var holders []truth.Holder
	for _, name := range s.RevokedFrom(databaseName) {
		h, m := w.byName[name], s.Member(name)
		holders = append(holders, truth.Holder{Host: name, Boot: m.Incarnation.Boot})
		if index := m.Gate(databaseName).Index; index != h.revokedAt {
			h.revokedAt = index
			if w.count("revoked while " + string(m.State)); w.shape.PromoteAfter == cluster.AfterSealing && m.State != cluster.NodeOnline {
				h.excuseGate(w.now)
			}
			if w.volume != nil {
				w.limitOverlap(m)
			}
		}
	}
	if holders == nil {
		return nil
	}
	return map[string][]truth.Holder{databaseName: holders, databaseAddress: holders, volumeMount: holders, volumeService: holders}
}

// findsDuplicate reports whether a start of the database's address fails because another host answers for it.
func (a *agents) findsDuplicate(op event.Operation) bool {
	return op.Name == databaseAddress && !op.SkipDuplicateCheck && slices.ContainsFunc(a.h.w.hosts, func(o *Host) bool {
		return o != a.h && o.agents.active[databaseAddress] != nil && o.gateIsOpen()
	})
}

// stopClocks pauses a host as a hypervisor may: afterwards, its clocks show no trace of that.
func (h *Host) stopClocks(d time.Duration) {
	if end := h.w.now + d; h.power && h.awake <= h.w.now {
		h.awake, h.resumes, h.clocksResume, h.asOf = end, end, end, h.asOf+d
		h.excuseGate(end)
	}
}

// hangDisk makes the server stand still and every operation on it fail, until the host boots or mend is called.
func (h *Host) hangDisk() (mend func()) {
	h.agents.diskHangs = true
	h.inLife(0, func() { h.daemonStep(event.ResourceNotice{Name: databaseName, Reason: "its disk hangs"}) })
	return func() { h.agents.diskHangs = false }
}

// revocationKinds are faults that strike the primary's host.
var revocationKinds = []string{"isolate", "isolate", "isolate one way", "pause", "kill", "stuck disk", stoppedClocks, hungDataDisk, optionRemoved}

const (
	atPrimary     = "at the primary" // the kind of such a fault; its Text is one of revocationKinds
	stoppedClocks = "stopped clocks"
	hungDataDisk  = "hung data disk"
	optionRemoved = "option removed"
)

func revocationFaults(s Shape, length time.Duration) []Fault {
	return withFaultsAtPrimary(s, length, databaseFaults(s, length), revocationKinds)
}

func withFaultsAtPrimary(s Shape, length time.Duration, faults []Fault, kinds []string) []Fault {
	rng := s.rand(71)
	for range 1 + int(length/(15*time.Second)) {
		f := aimedFault(s, length, rng, kinds)
		f.Kind, f.Text, f.For = atPrimary, f.Kind, time.Duration(500+rng.IntN(12000))*time.Millisecond
		faults = append(faults, f)
	}
	return inOrder(faults)
}

// primary returns the host that the newest record of the database or the volume names, or nil.
func (w *World) primary() *Host {
	if w.volume != nil {
		return w.byName[w.volume.record.Primary]
	}
	return w.byName[w.db.record.Primary.Node]
}

func (w *World) hitPrimary(f Fault) {
	h := w.primary()
	switch {
	case h == nil || !h.power:
	case f.Text == stoppedClocks:
		if !w.shape.Watchdog { // that is outside SAFETY.md#watchdog
			h.stopClocks(f.For)
		}
	case f.Text == hungDataDisk:
		w.ending(f.For, h.hangDisk())
	case f.Text == optionRemoved:
		without := w.shape
		without.PromoteAfter = cluster.AfterFencing
		w.ask(w.hosts[f.Host], apply(without.config()))
		w.ending(f.For, func() { w.ask(w.hosts[f.Peer], apply(w.shape.config())) })
	default:
		f.Kind, f.Text, f.Host = f.Text, "", h.index
		w.begin(f)
	}
}
