package revocation

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Evidence is what the leader knows about a member beyond the log.
type Evidence struct {
	// Patience is how much longer it may be silent before it is taken for dead.
	Patience time.Duration
	// Alive is true if it gives a sign of life, so that only the end of its lease is a reason to act.
	Alive bool
	// Applied is the index up to which it has applied the log.
	Applied uint64
}

// Timer decides when the leader of one term revokes. The zero value is ready for use.
type Timer struct {
	since map[wait]time.Duration // on the boot clock
	next  time.Duration
}

// wait is a revocation that has been possible without interruption, so that no lease has opened its gate.
type wait struct {
	change  cluster.GateChange
	entered int64 // when the member entered its state
}

// Due returns the revocations to propose now.
func (t *Timer) Due(now event.Time, s *cluster.State, judge func(*cluster.Member) Evidence) (commands []cluster.Command) {
	earlier := t.since
	*t = Timer{}
	for i := range s.Members {
		m := &s.Members[i]
		for _, c := range s.Revocations(m.Name) {
			key := wait{*c.Gate, m.Since.UnixNano()}
			since, known := earlier[key]
			if !known {
				since = now.Boot
			}
			if t.since == nil {
				t.since = map[wait]time.Duration{}
			}
			t.since[key] = since
			g := m.Gate(c.Gate.Resource)
			if left := remaining(g, now.Boot-since, s.WaitsForLease(g.Resource, m.Name, now.Wall), judge(m)); left <= 0 {
				commands = append(commands, c)
			} else if t.next == 0 || now.Mono+left < t.next {
				t.next = now.Mono + left
			}
		}
	}
	return commands
}

func remaining(g *cluster.Gate, waited time.Duration, waitsForLease bool, e Evidence) time.Duration {
	lease := g.Expiry() - waited
	switch {
	case g.State == cluster.GateClosing && e.Applied >= g.Index:
		return 0
	case g.State == cluster.GateClosing, e.Alive:
		return lease
	case waitsForLease:
		return max(lease, e.Patience)
	}
	return e.Patience
}

// Deadline returns when the next revocation is due, on the monotonic clock; 0: none is.
func (t *Timer) Deadline() time.Duration { return t.next }
