package dbmodel

import (
	"slices"

	"linuxha/internal/cluster/replication"
)

// wal is a write-ahead log whose records are one byte long. A position identifies a record, since no
// timeline is begun twice. The comparisons do not use those of package replication, which they check.
type wal struct {
	history replication.History
	end     uint64
}

// upTo returns the log's first n records.
func (w wal) upTo(n uint64) wal {
	h := w.history
	for len(h) > 1 && h[len(h)-1].Start >= n {
		h = h[:len(h)-1]
	}
	return wal{h, n}
}

func (w wal) position() replication.Position {
	return replication.Position{Timeline: w.history.Timeline(), Offset: w.end}
}

func (w wal) has(p replication.Position) bool {
	return p.Offset <= w.end && w.upTo(p.Offset).position() == p
}

// endOf returns the offset of the last record that the log has of a timeline.
func (w wal) endOf(timeline uint32) (end uint64, found bool) {
	end = w.end
	for _, b := range slices.Backward(w.history) {
		if b.Timeline == timeline {
			return end, true
		}
		end = b.Start
	}
	return 0, false
}

// branch returns the log after a promotion, which writes one record.
func (w wal) branch(timeline uint32) wal {
	return wal{append(slices.Clone(w.history), replication.Branch{Timeline: timeline, Start: w.end}), w.end + 1}
}
