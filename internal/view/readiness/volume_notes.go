package readiness

import (
	"fmt"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/volume"
)

// volumeNotes returns what has been tried of each volume.
func volumeNotes(s *cluster.State) (notes []report.VolumeNote) {
	for _, id := range cluster.VolumeIDs(s) {
		record := cluster.VolumeRecord(s, id)
		if _, spare := volume.CopiesOf(record, record.Primary); spare.Node != "" {
			notes = append(notes, rehearsalNote(s, id, spare.Node))
		}
	}
	return notes
}

func rehearsalNote(s *cluster.State, id, spare string) report.VolumeNote {
	r, name := cluster.RehearsalOn(s.Member(spare), id), cluster.ServiceName(s, id)
	switch {
	case r == nil:
		return report.VolumeNote{Volume: id, Text: fmt.Sprintf("not rehearsed on %s; 'ha drill %s --rehearse' needs no downtime", spare, name)}
	case r.Error != "":
		return report.VolumeNote{Volume: id, Time: r.Time, Warning: true, Text: fmt.Sprintf("the rehearsal on %s failed: %s", spare, r.Error)}
	}
	text := fmt.Sprintf("the rehearsal on %s passed, with a start of %s", spare, Length(cluster.RehearsedStart(r)))
	return report.VolumeNote{Volume: id, Time: r.Time, Text: text}
}

// rehearsedStart returns how long a resource took to start on a node in a rehearsal that has passed.
func (m *Model) rehearsedStart(id, node string) (took time.Duration, isKnown bool) {
	for _, below := range cluster.VolumesBelow(m.State, m.agreed.ServiceOf(id)) {
		if r := cluster.RehearsalOn(m.State.Member(node), below.ID); r != nil && r.Error == "" {
			took, isKnown = r.Starts[id]
		}
	}
	return took, isKnown
}
