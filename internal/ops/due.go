package ops

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/view/health"
)

// Due returns the commands for one deadline that has passed or one planned stop, or nil. A trial goes
// first: the end of a maintenance must not let a configuration act that nobody has confirmed.
func Due(s *cluster.State, now time.Time) []cluster.Command {
	change := &cluster.ConfigChange{Base: s.Revision, By: "the cluster"}
	if t := s.Trial; t != nil && !now.Before(t.Until) {
		change.Config, change.Trial = *beforeTrial(s), &cluster.TrialChange{End: true}
		change.Note = "the unconfirmed change is rolled back"
		return []cluster.Command{{Config: change}}
	}
	for _, d := range s.Deadlines {
		if !now.Before(d.Until) && s.Config.Has(d.Hold) && !health.LeaderClockIsOff(s) {
			change.Config, change.Deadline = *config.Editable(&s.Config), &cluster.DeadlineChange{Hold: d.Hold}
			change.Note = d.Hold.String() + " has expired"
			config.SetHold(&change.Config, d.Hold, false)
			return []cluster.Command{{Config: change}}
		}
	}
	if d := s.OpenDrill(); d != nil && now.After(d.Deadline()) {
		return []cluster.Command{d.AtDeadline()}
	}
	if d := s.OpenDrill(); d != nil && neverFenced(s, d, now) {
		why := "the daemon that began it did not request the fencing of " + d.From + ", so nothing was interrupted; repeat the drill"
		return []cluster.Command{{Drill: &cluster.Drill{ID: d.ID, Error: why}}}
	}
	if x := s.Reboot; x.Active() && now.After(x.Until) {
		return []cluster.Command{{Reboot: &cluster.RebootChange{Serial: x.Serial}}} // any late report halts it
	}
	for _, x := range s.Restarts {
		if now.After(x.Until) {
			return []cluster.Command{{Restart: &cluster.Restart{ID: x.ID, Resource: x.Resource, Step: x.Step}}}
		}
	}
	return nextStop(s, now)
}

// drillFenceTime is well above the time for which a request can wait for a leader.
const drillFenceTime = 30 * time.Second

// neverFenced reports whether a drill still lacks its fencing. That is a second request, so the
// daemon that began the drill can end between the two.
func neverFenced(s *cluster.State, d *cluster.Drill, now time.Time) bool {
	return d.Fence && d.Recovered.IsZero() && now.After(d.Begun.Add(drillFenceTime)) &&
		!slices.ContainsFunc(s.Fencings, func(f cluster.Fencing) bool {
			return f.Target.Node == d.From && (f.Open() || !f.Ended.Before(d.Begun))
		})
}
