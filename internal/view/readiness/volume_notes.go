package readiness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/volume"
)

// volumeNotes returns what has been tried of each volume.
func volumeNotes(s *cluster.State, now time.Time) (notes []report.VolumeNote) {
	for _, id := range cluster.VolumeIDs(s) {
		record := cluster.VolumeRecord(s, id)
		if _, spare := volume.CopiesOf(record, record.Primary); spare.Node != "" {
			notes = append(notes, rehearsalNote(s, id, spare.Node))
			notes = append(notes, packageNotes(id, s.Member(record.Primary), s.Member(spare.Node))...)
		}
		if last := cluster.LastComparison(s, id, now); !last.Time.IsZero() {
			notes = append(notes, comparisonNote(id, last))
		}
	}
	return notes
}

func comparisonNote(id string, last cluster.Comparison) report.VolumeNote {
	switch {
	case !last.HasRun:
		return report.VolumeNote{Volume: id, Text: fmt.Sprintf("not compared yet; 'ha volume verify %s' does that now", id)}
	case last.Different > 0: // A problem says whether they still differ.
		return report.VolumeNote{Volume: id, Time: last.Time, Text: fmt.Sprintf("a comparison found %d KiB that differed", last.Different>>10)}
	}
	return report.VolumeNote{Volume: id, Time: last.Time, Text: "the copies were equal"}
}

// packageNotes names the packages of a volume's services that the two nodes have in different versions.
func packageNotes(id string, primary, spare *cluster.Member) (notes []report.VolumeNote) {
	const missing = "not installed"
	served, spared := cluster.PackagesOn(primary, id), cluster.PackagesOn(spare, id)
	for _, name := range slices.Sorted(maps.Keys(served)) {
		if version, isKnown := spared[name]; isKnown && version != served[name] {
			text := fmt.Sprintf("the package %s is %s on %s, and %s on %s", name, cmp.Or(served[name], missing), primary.Name, cmp.Or(version, missing), spare.Name)
			notes = append(notes, report.VolumeNote{Volume: id, Warning: true, Text: text})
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
