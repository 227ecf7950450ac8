package daemon

import (
	"runtime"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// How many threads run Go code at a time. A quiet node's wake-ups are so many and
// so short that each further thread costs half as much again: woken to look for
// work, it finds none. As soon as there is something to do, the loop has to go on
// beside what takes long, such as planning.
const (
	threadsAtRest = 1
	threadsAtWork = 2
	restAfter     = time.Second // without anything but heartbeats
)

// pace adapts the number of threads to what the core wants.
type pace struct {
	threads int
	worked  time.Duration // when there was last something to do
}

func (p *pace) turn(now time.Duration, r *event.Ready) {
	if r.Persist != nil || r.Schedule != nil || len(r.Operations) > 0 || len(r.Fences) > 0 {
		p.work(now)
	} else if now-p.worked > restAfter {
		p.set(threadsAtRest)
	}
}

func (p *pace) work(now time.Duration) {
	p.worked = now
	p.set(threadsAtWork)
}

func (p *pace) set(threads int) {
	if p.threads != threads {
		p.threads = threads
		runtime.GOMAXPROCS(threads)
	}
}

// mostCalm is the most nodes whose heartbeats may wait: they fill a small part of a socket's buffer.
const mostCalm = 16

// calm tells whether heartbeats may wait for the loop's next turn, which is at most an interval
// away: that is short beside the dead time, and every link is heard as it should be. The view
// is renewed twice a second, so a silence ends the calm before it has lasted for the dead time.
func calm(state *cluster.State, local *event.Local) bool {
	d := state.Config.Detection.Resolve()
	if d.Interval > 100*time.Millisecond || d.DeadTime < time.Second || !local.Quorate || len(state.Members) > mostCalm {
		return false
	}
	for _, p := range local.Peers {
		for _, k := range p.Links {
			if !p.Reachable || !k.Up || k.Age > 2*d.Interval {
				return false
			}
		}
	}
	return true
}
