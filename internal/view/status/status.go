// Package status derives the facts that every front end displays: the state of each node,
// resource and service as one node sees them. It is a pure function of the replicated state,
// that node's local view and the time. It does not judge whether a fact is a problem.
package status

import (
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// View is the status of the cluster, without warnings, and what it was derived from. Views share
// their data, so they are read-only.
type View struct {
	client.Status
	State      *cluster.State // as Known returns it; Nodes[i] describes State.Members[i]
	Local      *event.Local
	Primitives []Primitive // in the order of the configuration, without those in bundles
	// FailedFencings concern the nodes that do not wait to be fenced any more.
	FailedFencings []FailedFencing
	Misplaced      []cluster.Misplaced

	survey  *survey
	targets map[place]string // see handedOver
	endings map[place]event.Ending
}

// Of derives the view of the node whose local view is l.
func Of(s *cluster.State, l *event.Local, now time.Time) *View {
	return new(Cache).Of(s, l, now)
}

// Cache derives views, and reuses its work until the state changes or a time rule is due.
// The zero value is ready for use. It is not safe for concurrent use.
type Cache struct {
	state *cluster.State // that last was derived from
	last  *View
}

// Of returns the same as the function Of.
func (c *Cache) Of(s *cluster.State, l *event.Local, now time.Time) *View {
	valid := c.last != nil && c.state == s && c.last.survey.validAt(now)
	if !valid || c.last.Local != l {
		known := Known(s, l)
		if valid && c.last.State == known {
			c.last = derive(known, l, c.last.survey, now)
		} else {
			c.state, c.last = s, derive(known, l, newSurvey(known, now), now)
		}
	}
	v := *c.last
	v.Time = now.UTC()
	return &v
}

func derive(s *cluster.State, l *event.Local, survey *survey, now time.Time) *View {
	v := &View{State: s, Local: l, survey: survey, Status: client.Status{
		Cluster: s.Config.Name, Node: l.Node, Time: now.UTC(), Index: s.Index, Revision: s.Revision,
		Quorate: l.Quorate, Behind: l.Behind, Leader: l.Leader, Lineage: s.Lineage.ID, Tickets: s.Tickets, Restarts: s.Restarts, Reboot: s.Reboot,
	}}
	for _, m := range s.Moves {
		if m.Stays() {
			v.Moved = append(v.Moved, m)
		} else {
			v.Moves = append(v.Moves, m)
		}
	}
	if len(s.Members) == 0 { // the daemon has no state yet
		return v
	}
	if !l.Quorate {
		v.AsOf = lastContact(s, l, v.Time)
	}
	v.targets, v.endings = v.handedOver(), v.currentEndings()
	for i := range s.Members {
		v.Nodes = append(v.Nodes, v.node(&s.Members[i]))
	}
	v.Failures = v.failures()
	v.addResources(now)
	v.Services, v.Databases = v.services(), v.databases()
	v.Volumes = v.volumes()
	v.addAddresses()
	v.markDatabases()
	v.markUnservedAddresses()
	v.addFencings()
	v.Devices, v.Trial = Devices(s), s.Trial.Shown()
	v.Tiebreaker, v.FencingOptional = v.tiebreaker(), s.FencingOptional()
	v.forgetWorkingDevices()
	v.noteFailedCalls()
	v.noteFailedFencings()
	v.addLabels()
	for _, h := range s.Config.Holds() {
		v.Holds = append(v.Holds, cluster.Deadline{Hold: h, Until: s.Until(h)})
	}
	if s.Stop != nil {
		if v.Stop = (&client.Stop{Done: s.HasStopped()}); !v.Stop.Done {
			if r := s.CheckStopped(); r != nil {
				v.Stop.Waits = r.Text
			}
		}
	}
	return v
}

// addFencings lists the open fencings, and those that the answering node has begun without a commit.
func (v *View) addFencings() {
	for _, f := range v.Local.Calls {
		f.ID = 0 // it gets one when it is committed
		v.Uncommitted = append(v.Uncommitted, f)
	}
	for _, f := range slices.Concat(v.State.Fencings, v.Uncommitted) {
		if f.Open() {
			v.Fencings = append(v.Fencings, f)
		}
	}
}
