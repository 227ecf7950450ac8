package daemon

import (
	"context"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/ops"
)

// deadlinePause is how often the leader looks at the deadlines. They are times on the wall
// clock, which may be set meanwhile, so no timer can stand for one.
const deadlinePause = time.Second

// keepDeadlines ends what is due while this node leads. What fails is due the next time, too.
func (l *life) keepDeadlines() {
	ctx, cancel := l.context()
	defer cancel()
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(deadlinePause):
		}
		for n := 0; n < deadlinesAtOnce && l.meetDeadline(ctx); n++ {
		}
	}
}

// deadlinesAtOnce bounds the log entries of one round.
const deadlinesAtOnce = 100

// meetDeadline acts on one deadline that has passed, and reports whether it did.
func (l *life) meetDeadline(ctx context.Context) bool {
	state, local := l.d.State()
	if !local.Quorate || local.Leader != local.Node || state.Stop != nil {
		return false
	}
	commands := ops.Due(state, time.Now())
	if commands == nil {
		return false
	}
	reply := l.d.request(ctx, event.Request{Commands: commands})
	if reply.Err != nil {
		l.d.log.Warn("cannot act on a deadline or a planned stop; retrying", "error", reply.Err)
	}
	return reply.Err == nil
}
