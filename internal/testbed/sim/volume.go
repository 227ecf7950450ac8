package sim

import (
	"fmt"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/drbdmodel"
)

// volumeName is the primitive of a world's promotable clone. In a world with Shape.Volume, its agent is
// ha:volume, and the first two hosts have its copies.
const volumeName = databaseName

// drbdTimeout is how long DRBD keeps a connection over which no packet passes.
const drbdTimeout = 3 * time.Second

// mirror is the volume of a world.
type mirror struct {
	*drbdmodel.Mirror
	record volume.Record // of the newest state

	cuts     int           // how many faults stop only DRBD's packets
	slowSync int           // how many faults keep a resync from finishing
	passed   time.Duration // when a packet could last pass
	written  time.Duration // when a write was last acknowledged
}

// volumeCreation is the change with which every volume of the simulator begins.
func volumeCreation() volume.Change {
	return volume.Change{Kind: volume.Create, Node: hostName(0), ID: "first", Peer: hostName(1), PeerID: "second", Port: 7788}
}

// createdRecord returns the record that volumeCreation makes.
func createdRecord() volume.Record {
	r, err := volume.Apply(volume.Record{Resource: volumeName}, volumeCreation(), volume.Context{})
	if err != nil {
		panic(err)
	}
	return r
}

// volumeCommand returns an administrator's change as a command.
func volumeCommand(change volume.Change) cluster.Command {
	return cluster.Command{Volume: &cluster.VolumeChange{Resource: volumeName, Change: change, By: "admin"}}
}

func (s *Shape) volumeResource(p cluster.Resource) cluster.Resource {
	p.Agent = cluster.VolumeAgent
	if s.PromoteAfter != "" {
		p.Params = attributes("volume-failover", cluster.PromoteAfterParam, string(s.PromoteAfter))
	}
	return cluster.Resource{ID: "p", Kind: cluster.Clone, Children: []cluster.Resource{p}, Meta: attributes("p-meta", "promotable", "true")}
}

// volumeShape draws a world with a volume: a pair with a fence device, two nodes with watchdogs and a
// witness, or three nodes of which one has no copy.
func volumeShape(seed uint64) Shape {
	s := shapeOf(seed)
	switch s.rand(70).IntN(5) {
	case 0, 1:
		s.Nodes, s.Witness, s.Fencing = 2, false, true
	case 2, 3:
		s.Nodes, s.Witness, s.Watchdog = 3, true, true
	default:
		s.Nodes, s.Witness = 3, false
	}
	s.Lying, s.Port, s.Storage, s.Beside, s.Many, s.FullMesh = false, false, false, false, 0, 0
	return withVolume(s)
}

// withVolume makes a volume the promotable clone of a world. Its record is created in the first entry,
// which needs both members.
func withVolume(s Shape) Shape {
	s.Promotable, s.Volume, s.Admitted = true, true, true
	return s
}

// startVolume lets DRBD and the drivers work, and a client write to every primary.
func (w *World) startVolume() {
	w.volume = &mirror{Mirror: drbdmodel.New(createdRecord())}
	w.after(0, w.advanceVolume)
}

func (w *World) advanceVolume() {
	m := w.volume
	a, b := w.hosts[0], w.hosts[1]
	m.Stalled = m.cuts > 0 || !w.exchangePackets(a, b)
	if !m.Stalled {
		m.passed = w.now
	} else if w.now-m.passed > drbdTimeout {
		m.BreakSession()
	}
	for _, h := range []*Host{a, b} {
		h.checkGate()
		if h.power && h.awake <= w.now {
			h.advanceDRBD()
			h.wakeDriver()
		}
	}
	w.after(w.between(time.Millisecond, 30*time.Millisecond), w.advanceVolume)
}

// exchangePackets reports whether two hosts run, and reach each other.
func (w *World) exchangePackets(a, b *Host) bool {
	bothRun := a.power && b.power && a.awake <= w.now && b.awake <= w.now
	return bothRun && w.net.reaches(a, b) && w.net.reaches(b, a)
}

func (h *Host) advanceDRBD() {
	w, device := h.w, h.drbd()
	for activity := range drbdmodel.Activities {
		isHeldUp := activity == drbdmodel.FinishesResync && w.volume.slowSync > 0
		if !isHeldUp && w.chance(0.5) {
			device.Advance(activity)
			w.checkVolume()
		}
	}
	if device.Write() {
		w.volume.written = w.now
		w.checkVolume()
	}
}

// drbd returns the device of a host, or nil if it has no copy of a volume.
func (h *Host) drbd() *drbdmodel.Node {
	if h.w.volume == nil {
		return nil
	}
	return h.w.volume.Node(h.name)
}

func (w *World) checkVolume() {
	if err := w.volume.Check(); err != nil && len(w.truth.Breaches) == 0 {
		w.truth.LostWrite(w.now, err)
	}
}

