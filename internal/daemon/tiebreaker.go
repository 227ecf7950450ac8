package daemon

import (
	"linuxha/internal/core/event"
	"linuxha/internal/tiebreaker"
)

// callTiebreaker carries out the core's request off the loop.
func (l *life) callTiebreaker(q tiebreaker.Request) {
	l.working.Go(func() {
		ctx, cancel := l.context()
		defer cancel()
		l.post(event.TiebreakerAnswered(l.tiebreaker.Call(ctx, q)))
	})
}
