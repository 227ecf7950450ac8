package fitness

import (
	"fmt"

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
	if own.Node == "" || volume.IsWhole(record) || record.Primary == peer.Node {
		return ""
	}
	stale := peer.Node
	if peer.Current {
		stale = own.Node
	}
	return fmt.Sprintf("%s needs two current copies, and the one on %s is not current", id, stale)
}