// followVolume takes the record from the newest state.
func (w *World) followVolume(s *cluster.State) {
	r := cluster.VolumeRecord(s, volumeName)
	if r == w.volume.record {
		return
	}
	w.volume.record = r
	w.note("record: %+v", r)
	if w.watching() {
		w.step(w.hosts[0], stepReplicates)
	}
}

// mirrors returns what is wrong with the volume when all hosts are up, or "".
func (w *World) mirrors() string {
	m, leader := w.volume, w.leader()
	if m == nil {
		return ""
	}
	if leader == nil || leader.daemon.state == nil {
		return "no node leads"
	}
	// After forced quorum, the newest state may belong to a lineage that was given up.
	record := cluster.VolumeRecord(leader.daemon.state, volumeName)
	if !volume.IsWhole(record) || !m.IsSynchronised() {
		return fmt.Sprintf("the mirror is not whole: %+v, %+v, %+v", record, m.Nodes[0].Status(), m.Nodes[1].Status())
	}
	if w.now-m.written > time.Second {
		return "the volume completes no writes"
	}
	return ""
}

// healVolume ends the faults of the volume.
func (w *World) healVolume() {
	if w.volume == nil {
		return
	}
	w.volume.cuts, w.volume.slowSync = 0, 0
	for _, n := range w.volume.Nodes {
		n.Broken = false
	}
}

var volumeKinds = []string{
	"volume primary crashes", "volume switchover", "volume link cut", "volume link cut", "volume link reset", "volume disk fails",
	"volume disconnects", "volume resync is slow", "volume handler killed", "volume marker lost", "volume grows",
	"volume crash at a step", "volume kill at a step", "volume disk fails at a step",
}

// volumeFaults adds faults that are aimed at the volume to those of every world. Half of them closely
// follow another one, because one fault alone never loses a write.
func volumeFaults(s Shape, length time.Duration) []Fault {
	faults, rng := planFaults(s, length), s.rand(71)
	var previous time.Duration
	for i := range 2 + int(length/(10*time.Second)) {
		f := aimedFault(s, length, rng, volumeKinds)
		f.Host = rng.IntN(2)
		f.Peer = 1 - f.Host
		f.For = time.Duration(50+rng.IntN(10000)) * time.Millisecond
		if i%2 == 1 {
			f.At = min(previous+time.Duration(rng.IntN(5000))*time.Millisecond, length-1)
		}
		previous = f.At
		faults = append(faults, f)
	}
	return inOrder(faults)
}

// hitVolume lets a fault happen if it is one of volumeKinds.
func (w *World) hitVolume(f Fault, h *Host) bool {
	if !slices.Contains(volumeKinds, f.Kind) {
		return false
	}
	m, primary := w.volume, w.byName[w.volume.record.Primary]
	switch f.Kind {
	case "volume primary crashes":
		if primary != nil {
			w.crash(primary, f.For)
		}
	case "volume switchover":
		w.ask(h, switchover(h.name))
	case "volume link cut":
		m.cuts++
		w.ending(f.For, func() { m.cuts-- })
	case "volume link reset":
		m.BreakSession()
	case "volume disk fails":
		h.failVolumeDisk(f.For)
	case "volume disconnects":
		h.drbd().DisconnectGracefully()
	case "volume resync is slow":
		m.slowSync++
		m.BreakSession()
		w.ending(f.For, func() { m.slowSync-- })
	case "volume handler killed":
		h.kill()
		m.BreakSession()
		w.ending(f.For/4, h.drbd().KillHandler)
		w.startAgain(h, f.For/2)
	case "volume marker lost":
		h.drbd().DeleteMarker()
	case "volume grows":
		if primary != nil {
			primary.growVolume()
		}
	default:
		w.hitVolumeAtStep(f, h)
	}
	return true
}

// hitVolumeAtStep breaks the connection, and strikes at one of the steps that follow.
func (w *World) hitVolumeAtStep(f Fault, h *Host) {
	strike := func(*Host, string) {
		switch f.Kind {
		case "volume crash at a step":
			w.crash(h, f.For)
		case "volume kill at a step":
			h.kill()
			w.startAgain(h, f.For)
		default:
			h.failVolumeDisk(f.For)
		}
	}
	w.traps = append(w.traps, &trap{step: stepReplicates, after: w.rng.IntN(12), until: w.now + 15*time.Second, do: strike})
	w.volume.BreakSession()
}

// failVolumeDisk detaches a host's disk, which then cannot be attached for a time.
func (h *Host) failVolumeDisk(d time.Duration) {
	if h.w.healed {
		return
	}
	device := h.drbd()
	h.w.note("%s: the volume's disk fails", h.name)
	h.w.truth.Unseen(h.name, volumeName, true)
	device.LoseDisk()
	device.Broken = true
	h.w.ending(d, func() { device.Broken = false })
	h.inLife(h.w.between(time.Millisecond, 500*time.Millisecond), func() {
		h.daemonStep(event.ResourceNotice{Name: volumeName, Reason: "its disk is detached"})
	})
}
