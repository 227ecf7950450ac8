package ip

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// limiter spaces the ARP frames of all addresses of this host: switches that inspect
// ARP close a port that sends too many within a second.
type limiter struct {
	window time.Duration // 0: a second
	mu     sync.Mutex
	sent   []time.Time // within the window, oldest first
}

// take counts a frame that leaves now if fewer than most have left within the
// window, and returns 0. Otherwise it returns how long to wait before the next try.
// With most = 0 there is no limit.
func (l *limiter) take(now time.Time, most int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	window := cmp.Or(l.window, time.Second)
	for len(l.sent) > 0 && now.Sub(l.sent[0]) >= window {
		l.sent = l.sent[1:]
	}
	if most > 0 && len(l.sent) >= most {
		return window - now.Sub(l.sent[len(l.sent)-most])
	}
	l.sent = append(l.sent, now)
	return 0
}

// refund undoes the take at that time, for a frame that did not leave.
func (l *limiter) refund(taken time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.IndexFunc(l.sent, taken.Equal); i >= 0 {
		l.sent = slices.Delete(l.sent, i, i+1)
	}
}

// The parts of a limit that leave room for addresses which are just taken over: for
// announcements that repeat earlier ones, and for asking who else has an address.
func forRepeats(rate int) int   { return (2*rate + 4) / 5 }
func forQuestions(rate int) int { return (rate + 1) / 2 }
