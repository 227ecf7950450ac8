// Package traffic decides which nodes get the clients of a service that runs on several. Traffic
// leaves a node only for one that is shown to be Better. That one function serves VRRP, the placement
// of virtual IPs, the balancer, health ports and the guard of planned stops.
//
// A Comparison supplies it with evidence that is newer than the replicated state: a node whose
// checks fail exchanges Results with its peers. The package has no clock or I/O.
package traffic

import "slices"

// Standing is how well one node would serve. The zero value is a node without any fault.
type Standing struct {
	Stopped bool // the service does not run there
	CutOff  bool // clients would not arrive, because of its link, gateway or claim

	Failing []string // the keys of the checks that fail
	Down    bool     // they fail so that it serves no page
	// Closed are the checks, and the ports without one, that peers find closed. Pinned: that may not
	// take traffic away yet, because the fault may be the prober's.
	Closed []string
	Pinned bool

	Outdated bool // its files have not caught up
	Newcomer bool // ... and it has never had the cluster's files
	Doubtful bool // it may be unable to claim the address, or its checks are paused
}

// Better reports whether traffic should leave a for b. After a tie it stays.
func Better(b, a Standing) bool {
	switch {
	case b.isLast():
		return false
	case a.isLast():
		return true
	case b.isRisky(a) && !a.Down:
		return false
	case a.Newcomer && b.isNewer(a) && b.serves(a):
		return true // a's checks may pass on a default page
	}
	there, here := len(b.failures(a)), len(a.failures(b))
	if a.Pinned {
		here = len(a.Failing)
	}
	return there < here || there == here && b.isNewer(a)
}

// Replaces reports whether a planned stop may leave the clients of a to b. In a tie between
// different failures it may not, since that would end a site for no gain.
func Replaces(b, a Standing) bool {
	lost := without(b.failures(a), a.failures(b))
	return Better(b, a) || !Better(a, b) && !b.Stopped && len(lost) == 0
}

func (s Standing) isLast() bool { return s.Stopped || s.CutOff }

// isRisky reports whether a move from holder to s could break the pages that work.
func (s Standing) isRisky(holder Standing) bool { return s.Doubtful || holder.isNewer(s) }

func (s Standing) isNewer(other Standing) bool { return other.Outdated && !s.Outdated }

// serves reports whether s has a working page, and clients reach it as well as they reach other.
func (s Standing) serves(other Standing) bool {
	return !s.Down && len(without(s.Closed, other.Closed)) == 0
}

// failures leaves out the ports that are closed on both nodes: a firewall between the two would
// otherwise hide all their checks.
func (s Standing) failures(other Standing) []string {
	return slices.Concat(s.Failing, without(without(s.Closed, other.Closed), s.Failing))
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(key string) bool { return slices.Contains(some, key) })
}
