package readiness

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/policy/fitness"
)

// This file applies the rules of a volume's record, which the scheduler sees only as today's scores.

// lostSpare returns the node whose current copy the primary of a volume would no longer reach, or "".
func (m *Model) lostSpare(id string, alive []string, f *failure) string {
	record := cluster.VolumeRecord(m.State, id)
	_, spare := volume.CopiesOf(record, record.Primary)
	if !spare.Current || !slices.Contains(alive, record.Primary) {
		return ""
	}
	link := builtin.VolumeLink(&m.State.Config, id)
	if slices.Contains(alive, spare.Node) && !f.unplugs(spare.Node, link) && !f.unplugs(record.Primary, link) {
		return ""
	}
	return spare.Node
}

// partedCopies returns the spares that survive, but lose their link to the primary.
func (m *Model) partedCopies(survivors []string, f *failure) (spares []Place) {
	for _, id := range cluster.VolumeIDs(m.State) {
		if node := m.lostSpare(id, survivors, f); slices.Contains(survivors, node) {
			spares = append(spares, Place{id, node})
		}
	}
	return spares
}

// excludeCopies bans the parted spares from promotion. Their primaries cannot even unmount without
// writing alone.
func (r *recovery) excludeCopies() {
	for _, at := range r.parted {
		exclusion := ban("the loss of the replication's link", Place{r.m.agreed.ServiceOf(at.Resource).ID, at.Node})
		exclusion.Role = settings.RolePromoted.String()
		r.config.Locations = append(r.config.Locations, exclusion)
	}
}

// lackOfCopy explains a resource that stays down because the copy of its volume on a survivor cannot
// be promoted. Otherwise it returns nil.
func (r *recovery) lackOfCopy(v *cluster.Service) *report.Effect {
	for _, below := range cluster.VolumesBelow(r.m.State, v) {
		record := cluster.VolumeRecord(r.m.State, below.ID)
		primaries, _ := r.m.where(below.Mirror, r.up)
		if len(primaries) > 0 && !slices.ContainsFunc(primaries, r.isUnplugged) || r.stuck != "" {
			continue
		}
		for _, node := range r.m.withCopy(below.Mirror, r.survivors) {
			e := &report.Effect{Service: v.ID, Outcome: report.Stops}
			switch {
			case r.isUnplugged(node):
			case !volume.MayPromote(record, node):
				e.Why = fmt.Sprintf("the copy of %s on %s is not current", below.ID, node)
				return e
			case slices.Contains(r.parted, Place{below.ID, node}):
				e.Why = fmt.Sprintf("that link also carries the replication of %s, so the copy on %s becomes stale", below.ID, node)
				return e
			}
		}
	}
	return nil
}

// pauseOfWrites describes what the loss of its spare does to the mirror of a volume. It is "" for other resources.
func (r *recovery) pauseOfWrites(v *cluster.Service) string {
	if !cluster.IsVolume(r.m.State, v.Parts[0]) || r.m.lostSpare(v.Parts[0], r.survivors, &failure{}) == "" {
		return ""
	}
	return "writes pause until the lost copy is excluded"
}

// isUnplugged reports whether a node loses the link of a virtual IP.
func (r *recovery) isUnplugged(node string) bool {
	return slices.ContainsFunc(r.unplugged, func(u unplugged) bool { return u.Node == node })
}

// withCopy returns those of some nodes that have a copy of each volume below a resource.
func (m *Model) withCopy(v *cluster.Service, nodes []string) []string {
	for _, below := range cluster.VolumesBelow(m.State, v) {
		record := cluster.VolumeRecord(m.State, below.ID)
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
			own, _ := volume.CopiesOf(record, node)
			return volume.Exists(record) && own.Node == ""
		})
	}
	return nodes
}

// whyFrozen returns why the writes of a resource would wait while there is no quorum, or "".
func (m *Model) whyFrozen(v *cluster.Service, alive []string, f *failure) string {
	for _, below := range cluster.VolumesBelow(m.State, v) {
		if spare := m.lostSpare(below.ID, alive, f); spare != "" {
			return fmt.Sprintf("writes to %s wait until the copy on %s is excluded", below.ID, spare)
		}
	}
	return ""
}

// isCoveredByMirror reports whether a doubt about a part of a volume adds nothing. The record shows that
// a spare has the data, and the entry of the service above says whether that has ever run there.
func (m *Model) isCoveredByMirror(v *cluster.Service, doubt fitness.Evidence) bool {
	if cluster.VolumeOf(m.State, v.ID) == nil {
		return false
	}
	return !doubt.ConcernsStart() || cluster.NamedServiceOf(m.State, v.ID).Main != v
}
