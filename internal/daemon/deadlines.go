package daemon

import (
	"context"
	"time"

	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/ops"
	"linuxha/internal/view/health"
)

// deadlinePause is how often the leader looks at the deadlines. They are times on the wall
// clock, which may be set meanwhile, so no timer can stand for one.
const deadlinePause = time.Second

// keepDeadlines ends what is due while this node leads. What fails is due the next time, too.
func (l *coreRun) keepDeadlines() {
	ctx, cancel := l.context()
	defer cancel()
	var clock clockWatch
	began := time.Now()
	for {
		select {
		case <-l.ended:
			return
		case <-cadence.Next(deadlinePause):
		}
		_, local := l.d.State()
		now := time.Now()
		if clock.isInDoubt(now.Round(0), now.Sub(began), local.Apart) {
			continue
		}
		for n := 0; n < deadlinesAtOnce && l.meetDeadline(ctx); n++ {
		}
	}
}

// clockReportTime is how long the other nodes may need to report that they disagree with the leader's clock.
const clockReportTime = 10 * time.Second

// clockWatch notices when this node's clock is set, or differs from that of the leader whom it may succeed.
type clockWatch struct {
	origin       time.Time     // the wall clock's reading at the monotonic clock's zero
	doubtedUntil time.Duration // on the monotonic clock
}

func (w *clockWatch) isInDoubt(wall time.Time, monotonic, apart time.Duration) bool {
	origin := wall.Add(-monotonic)
	wasSet := !w.origin.IsZero() && origin.Sub(w.origin).Abs() > health.MostClockOffset
	w.origin = origin
	if wasSet || apart.Abs() > health.MostClockOffset {
		w.doubtedUntil = monotonic + clockReportTime
	}
	return monotonic < w.doubtedUntil
}

// deadlinesAtOnce bounds the log entries of one round.
const deadlinesAtOnce = 100

// meetDeadline acts on one deadline that has passed, and reports whether it did.
func (l *coreRun) meetDeadline(ctx context.Context) bool {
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
