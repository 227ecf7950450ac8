package sim

import (
	"math/rand/v2"
	"time"

	"linuxha/internal/cluster/tiebreaker"
)

// withTiebreaker turns a world into one of two nodes with a tie-breaker. Most have watchdogs, and
// half of those have no fence device.
func (s *Shape) withTiebreaker() {
	rng := s.rand(60)
	s.Nodes, s.Witness, s.FullMesh, s.Lying, s.Replication, s.Tiebreaker = 2, false, 0, false, nil, true
	if s.Watchdog = rng.IntN(8) > 0; s.Watchdog && rng.IntN(2) == 0 {
		s.Fencing = false
	}
	if !s.Fencing {
		s.Port, s.Storage, s.Beside, s.Supplies = false, false, false, false
	}
}

var (
	storeKinds = []string{
		"store hangs", "store refuses", "store cut", "store cut", "store slow", "store loses answers", "store writes late", "store writes late",
		"store flaps", "store wiped", "store restored", "store unconfigured", "split at a write", "split at a write",
	}
	// splitKinds make the nodes need the tie-breaker.
	splitKinds = []string{"isolate", "isolate", "isolate one way", "crash", "kill", "pause", "stuck stream", "stuck disk", "restart", "stop", "site"}
)

// storeFaults draws faults of the tie-breaker, and close to most of them one for which it is needed.
func storeFaults(s Shape, length time.Duration, rng *rand.Rand) (faults []Fault) {
	if !s.Tiebreaker {
		return nil
	}
	upTo := func(d time.Duration) time.Duration { return time.Duration(rng.Int64N(int64(d))) }
	draw := func(kinds []string, at, longest time.Duration) Fault {
		host := rng.IntN(2)
		return Fault{At: at, For: 50*time.Millisecond + upTo(longest), Kind: kinds[rng.IntN(len(kinds))], Host: host, Peer: 1 - host, Link: -1, Rate: rng.Float64()}
	}
	for range 1 + rng.IntN(1+int(length/(30*time.Second))) {
		f := draw(storeKinds, upTo(length), []time.Duration{5 * time.Second, 20 * time.Second, time.Minute}[rng.IntN(3)])
		faults = append(faults, f)
		if at := max(0, f.At-2*time.Second+upTo(f.For+4*time.Second)); rng.IntN(4) > 0 && at < length {
			faults = append(faults, draw(splitKinds, at, 15*time.Second))
		}
	}
	return faults
}

// hitStore lets a fault of the tie-breaker happen; false if it is none.
func (w *World) hitStore(f Fault, h *Host) bool {
	during := func(t storeTrouble) { w.ending(f.For, w.troubleStore(t)) }
	sometimes := func(q *tiebreaker.Request) bool { return q.Action == tiebreaker.Swap && w.chance(0.3+0.7*f.Rate) }
	switch f.Kind {
	case "store hangs":
		during(unreachable())
	case "store refuses":
		during(func(_ *Host, _ *tiebreaker.Request, x *fate) { x.refused = true })
	case "store cut":
		during(unreachable(h))
	case "store slow":
		most := time.Duration(f.Rate * float64(tiebreaker.DefaultTimeout))
		during(func(_ *Host, _ *tiebreaker.Request, x *fate) {
			x.lands, x.returns = x.lands+w.between(0, most), x.returns+w.between(0, most)
		})
	case "store loses answers":
		during(func(_ *Host, q *tiebreaker.Request, x *fate) {
			if sometimes(q) {
				x.returns = forever
			}
		})
	case "store writes late":
		during(func(_ *Host, q *tiebreaker.Request, x *fate) {
			if sometimes(q) {
				x.lands += w.between(time.Second, 15*time.Second)
			}
		})
	case "store flaps":
		for at := time.Duration(0); at < f.For; at += w.between(2*time.Second, 8*time.Second) {
			w.ending(at, func() { w.ending(w.between(0, 4*time.Second), w.troubleStore(unreachable())) })
		}
	case "store wiped":
		w.store.data = nil
	case "store restored":
		backup := w.store.data
		w.ending(f.For+10*time.Second, func() {
			if w.mayRestore(backup) {
				w.note("the store is restored")
				w.count("store restored")
				w.store.data = backup
			}
		})
	case "store unconfigured":
		c := w.shape.config()
		c.Tiebreaker = nil
		w.ask(h, apply(c))
		w.ending(f.For, func() { w.ask(h, apply(w.shape.config())) })
	case "split at a write":
		var end func()
		end = w.troubleStore(func(_ *Host, q *tiebreaker.Request, _ *fate) {
			if q.Action == tiebreaker.Swap {
				end()
				w.ending(w.between(0, 20*time.Millisecond), func() { w.cut(f, []int{f.Host}, []int{f.Peer}, true) })
			}
		})
	default:
		return false
	}
	return true
}
