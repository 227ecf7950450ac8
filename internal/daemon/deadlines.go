package daemon

import (
	"time"

	"linuxha/internal/cadence"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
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
		if commands := due(state, time.Now()); commands != nil {
			if reply := l.d.request(ctx, event.Request{Commands: commands}); reply.Err != nil {
				l.d.log.Warn("a deadline has passed, and is tried again", "error", reply.Err)
			}
		}
	}
}

// due returns the commands for one deadline that has passed, nil if none has. A trial goes
// first: the end of a maintenance must not let a configuration act that nobody has confirmed.
func due(s *cluster.State, now time.Time) []cluster.Command {
	change := &cluster.ConfigChange{Base: s.Revision, By: "the cluster"}
	if t := s.Trial; t != nil && !now.Before(t.Until) {
		change.Config, change.Trial = *config.TakeBack(&s.Config, t.Before), &cluster.TrialChange{End: true}
		change.Note = "what was not confirmed is taken back"
		return []cluster.Command{{Config: change}}
	}
	for _, d := range s.Deadlines {
		if !now.Before(d.Until) && s.Config.Has(d.Hold) {
			change.Config, change.Deadline = *config.Editable(&s.Config), &cluster.DeadlineChange{Hold: d.Hold}
			change.Note = d.Hold.String() + " has run out"
			config.SetHold(&change.Config, d.Hold, false)
			return []cluster.Command{{Config: change}}
		}
	}
	if d := s.Chronicle.OpenDrill(); d != nil && now.After(d.Deadline()) {
		return []cluster.Command{{Drill: &cluster.Drill{ID: d.ID, Error: "not all that it interrupted was back in time"}}}
	}
	return nil
}
