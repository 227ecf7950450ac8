package vrrp

import (
	"maps"
	"net/netip"
	"time"
)

const (
	// Resigning is the priority by which a master gives up.
	Resigning = 0
	// Lowest is the priority of a degraded router. Every fit router preempts it.
	Lowest = 1
	// Highest is the greatest priority of a router that does not own its addresses.
	Highest = 254

	// missed is how many intervals an advertisement is valid for.
	missed = 3
	// maxRivals bounds the memory that forged source addresses can take.
	maxRivals = 256
	// foreignHandover is how long another implementation gets to remove its addresses after it
	// was preempted. It does not report when it has done so.
	foreignHandover = 20 * time.Millisecond
	// maxLapse is how long after its expiry a master may claim again without listening first.
	maxLapse = time.Second
	// announceGap is the least time between two announcements that rivals cause.
	announceGap = time.Second
)

// Settings are those of one virtual router on this host. They may change between steps.
type Settings struct {
	Source       netip.Addr // of its advertisements; the higher one wins between equal priorities
	Priority     uint8      // while it is fit
	Interval     time.Duration
	Preempt      bool
	PreemptDelay time.Duration
	Patience     time.Duration // before it preempts a degraded master
	Foreign      bool          // peers may run another implementation
}

// Router is this host's part in one virtual router. A Group drives it.
type Router struct {
	Settings

	rivals map[netip.Addr]rival
	listen time.Duration // until then a master may exist that has not been heard

	claimed   bool          // it advertises
	claimedAt time.Duration // when the first advertisement had left
	sending   time.Duration // when the advertisement that is about to leave was decided; 0: none is
	due       time.Duration // of the next advertisement
	valid     time.Duration // until then no backup that heard the last advertisement takes over
	holding   bool

	announcements int
	contested     bool          // neighbours may have learnt a rival's hardware address
	quiet         time.Duration // until then a contest causes no announcement
}

// rival is what another router last advertised.
type rival struct {
	priority uint8
	interval time.Duration
	since    time.Duration // it has had that priority
	valid    time.Duration // until then it may answer for the addresses
	fresh    bool          // heard since the last step
}

// Hear records a valid advertisement of another host. The next Step acts on it.
func (r *Router) Hear(now time.Duration, from netip.Addr, a Advert) {
	old, known := r.rivals[from]
	if !known && len(r.rivals) >= maxRivals {
		return
	}
	heard := rival{priority: a.Priority, interval: a.Interval, since: now, valid: now, fresh: true}
	if a.Priority != Resigning {
		heard.valid += missed * a.Interval
		r.listen = min(r.listen, now)
	}
	if old.priority == a.Priority && now < old.valid {
		heard.since = old.since
	}
	if r.rivals == nil {
		r.rivals = map[netip.Addr]rival{}
	}
	r.rivals[from] = heard
}

// HoldsUntil returns the time until which this host may answer for the addresses, or 0.
func (r *Router) HoldsUntil() time.Duration {
	if !r.holding {
		return 0
	}
	return r.valid
}

// Announcements increases whenever the holder must tell its neighbours of the addresses.
func (r *Router) Announcements() int { return r.announcements }

// HasRival reports whether another host currently claims the addresses.
func (r *Router) HasRival(now time.Duration) bool {
	for _, other := range r.rivals {
		if now < other.valid {
			return true
		}
	}
	return false
}

func (r *Router) expired(now time.Duration) bool { return r.claimed && now >= r.valid }

// skew orders the backups: the higher the priority, the shorter the wait.
func skew(priority uint8, interval time.Duration) time.Duration {
	return interval * time.Duration(256-int(priority)) / 256
}

// takeoverAt returns when a backup claims the addresses unless it hears more. It has had its
// priority since eligible.
func (r *Router) takeoverAt(priority uint8, eligible time.Duration) time.Duration {
	at := r.listen + skew(priority, r.Interval)
	for _, other := range r.rivals {
		end := other.valid
		switch {
		case other.priority >= priority:
		case other.priority == Lowest:
			end = min(end, max(other.since, eligible)+r.Patience)
		case r.Preempt:
			end = min(end, max(other.since, eligible+r.PreemptDelay))
		}
		at = max(at, end+skew(priority, other.interval))
	}
	return at
}

// holdAt returns when a new master may begin to answer. It leaves time to hear a router that
// claimed at the same moment, and waits for a preempted master to resign or expire. A master
// that keeps advertising cannot hear this one, and is not waited for any longer.
func (r *Router) holdAt() time.Duration {
	at := r.claimedAt + min(r.Interval/20, 5*time.Millisecond)
	for _, other := range r.rivals {
		patience := (missed + 1) * other.interval
		if r.Foreign && other.priority != Lowest {
			patience = foreignHandover
		}
		at = max(at, min(other.valid, r.claimedAt+patience))
	}
	return at
}

// outrankedBy reports whether a rival wins against this router's priority.
func (r *Router) outrankedBy(from netip.Addr, other rival, priority uint8) bool {
	return other.priority > priority || other.priority == priority && from.Compare(r.Source) > 0
}

// lead does a master's work, and reports whether an advertisement is due.
func (r *Router) lead(now time.Duration, priority uint8) bool {
	if !r.claimed && now < r.listen { // it has joined a group that was master already
		return false
	}
	for from, other := range r.rivals {
		if other.fresh && !r.outrankedBy(from, other, priority) {
			r.due, r.contested = now, true
		}
	}
	switch {
	case !r.holding && r.claimed && now >= r.holdAt():
		r.holding, r.contested = true, false
		r.announcements++
		clear(r.rivals)
	case r.holding && r.contested && now >= r.quiet:
		r.contested, r.quiet = false, now+announceGap
		r.announcements++
	}
	if r.claimed && now < r.due {
		return false
	}
	r.sending, r.due = now, now+r.Interval
	return true
}

// retreat ends a claim.
func (r *Router) retreat(now time.Duration) {
	r.claimed, r.holding, r.sending, r.listen = false, false, 0, now+missed*r.Interval
}

// age ends a step. A rival is kept for one more interval, which covers every skew.
func (r *Router) age(now time.Duration) {
	maps.DeleteFunc(r.rivals, func(_ netip.Addr, other rival) bool { return now > other.valid+other.interval })
	for from, other := range r.rivals {
		other.fresh = false
		r.rivals[from] = other
	}
}
