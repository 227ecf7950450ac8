package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// Some faults must cost nothing: the cluster has to ride them out. A run in that mode injects only
// these, one at a time, and fails at the first fencing and the first stop of a service.

// rideOutKinds are those faults, with their durations.
var rideOutKinds = []Fault{
	{Kind: "pause idle", For: 20 * time.Second},
	{Kind: "pause busy", For: 3 * time.Second},    // with a slow fence device only
	{Kind: "network away", For: 25 * time.Second}, // with three voters or more
	{Kind: "disk stall", For: 15 * time.Second},
	{Kind: "all disks stall", For: 15 * time.Second},
	{Kind: "carrier", For: 300 * time.Millisecond},
	{Kind: "busy host", For: 12 * time.Second},
}

// rideOutRest is the time between two of them. It lets links that have failed count again.
const rideOutRest = 15 * time.Second

// rideOutShape draws a world that is promised to ride them out: it has the default detection and
// quorum policy, a device that cuts the power, and no watchdogs.
func rideOutShape(seed uint64) Shape {
	s := shapeOf(seed)
	s.drawStateless()
	s.Nodes = max(s.Nodes, 2)
	s.Preset, s.NoQuorum, s.Fencing, s.Watchdog, s.Many = "normal", "", true, false, 0
	s.Lying, s.Port, s.Storage, s.Beside, s.FenceWait = false, false, false, false, ""
	if s.rand(25).IntN(2) == 0 {
		s.FenceTime = 5 * time.Second
	}
	return s
}

// rideOutFault draws one of the faults that a world has to ride out.
func rideOutFault(s Shape, rng *rand.Rand) Fault {
	kinds := slices.DeleteFunc(slices.Clone(rideOutKinds), func(f Fault) bool {
		return f.Kind == "pause busy" && s.FenceTime < 5*time.Second || f.Kind == "network away" && s.Nodes < 3
	})
	f := kinds[rng.IntN(len(kinds))]
	f.Host, f.Link = rng.IntN(s.Nodes), -1
	return f
}

// rideOutFaults draws the faults of a run in that mode.
func rideOutFaults(s Shape, length time.Duration) (faults []Fault) {
	rng := s.rand(26)
	for at := rideOutRest; ; {
		f := rideOutFault(s, rng)
		f.At = at + time.Duration(rng.Int64N(int64(time.Second)))
		if at = f.At + f.For + rideOutRest; at > length {
			return faults
		}
		faults = append(faults, f)
	}
}

// greyFaults adds one or two of them to every second ordinary run.
func greyFaults(s Shape, length time.Duration, rng *rand.Rand) (faults []Fault) {
	for range rng.IntN(2) * (1 + int(length/(2*time.Minute))) {
		f := rideOutFault(s, rng)
		f.At = time.Duration(rng.Int64N(int64(length)))
		faults = append(faults, f)
	}
	return faults
}

// grey lets a fault of these kinds happen, and tells whether it is one.
func (w *World) grey(f Fault) bool {
	h := w.hosts[f.Host]
	switch f.Kind {
	case "pause idle":
		if idle := w.idleHost(f.Host); idle != nil {
			idle.pause(f.For, w.shape.Gateway) // without a gateway, one of two waits only for a kernel that answers
		}
	case "pause busy":
		h.pause(f.For, false)
	case "network away": // the ports come back within 3 s of each other
		for _, o := range w.hosts {
			away := Fault{Link: -1, For: f.For - w.between(0, 3*time.Second)}
			w.cut(away, []int{o.index}, w.others(o.index), true)
			w.loseGateway(o, away.For)
		}
	case "disk stall":
		w.stallDisk(h, f.For)
	case "all disks stall":
		for _, o := range w.hosts {
			w.stallDisk(o, f.For)
		}
	case "busy host":
		const lag = 200 * time.Millisecond
		h.lag += lag
		w.ending(f.For, func() { h.lag -= lag })
	default:
		return false
	}
	return true
}

// stallDisk lets no write of a host end for a while. A client makes changes meanwhile, since a
// stall only shows when something is written.
func (w *World) stallDisk(h *Host, d time.Duration) {
	h.disk.last = max(h.disk.last, w.now+d)
	w.clock.hurry(w.hosts[w.rng.IntN(len(w.hosts))], time.Second)
}

// idleHost returns the first host from an index on that holds no service, nil if there is none.
func (w *World) idleHost(from int) *Host {
	for i := range w.hosts {
		h := w.hosts[(from+i)%len(w.hosts)]
		if h.daemon == nil || h.daemon.state == nil {
			continue
		}
		s := h.daemon.state
		holds := func(g cluster.Grant) bool {
			return s.Agreed().ServiceOf(g.Resource) != nil && slices.ContainsFunc(g.Holders, func(o cluster.Incarnation) bool { return o.Node == h.name })
		}
		if !slices.ContainsFunc(s.Grants, holds) {
			return h
		}
	}
	return nil
}

// harm notes something that must not happen in that mode.
func (w *World) harm(format string, args ...any) {
	if w.ridesOut {
		w.truth.Needless(w.now, format, args...)
	}
}
