package fitness

import (
	"fmt"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// volumeFault returns why a node's copy of a volume cannot be promoted, or "".
func (t *Table) volumeFault(id, node string) string {
	record := cluster.VolumeRecord(t.s, id)
	own, _ := volume.CopiesOf(record, node)
	switch {
	case own.Node == "":
		return "does not exist"
	case own.SetAside:
		return "is set aside until it is rebuilt"
	case !volume.MayPromote(record, node):
		return "is not current"
	}
	return ""
}

// incompleteMirror finds a volume that has to get two current copies before the stop. Only the stale
// spare of a serving primary may stop without that: it protects nothing, and the stop may be its repair.
func (d departure) incompleteMirror(id string) string {
	if !cluster.IsVolume(d.s, id) || d.Purpose == ToInterrupt {
		return ""
	}
	record := cluster.VolumeRecord(d.s, id)
	own, peer := volume.CopiesOf(record, d.Node)
	if own.Node == "" || record.Primary == peer.Node {
		return ""
	}
	if volume.IsWhole(record) {
		return d.WhyFrozen(id)
	}
	stale := peer.Node
	if peer.Current {
		stale = own.Node
	}
	return fmt.Sprintf("%s needs two current copies, and the one on %s is not current", id, stale)
}

// WhyFrozen describes the freeze of a volume's writes, or returns "". The record still lists both
// copies as current then, but the primary cannot even unmount before it has excluded the other one.
func (t *Table) WhyFrozen(id string) string {
	record := cluster.VolumeRecord(t.s, id)
	if !cluster.VolumeReportOn(t.s.Member(record.Primary), id).Frozen {
		return ""
	}
	_, spare := volume.CopiesOf(record, record.Primary)
	return fmt.Sprintf("writes to %s are frozen, so the copy on %s is about to become stale", id, spare.Node)
}

// whyPrimaryStays returns why a volume could not get the primary that a layout gives it, or "".
func (t *Table) whyPrimaryStays(id string, primaries []string) string {
	if !cluster.IsVolume(t.s, id) || slices.Contains(primaries, cluster.VolumeRecord(t.s, id).Primary) {
		return ""
	}
	return t.WhyFrozen(id)
}
