package cluster

import (
	"slices"
)

// StopByDaemons is who has asked for a stop that no command began. It is stored, so it must not change.
const StopByDaemons = "all nodes, whose daemons were told to end"

// ClusterStop is a graceful stop of the whole cluster: all resources stop, the voters stay unchanged, and
// then every daemon exits. It lasts until a majority has restarted (SAFETY.md#cluster-stop).
type ClusterStop struct {
	Asked uint64 `json:"asked"`          // index at which it was asked for
	Done  uint64 `json:"done,omitempty"` // index at which everything had stopped; 0: not yet
	By    string `json:"by,omitempty"`   // who asked for it
}

func (c *ClusterStop) String() string {
	if c.Done > 0 {
		return "the whole cluster has stopped" + askedBy(c.By)
	}
	return "the whole cluster stops" + askedBy(c.By)
}

// StopStep is one step of such a stop.
type StopStep struct {
	Step string `json:"step"` // StopAsked, StopDone, StopOver
	By   string `json:"by,omitempty"`
	// Detached are, with StopDone, the members whose services run on (format 4).
	Detached []string `json:"detached,omitempty"`
}

const (
	StopAsked = "asked" // all resources are to stop
	StopDone  = "done"  // everything has stopped: the daemons end
	StopOver  = "over"  // the cluster starts again, or an administrator has cancelled the stop
)

// StoppedWithAll is the reason of a node that is offline since such a stop.
const StoppedWithAll = "the whole cluster has stopped"

// HasStopped reports whether the whole cluster has stopped, and has not started again.
func (s *State) HasStopped() bool { return s.Stop != nil && s.Stop.Done > 0 }

func (a *applier) stop(c *StopStep) *Rejection {
	stop := a.s.Stop
	switch {
	case c.Step == StopAsked && stop == nil:
		a.s.Stop = &ClusterStop{Asked: a.s.Index, By: c.By}
		a.event(Event{Kind: "config", Text: a.s.Stop.String()})
	case c.Step == StopAsked:
		return reject(RefusedConflict, "the whole cluster stops already")
	case stop == nil:
		return reject(RefusedConflict, "the cluster does not stop")
	case c.Step == StopDone:
		if r := a.s.CheckStopped(c.Detached...); r != nil {
			return reject(RefusedUnsafe, "the cluster has not stopped: %s", r.Text)
		}
		for i := range a.s.Members {
			if m := a.member(a.s.Members[i].Name); a.s.MayDetach(m) && slices.Contains(c.Detached, m.Name) {
				a.detach(m)
			} else if !m.Off() {
				a.releaseBoot(m.Name, m.Incarnation.Boot) // fence devices
				a.enter(m, NodeOffline, StoppedWithAll)
			}
		}
		a.s.Stop = &ClusterStop{Asked: stop.Asked, Done: a.s.Index, By: stop.By}
		a.event(Event{Kind: "config", Text: "the whole cluster has stopped"})
	case c.Step == StopOver:
		a.s.Stop = nil
		a.event(Event{Kind: "config", Text: "the cluster starts again" + askedBy(c.By)})
	default:
		return reject(RefusedInvalid, "stop has no step %q", c.Step)
	}
	return nil
}

func askedBy(who string) string {
	if who == "" {
		return ""
	}
	return ", asked for by " + who
}

// CheckStopped returns what keeps the cluster from having stopped, or nil. A member that is not off has
// to have reported, and must hold nothing unless it detaches.
func (s *State) CheckStopped(detaching ...string) *Rejection {
	keeps := map[string]bool{}
	for i := range s.Members {
		m := &s.Members[i]
		keeps[m.Name] = m.Detached || slices.Contains(detaching, m.Name) && s.MayDetach(m)
	}
	for i := range s.Members {
		if m := &s.Members[i]; m.Cut || m.State == NodeLost {
			return reject(RefusedUnsafe, "%s is lost, and not known to be off", m.Name)
		}
	}
	for i := range s.Grants {
		g := &s.Grants[i]
		if r := s.Config.FindResource(g.Resource); (r == nil || !r.Agent.IsFence()) && !keeps[g.Holders[0].Node] {
			return reject(RefusedUnsafe, "%s has not stopped on %s", g.Instance, g.Holders[0].Node)
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		switch {
		case m.Off(), keeps[m.Name]:
		case m.State == NodeJoining, !m.Reported:
			return reject(RefusedUnsafe, "%s has not reported its resources yet", m.Name)
		case len(m.revokedParts()) > 0:
			return reject(RefusedUnsafe, "the revoked %s has not stopped on %s", m.revokedParts()[0], m.Name)
		case len(m.Arriving) > 0, len(m.Unsure) > 0:
			return reject(RefusedUnsafe, "it is not known yet what runs on %s", m.Name)
		}
	}
	return nil
}
