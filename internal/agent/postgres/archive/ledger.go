package archive

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"linuxha/internal/cluster/replication"
)

// spans is a set of offsets. Its members are sorted, and do not touch. No method changes its receiver.
type spans []replication.Span

func (s spans) with(more ...replication.Span) (union spans) {
	all := slices.Concat(s, more)
	slices.SortFunc(all, func(a, b replication.Span) int { return cmp.Compare(a.From, b.From) })
	for _, x := range all {
		if last := len(union) - 1; last >= 0 && x.From <= union[last].To {
			union[last].To = max(union[last].To, x.To)
		} else if x.From < x.To {
			union = append(union, x)
		}
	}
	return union
}

// before returns the offsets below end that are in the set.
func (s spans) before(end uint64) (part spans) {
	for _, x := range s {
		if x.From < end {
			part = append(part, replication.Span{From: x.From, To: min(x.To, end)})
		}
	}
	return part
}

// gaps returns the offsets below end that are not in the set.
func (s spans) gaps(end uint64) spans {
	var gaps spans
	var from uint64
	for _, x := range s.before(end) {
		gaps, from = append(gaps, replication.Span{From: from, To: x.From}), x.To
	}
	return gaps.with(replication.Span{From: from, To: end})
}

func (s spans) has(offset uint64) bool {
	return slices.ContainsFunc(s, func(x replication.Span) bool { return x.From <= offset && offset < x.To })
}

// ledger is what a node has on file about the archive. Along one history Done only grows, so that an
// outdated ledger or report can cause a duplicate, but never a gap.
type ledger struct {
	System    string              `json:"system"`
	Size      uint64              `json:"segment_size"`
	History   replication.History `json:"history"` // of the newest primary; empty if nothing is known
	Done      spans               `json:"done"`
	Histories uint32              `json:"histories"`
	// Since is where a replica began to watch a primary that shares no ledger, or the first segment if a
	// new copy has watched none. It is 0 once a primary has settled where the archive begins.
	Since uint64 `json:"since,omitempty"`
	// Own is the timeline of this node's last time as the primary, while the status files are still its
	// archiver's. A replica marks every file as done.
	Own     uint32 `json:"own"`
	Command string `json:"command"` // for when no server runs
	// Former has the histories that were left with archived WAL, to which a restore may return.
	Former []ledger `json:"former,omitempty"`
}

func (l ledger) open() bool { return len(l.History) > 0 && l.Size > 0 }

// lacks reports whether a segment is still to be archived.
func (l ledger) lacks(start uint64) bool { return start >= l.Since && !l.Done.has(start) }

func (l ledger) floor(offset uint64) uint64 { return offset - offset%l.Size }

func (l ledger) segment(start uint64) replication.Span {
	return replication.Span{From: start, To: start + l.Size}
}

// extent returns the segments that a recovery reads from a timeline's files. The one in which a
// timeline ends is the next one's, which has a copy of its beginning.
func (l ledger) extent(timeline uint32) (x replication.Span) {
	if i := slices.IndexFunc(l.History, func(b replication.Branch) bool { return b.Timeline == timeline }); i >= 0 {
		if x.From, x.To = l.floor(l.History[i].Start), math.MaxUint64; i+1 < len(l.History) {
			x.To = l.floor(l.History[i+1].Start)
		}
	}
	return x
}

// inherited returns the end of the WAL that the primary's own archiver does not cover.
func (l ledger) inherited() uint64 { return l.extent(l.History.Timeline()).From }

// unarchived returns the first segment that the primary's own archiver has not done.
func (l ledger) unarchived() uint64 {
	return l.Done.with(replication.Span{To: l.inherited()}).gaps(math.MaxUint64)[0].From
}

// name returns the file from which a recovery reads an offset.
func (l ledger) name(offset uint64) string {
	for _, b := range slices.Backward(l.History) {
		if l.floor(b.Start) <= offset {
			return fmt.Sprintf("%08X%08X%08X", b.Timeline, offset>>32, uint64(uint32(offset))/l.Size)
		}
	}
	return ""
}

// shared returns the end of the segments that are the same in another history.
func (l ledger) shared(history replication.History) (end uint64) {
	other := ledger{Size: l.Size, History: history}
	for _, b := range slices.Backward(history) {
		if end = min(l.extent(b.Timeline).To, other.extent(b.Timeline).To); end > 0 {
			break
		}
	}
	return end
}

// follow makes a primary's history the ledger's, unless that primary has been replaced.
func (l *ledger) follow(history replication.History) {
	const remembered = 8
	if history.Timeline() <= l.History.Timeline() {
		return
	}
	kept := l.Done.before(l.shared(history))
	if !slices.Equal(kept, l.Done) {
		l.Former = append(l.Former[max(0, len(l.Former)-remembered+1):], ledger{History: l.History, Done: l.Done})
	}
	for _, former := range l.Former {
		former.Size = l.Size
		kept = kept.with(former.Done.before(former.shared(history))...)
	}
	l.Done, l.History = kept, history
}

// reported returns the part of another node's spans that lies on the ledger's history.
func (l ledger) reported(a *replication.Archive, s []replication.Span) spans {
	return spans(s).before(l.extent(a.Timeline).To)
}

// describe names the first few spans by their files.
func (l ledger) describe(s spans) (text string) {
	for i, x := range s {
		if i == 3 {
			return text + " and more"
		} else if i > 0 {
			text += ", "
		}
		if text += l.name(x.From); x.To-x.From > l.Size {
			text += " to " + l.name(x.To-l.Size)
		}
	}
	return text
}
