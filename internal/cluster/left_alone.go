package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// LeftAlone is what a node holds that the cluster does not stop, because it is unmanaged or in
// maintenance. The node detaches when it leaves. Before format 4 it cannot leave.
type LeftAlone struct {
	Node      string
	Instances []string
	Undo      []string // commands that take it back
}

// LeftAlone returns what a node holds that is unmanaged or in maintenance at the moment now.
func (s *State) LeftAlone(node string, now time.Time) *LeftAlone {
	held := map[string][]string{} // instances, by resource
	for i := range s.Grants {
		g := &s.Grants[i]
		if slices.ContainsFunc(g.Holders, func(h Incarnation) bool { return h.Node == node }) && !slices.Contains(held[g.Resource], g.Instance) {
			held[g.Resource] = append(held[g.Resource], g.Instance)
		}
	}
	l := &LeftAlone{Node: node}
	if len(held) == 0 {
		return l
	}
	options := s.Config.At(now)
	everywhere, here := options.Cluster().Maintenance, s.inModeForLog(node, HoldMaintenance)
	if everywhere {
		l.Undo = append(l.Undo, "ha cluster ready")
	}
	if here {
		l.Undo = append(l.Undo, "ha node ready "+node)
	}
	s.Config.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		if held[r.ID] == nil {
			return
		}
		says := options.Resource(path)
		if !says.Managed {
			l.Undo = append(l.Undo, "ha resource manage "+r.ID)
		}
		if says.Maintenance {
			set := 0 // members inherit it
			for !options.Resource(path[:set+1]).Maintenance {
				set++
			}
			if undo := "ha resource ready " + path[set].ID; !slices.Contains(l.Undo, undo) {
				l.Undo = append(l.Undo, undo)
			}
		}
		if everywhere || here || !says.Managed || says.Maintenance {
			l.Instances = append(l.Instances, held[r.ID]...)
		}
	})
	return l
}

// Why says what keeps the node from leaving, "" if nothing of this kind does.
func (l *LeftAlone) Why() string {
	if len(l.Instances) == 0 {
		return ""
	}
	return fmt.Sprintf("%s cannot leave, and its daemon keeps running: resources there are unmanaged or in maintenance (%s)", l.Node, strings.Join(l.Instances, ", "))
}

// Remedy says what an administrator can do.
func (l *LeftAlone) Remedy() string {
	return fmt.Sprintf("to stop or move them: %s; to keep them running: send the daemon SIGHUP (see 'ha daemon --help'). Do not kill the daemon: %s would be fenced",
		strings.Join(l.Undo, ", "), l.Node)
}

// CannotStop refuses a stop of the whole cluster while something runs that it would not stop.
func (s *State) CannotStop(now time.Time) *Rejection {
	for i := range s.Members {
		m := &s.Members[i]
		if m.Detached {
			return reject(RefusedConflict, "services were left running on %s, and nothing can stop them: start ha there first", m.Name)
		}
		if alone := s.LeftAlone(m.Name, now); !m.Off() && len(alone.Instances) > 0 {
			return reject(RefusedConflict, "resources on %s are unmanaged or in maintenance (%s); to stop them, first run: %s; to keep them running, stop the daemons instead: systemctl stop ha",
				m.Name, strings.Join(alone.Instances, ", "), strings.Join(alone.Undo, ", "))
		}
	}
	return nil
}

// RemovedInMaintenance returns the resources that are no longer configured, and that keep running
// on a member because of its maintenance or the cluster's.
func (s *State) RemovedInMaintenance(m *Member, now time.Time) (ids []string) {
	if options := s.Config.At(now).Cluster(); !options.StopRemoved || !options.Maintenance && !s.InMode(m.Name, HoldMaintenance) {
		return nil
	}
	for i := range m.History {
		h := &m.History[i]
		if id := ConfiguredID(h.ID); h.Active() && !h.Agent.IsFence() && s.Config.FindResource(id) == nil && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
