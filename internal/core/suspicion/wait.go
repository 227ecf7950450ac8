// Package suspicion decides when the fencing of a lost node begins. Until then the node is a
// suspect: it keeps its grants, and its services if it returns. Nothing here decides what counts
// as off, so wrong evidence costs time or a reboot, and never safety (SAFETY.md#suspects).
package suspicion

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/fencing"
)

const (
	// IdleWait is how long a node may be silent when nothing waits for it.
	IdleWait = 30 * time.Second
	// LongestWait is the most when something does.
	LongestWait = 5 * time.Second
	// settleTime is how long others get to return after the observer itself was cut off or stalled.
	settleTime = 5 * time.Second
	// quickDetection is the dead time below which the administrator has chosen speed over patience.
	quickDetection = time.Second
)

// Policy is what the configuration says.
type Policy struct {
	Interval, Dead time.Duration
	Fixed          time.Duration // the wait after the dead time, or settings.AutomaticWait
}

// PolicyOf returns that of a cluster.
func PolicyOf(s *cluster.State) Policy {
	d := s.Config.Detection.Resolve()
	return Policy{Interval: d.Interval, Dead: d.DeadTime, Fixed: s.Agreed().FenceWait}
}

// Evidence is what an observer knows about a suspect.
type Evidence struct {
	Stake
	Device  time.Duration // how long fencing it takes
	Agreed  time.Duration // the same by the committed state alone, which both of two voters have
	NoPower bool          // its fence device says so
	// Rebooting: a call of the observer has just hit a boot that it was not meant for.
	Rebooting bool
	// Disturbed is how long after the silence began the observer was last without a majority or
	// a network, or stalled. Not positive: it was not.
	Disturbed time.Duration
}

// Wait returns for how long a suspect must be silent before its fencing begins.
func (p Policy) Wait(e Evidence) time.Duration {
	if e.NoPower {
		return 0
	}
	return max(p.patience(e), p.settled(e))
}

// RevocationWait is Wait for a database that needs no fence device. disturbed is that of Evidence.
func (p Policy) RevocationWait(disturbed time.Duration) time.Duration {
	return p.Wait(Evidence{Stake: Stake{Exclusive: true, Awaited: true}, Disturbed: disturbed})
}

// patience is the wait of an undisturbed observer. Waiting as long as a recovery would take at
// most doubles the outage of a dead node, and spares a node that is only late.
func (p Policy) patience(e Evidence) time.Duration {
	switch {
	case p.Fixed != settings.AutomaticWait:
		return p.Dead + p.Fixed
	case !e.Awaited || e.Rebooting:
		return max(p.Dead, IdleWait)
	case e.Exclusive && p.Dead < quickDetection:
		return p.Dead
	}
	return max(p.Dead, min(max(e.Device+e.Starts, quickDetection), LongestWait))
}

// settled is when a disturbed observer trusts its own view again.
func (p Policy) settled(e Evidence) time.Duration {
	if e.Disturbed <= 0 || p.Fixed != settings.AutomaticWait {
		return 0
	}
	return e.Disturbed + settleTime
}

// Guesses for a fence device that has never fenced. There are only two, so that both of two
// voters guess the same.
const (
	usualDevice = 5 * time.Second // a BMC
	// A device that reports the power state within localStatus is not behind a network protocol,
	// and is taken to switch within localDevice.
	localStatus = 50 * time.Millisecond
	localDevice = 100 * time.Millisecond
)

// ProvenTime returns how long the first fence device of a node took before; 0: it never fenced.
func ProvenTime(s *cluster.State, node string) (took time.Duration) {
	if routes := fencing.Configured(s, node); len(routes) > 0 {
		took, _ = fencing.Took(s, node, routes[0])
	}
	return took
}

// DeviceTime estimates how long a fence device takes. proven is what it took before, status how
// long it took to report the power state; 0 is unknown.
func DeviceTime(proven, status time.Duration) time.Duration {
	switch {
	case proven > 0:
		return proven
	case status > 0 && status <= localStatus:
		return localDevice
	}
	return usualDevice
}

// Favoured returns the time of a power query as the better of two voters counts it. Each measures
// its own, and only the worse one may take a device for slow that the other takes for fast.
func Favoured(status time.Duration) time.Duration { return max(status/4, 1) }
