package timeline

import (
	"cmp"
	"slices"
	"time"

	"linuxha/internal/cluster"
)

// failovers puts the kept stages together. A node that was taken back may be lost again under
// the same cause, so each loss begins a new one.
func failovers(s *cluster.State, caused map[string][]Outage, now time.Time) (out []Failover) {
	var groups [][]cluster.Event
	newest := map[string]int{}
	for _, e := range s.Chronicle.Stages {
		i, known := newest[e.Cause]
		if (e.Stage == "lost" || e.Stage == "detect") && (!known || e.Time.After(groups[i][0].Time) && e.Stage == "lost") {
			i, known = len(groups), true
			groups, newest[e.Cause] = append(groups, nil), i
		}
		if known {
			groups[i] = append(groups[i], e)
		}
	}
	for i, events := range groups {
		f := Failover{Cause: events[0].Cause, Node: events[0].Node}
		if newest[f.Cause] == i {
			f.Outages = caused[f.Cause]
		}
		f.stage(s, events, now)
		f.Outages = slices.Concat(f.Outages, f.coinciding(caused[""]))
		out = append(out, f)
	}
	return out
}

// coinciding returns those of some outages without a known cause that can have begun with the loss. A holder
// states that commits wait, but not for whom.
func (f *Failover) coinciding(outages []Outage) []Outage {
	return slices.DeleteFunc(slices.Clone(outages), func(o Outage) bool {
		beginning := period{From: o.Began.Add(-reportTime), To: o.Began.Add(o.Uncertain + reportTime)}
		return o.Planned || f.Began.Before(beginning.From) || f.Began.After(beginning.To)
	})
}

// stage lays the stages out in time. Events tell how long each took, but several are committed
// at once, so the moments come from the node's own record.
func (f *Failover) stage(s *cluster.State, events []cluster.Event, now time.Time) {
	said := map[string]cluster.Event{} // the last word on each stage
	for _, e := range events {
		said[e.Stage] = e
	}
	committed, fence := events[0].Time, said["fence"]
	noticed := committed
	if fence.Time.Equal(committed) { // one of a pair has fenced first
		noticed = noticed.Add(-fence.Took)
	}
	f.Began = noticed
	if detect := said["detect"]; detect.Time.Equal(committed) {
		f.Began = noticed.Add(-detect.Took)
		f.add("detect", f.Began, detect.Took, detect.Text)
	}
	if elect := said["elect"]; elect.Took < noticed.Sub(f.Began) {
		f.add("elect", noticed.Add(-elect.Took), elect.Took, elect.Text)
	}

	over, ended := endOfLoss(s.Chronicle.Node(f.Node), committed)
	if f.Open = !ended; f.Open {
		over = now
	}
	if revoke, revoked := said["revoke"]; f.neededNoFencing(s, revoked, over) {
		if f.Open = false; revoked {
			f.add("revoke", noticed, revoke.Time.Sub(noticed), revoke.Text)
			f.addRecovery(said, revoke.Time)
		}
		return
	} else if revoked {
		f.add("revoke", noticed, revoke.Time.Sub(noticed), revoke.Text)
	}
	// The beginning of a fencing is a warning; one that ends with it was an administrator's confirmation.
	called := fence.Took > 0 || fence.Severity != "info"
	if begun := slices.IndexFunc(events, func(e cluster.Event) bool { return e.Stage == "fence" }); begun >= 0 && events[begun].Time.After(committed) && called {
		f.add("wait", noticed, events[begun].Time.Sub(noticed), f.Node+" was suspect, and could have returned")
		noticed = events[begun].Time
	}
	switch failed := slices.IndexFunc(events, func(e cluster.Event) bool { return e.Stage == "fence" && e.Severity == "error" }); {
	case failed >= 0:
		f.add("fence", noticed, events[failed].Time.Sub(noticed), events[failed].Text)
		f.add("wait", events[failed].Time, over.Sub(events[failed].Time), f.waitsFor(s))
	case fence.Text == "" || fence.Time.After(committed) && !called: // no device was called
		f.add("wait", noticed, over.Sub(noticed), f.waitsFor(s))
	default:
		f.add("fence", noticed, over.Sub(noticed), fence.Text)
	}
	if !f.Open {
		f.addRecovery(said, over)
	}
}

func (f *Failover) add(name string, began time.Time, took time.Duration, text string) {
	if text != "" {
		f.Stages = append(f.Stages, Stage{name, began, max(0, took), text})
		f.Took = max(f.Took, began.Add(took).Sub(f.Began))
	}
}

// neededNoFencing reports whether no service has waited for the end of the loss.
func (f *Failover) neededNoFencing(s *cluster.State, revoked bool, over time.Time) bool {
	if m := s.Member(f.Node); f.Open {
		return m != nil && s.Bypassed(m)
	}
	return (revoked || len(s.Agreed().Revocable()) > 0 && len(s.Config.FenceDevices()) == 0) &&
		!slices.ContainsFunc(f.Outages, func(o Outage) bool { return o.Open || !o.Began.Add(o.Took).Before(over) })
}

// addRecovery adds the stages from the moment at which the node's services were free.
func (f *Failover) addRecovery(said map[string]cluster.Event, over time.Time) {
	f.add("decide", over, said["decide"].Took, said["decide"].Text)
	back, text := over, "its services were started on other nodes"
	for _, o := range f.Outages {
		if end := o.Began.Add(o.Took); end.After(back) {
			back = end
		}
		if o.Open {
			f.Open, text = true, o.Service+" has not recovered"
		}
	}
	if back.After(over) {
		f.add("start", over, back.Sub(over), text)
	}
	if announce := said["announce"]; announce.Took > 0 && !f.Open {
		// The text is also about the whole transition, with what no service waits for.
		f.add("announce", over, announce.Took, cmp.Or(announce.Details[cluster.Announced], announce.Text))
	}
}

// endOfLoss returns when a node that was lost at a moment was known to be off, or was back.
func endOfLoss(node *cluster.Record, lost time.Time) (at time.Time, ended bool) {
	if node == nil || node.Spans[0].From.After(lost) { // too long ago
		return lost, true
	}
	for _, s := range node.Spans {
		if !s.From.Before(lost) && s.State != string(cluster.NodeLost) {
			return s.From, true
		}
	}
	return at, false
}

func (f *Failover) waitsFor(s *cluster.State) string {
	switch m := s.Member(f.Node); {
	case !f.Open:
		return "it was unknown whether " + f.Node + " was off"
	case m != nil && s.Suspect(m) && s.Agreed().Fencing && len(s.Config.FenceDevices()) > 0: // not necessarily a usable one for this node
		return f.Node + " is suspect, and may return; the health status shows whether and when it is fenced"
	case m != nil && m.WatchdogTimeout > 0:
		return "waiting until the watchdog of " + f.Node + " must have reset it"
	}
	return "waiting for an administrator: verify that " + f.Node + " is off, then run: ha fence confirm " + f.Node
}
