package datadir

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/replication"
)

// placeholder is the history file of a timeline that this copy has not been on. PostgreSQL promotes
// onto the first number without a file, and a replica asks its source for the file of every number
// up to the source's timeline.
const placeholder = "# This timeline is not an ancestor of this server's.\n"

// HistoryFile returns the name of a timeline's history file.
func HistoryFile(timeline uint32) string { return fmt.Sprintf("%08X.history", timeline) }

// ParseHistory reads the history file of a timeline. It returns nil for a placeholder.
func ParseHistory(timeline uint32, text string) replication.History {
	var history replication.History
	var start uint64
	for line := range strings.Lines(text) {
		var parent uint32
		var end string
		if n, _ := fmt.Sscanf(strings.TrimSpace(line), "%d %s", &parent, &end); n == 2 {
			history, start = append(history, replication.Branch{Timeline: parent, Start: start}), ParseLSN(end)
		}
	}
	if history == nil && timeline != 1 {
		return nil
	}
	return append(history, replication.Branch{Timeline: timeline, Start: start})
}

func formatHistory(history replication.History) string {
	var b strings.Builder
	for i, next := range history[1:] {
		fmt.Fprintf(&b, "%d\t%s\tno recovery target specified\n", history[i].Timeline, LSN(next.Start))
	}
	return b.String()
}

// timelines returns the numbers that have a history file, newest first.
func (d Dir) timelines() ([]uint32, error) {
	entries, err := os.ReadDir(d.file("pg_wal"))
	var found []uint32
	for _, entry := range slices.Backward(entries) {
		if digits, ok := strings.CutSuffix(entry.Name(), ".history"); ok {
			if n, err := strconv.ParseUint(digits, 16, 32); err == nil {
				found = append(found, uint32(n))
			}
		}
	}
	return found, err
}

func (d Dir) readHistory(timeline uint32) (replication.History, error) {
	text, err := readFile(d.file("pg_wal", HistoryFile(timeline)))
	return ParseHistory(timeline, string(text)), unlessMissing(err)
}

// Newest returns the history of the newest timeline that the copy knows of, which its replay may not
// have reached.
func (d Dir) Newest() (history replication.History, err error) {
	err = d.asOwner(func() error {
		timelines, err := d.timelines()
		for _, timeline := range append(timelines, 1) {
			if err == nil && history == nil {
				history, err = d.readHistory(timeline)
			}
		}
		return err
	})
	return history, err
}

// History returns the ancestry of a timeline that the copy is on.
func (d Dir) History(timeline uint32) (history replication.History, err error) {
	err = d.asOwner(func() error {
		history, err = d.readHistory(timeline)
		return err
	})
	if err != nil || history != nil {
		return history, err
	}
	history, err = d.Newest() // a base backup brings only the newest file
	if i := slices.IndexFunc(history, func(b replication.Branch) bool { return b.Timeline == timeline }); i >= 0 {
		return history[:i+1], err
	}
	return replication.History{{Timeline: timeline}}, err // PostgreSQL assumes the same
}

// Reserve makes next the timeline of the next promotion, by giving every lower number a file.
func (d Dir) Reserve(own replication.History, next uint32) error {
	files := map[uint32]string{}
	for timeline := uint32(2); timeline < next; timeline++ {
		files[timeline] = placeholder
	}
	for i := 1; i < len(own); i++ {
		files[own[i].Timeline] = formatHistory(own[:i+1])
	}
	return d.asOwner(func() error {
		if err := d.dropTrailingPlaceholders(); err != nil {
			return err
		}
		present, err := d.timelines()
		if err != nil {
			return err
		}
		if own.Timeline() >= next || len(present) > 0 && present[0] >= next {
			return fmt.Errorf("timeline %d has been used already", next)
		}
		for _, timeline := range slices.Sorted(maps.Keys(files)) {
			known, err := d.readHistory(timeline)
			if err == nil && known == nil && (files[timeline] != placeholder || !slices.Contains(present, timeline)) {
				err = replace(d.file("pg_wal", HistoryFile(timeline)), []byte(files[timeline]), timeline > own.Timeline()) // older ones only serve replicas
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// dropTrailingPlaceholders undoes a Reserve without a promotion. A server would take the highest
// number for the timeline to recover to, and fail to start.
func (d Dir) dropTrailingPlaceholders() error {
	timelines, err := d.timelines()
	for _, timeline := range timelines {
		if history, err := d.readHistory(timeline); err != nil || history != nil {
			return err
		}
		if err := remove(d.file("pg_wal", HistoryFile(timeline))); err != nil {
			return err
		}
	}
	return err
}

// ForgetAfter removes the files of all timelines after the given one, of which the copy must hold no
// complete record. No server may be running.
func (d Dir) ForgetAfter(own replication.History) error {
	return d.asOwner(func() error {
		if len(own) > 1 { // it may have been known only from a newer file
			if err := replace(d.file("pg_wal", HistoryFile(own.Timeline())), []byte(formatHistory(own)), true); err != nil {
				return err
			}
		}
		timelines, err := d.timelines()
		for _, timeline := range timelines {
			if err == nil && timeline > own.Timeline() {
				err = remove(d.file("pg_wal", HistoryFile(timeline)))
			}
		}
		return err
	})
}
