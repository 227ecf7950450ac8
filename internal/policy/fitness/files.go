package fitness

import (
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/policy/portprobe"
)

type place struct{ primitive, node string }

// filesGap is how a node's files fall short of the current version.
type filesGap struct {
	text     string
	newcomer bool
	// deleted: the node has caught up, but lacks a file. That may be an edit that awaits its push.
	deleted bool
}

// filesGaps returns the worst gap of each place that has one.
func filesGaps(s *cluster.State) map[place]filesGap {
	gaps := map[place]filesGap{}
	for _, set := range s.Config.Files {
		r := s.Config.FindResource(set.Resource)
		if r == nil {
			continue
		}
		for node, gap := range gapsIn(s, set) {
			for _, p := range r.Primitives() {
				if known, ok := gaps[place{p.ID, node}]; !ok || known.deleted {
					gaps[place{p.ID, node}] = gap
				}
			}
		}
	}
	return gaps
}

// gapsIn returns those of one set, by node.
func gapsIn(s *cluster.State, set cluster.FileSet) map[string]filesGap {
	gaps, missed := map[string]filesGap{}, s.MissedPush(set)
	for i := range s.Members {
		m := &s.Members[i]
		switch r, behind := m.Files(set.ID), slices.Contains(missed, m.Name); {
		case behind && slices.Contains(cluster.FilesNewcomers(s, set), m.Name):
			gaps[m.Name] = filesGap{text: "it has not yet received the files " + set.ID, newcomer: true}
		case behind:
			gaps[m.Name] = filesGap{text: "it has missed a push of the files " + set.ID}
		case r.Lacks != "" && !cluster.HookMayHaveEdited(s, m.Name):
			gaps[m.Name] = filesGap{text: "it lacks " + r.Lacks, deleted: true}
		}
	}
	return gaps
}

// FilesBehind reports whether a node has not caught up with the files of a primitive, or is a spare
// that lacks one of them.
func (t *Table) FilesBehind(id, node string) bool {
	gap, found := t.files[place{id, node}]
	return found && (!gap.deleted || t.isSpare(t.s.Member(node), id))
}

// isSpare is true of every instance of a clone that has no virtual IP.
func (t *Table) isSpare(m *cluster.Member, id string) bool {
	v := t.s.Agreed().ServiceOf(id)
	if v == nil || v.Kind != cluster.Clone {
		return !cluster.InstanceOn(t.s, m, id).Serves()
	}
	return !slices.ContainsFunc(t.addresses[v], func(ip string) bool {
		if own := t.s.Agreed().ServiceOf(ip); own != nil && own.VRRP {
			return m.HoldsAddress(ip)
		}
		return cluster.InstanceOn(t.s, m, ip).Serves()
	})
}

// filesFault takes traffic away only while a healthy, reachable instance has the current files.
func (t *Table) filesFault(id, node string) Evidence {
	gap := t.files[place{id, node}]
	e := fault(Files, id, "%s", gap.text)
	e.Advisory = gap.deleted || !slices.ContainsFunc(t.s.Members, func(m cluster.Member) bool {
		return m.State == cluster.NodeOnline && !t.FilesBehind(id, m.Name) && cluster.InstanceOn(t.s, &m, id).Healthy() &&
			portprobe.Node(t.s, t.s.Agreed().ServiceOf(id), m.Name).Verdict != portprobe.Closed
	})
	return e
}
