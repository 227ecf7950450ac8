package archive

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster/replication"
)

// mostSpans bounds a list in the report, which every node receives several times a second.
const mostSpans = 32

// judge returns the status, after it has given up what an administrator has waived.
func (k *Keeper) judge(files listing) (s Status) {
	find := func(kind replication.FindingKind, text, hint string) {
		s.Findings = append(s.Findings, replication.Finding{Kind: kind, Text: text, Hint: hint})
	}
	held := k.spansOf(files, func(f file) bool { return k.held[f.start].name != "" })
	refused := k.spansOf(files, func(f file) bool { return k.refused[f.start] != nil })
	lost := k.lost(held)
	if k.remove(k.aside(waiverFile)) == nil {
		k.log.Warn("an administrator has waived the archiving of WAL", "segments", k.describe(lost.with(refused...)))
		k.Done, lost, refused = k.Done.with(lost...).with(refused...), nil, nil
	}
	waive := fmt.Sprintf("run 'touch %s' on %s", k.aside(waiverFile), k.copy.Node)
	repair := "repair the archive; 'ha resource logs' shows the errors"
	if lost != nil {
		find(replication.ArchiveGap, "no reachable node has the WAL "+k.describe(lost)+", which is not known to be archived",
			"bring back the former primary; or take a new base backup, and then "+waive)
	}
	if refused != nil {
		why := k.refused[slices.Min(slices.Collect(maps.Keys(k.refused)))]
		find(replication.ArchiveFails, fmt.Sprintf("cannot archive a former primary's WAL %s: %v", k.describe(refused), why),
			repair+"; if it has intact copies of these files, "+waive)
	} else if k.supplied.exceeds(patience) {
		find(replication.ArchiveFails, "archiving hangs at "+k.supplied.value, repair)
	}
	s.Unarchived = len(k.duty())
	if !k.isPrimary() || len(files.ready) == 0 {
		k.oldest.set("")
	} else {
		s.Unarchived += len(files.ready)
		if k.oldest.set(files.ready[0]); k.server != nil && slices.Contains(files.ready, k.server.failed) && k.oldest.exceeds(retryPause) {
			find(replication.ArchiveFails, "archiving fails at "+k.server.failed, repair)
		} else if k.oldest.exceeds(patience) {
			find(replication.ArchiveFails, "archiving makes no progress at "+k.oldest.value, repair)
		}
	}
	s.Archive = &replication.Archive{System: k.System, Timeline: k.History.Timeline(), Histories: k.Histories,
		Done: k.Done[:min(len(k.Done), mostSpans)], Held: held[:min(len(held), mostSpans)]}
	if k.isPrimary() {
		s.Archive.History = k.History[max(0, len(k.History)-mostSpans):]
	}
	return s
}

// lost returns the inherited WAL that is neither archived nor on any node. Only the primary reports it.
func (k *Keeper) lost(held spans) spans {
	if !k.isPrimary() || !k.timeline.exceeds(settle) {
		return nil
	}
	for _, r := range k.peers() {
		held = held.with(k.reported(r.Archive, r.Archive.Held)...)
	}
	return k.Done.with(held...).gaps(k.inherited())
}
