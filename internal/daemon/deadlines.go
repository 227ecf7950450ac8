package daemon

import (
	"time"

	"linuxha/internal/cadence"
	"linuxha/internal/core/event"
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
		state, local := l.d.State()
		if !local.Quorate || local.Leader != local.Node || state.Stop != nil {
			continue
		}
		if commands := ops.Due(state, time.Now()); commands != nil {
			if reply := l.d.request(ctx, event.Request{Commands: commands}); reply.Err != nil {
				l.d.log.Warn("a deadline has passed, and is tried again", "error", reply.Err)
			}
		}
	}
}
