package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/host/atomicfile"
)

const (
	rewoundDirectory = "rewound" // aside
	rewindsKept      = 5

	segmentNameLength = 24
)

// WALPage is the size of a page of WAL.
const WALPage = 8192

// LSN returns an offset in PostgreSQL's notation.
func LSN(offset uint64) string { return fmt.Sprintf("%X/%X", offset>>32, uint32(offset)) }

// ParseLSN reads an offset in PostgreSQL's notation. It returns 0 for anything else.
func ParseLSN(text string) uint64 {
	var high, low uint64
	if _, err := fmt.Sscanf(text, "%X/%X", &high, &low); err != nil {
		return 0
	}
	return high<<32 | low
}

// RecordEnd returns the end of the record that a line of pg_waldump describes, as replay reports it.
func RecordEnd(line string, segmentSize, alignment uint64) (uint64, error) {
	match := regexp.MustCompile(`^rmgr: (\S+) +len \(rec/tot\): *\d+/ *(\d+), tx: *\d+, lsn: (\S+), prev \S+, desc: (\S*)`).FindStringSubmatch(line)
	if match == nil || segmentSize == 0 || alignment == 0 {
		return 0, fmt.Errorf("cannot read the WAL record %.120q", line)
	}
	roundUp := func(n, unit uint64) uint64 { return (n + unit - 1) / unit * unit }
	const pageHeader, segmentHeader = 20, 16 // the first page of a segment has both
	end := ParseLSN(match[3])
	rest, _ := strconv.ParseUint(match[2], 10, 32)
	for room := WALPage - end%WALPage; rest > room; room = WALPage - end%WALPage {
		end, rest = end+room, rest-room
		if end%segmentSize == 0 {
			end += segmentHeader
		}
		end += roundUp(pageHeader, alignment)
	}
	if match[1] == "XLOG" && match[4] == "SWITCH" { // it fills its segment
		return roundUp(end+rest, segmentSize), nil
	}
	return roundUp(end+rest, alignment), nil
}

// SaveWAL copies the segments that contain the offsets from and to, and those between them, into a
// new directory aside. Only the newest such directories are kept.
func (d Dir) SaveWAL(from, to, segmentSize uint64) (saved string, err error) {
	parent := filepath.Join(d.Aside(), rewoundDirectory)
	saved = filepath.Join(parent, time.Now().UTC().Format("20060102T150405.000Z"))
	return saved, d.asOwner(func() error {
		if err := os.MkdirAll(saved, 0o700); err != nil {
			return err
		}
		entries, err := os.ReadDir(d.file("pg_wal"))
		for _, entry := range entries {
			start, ok := SegmentStart(entry.Name(), segmentSize)
			if err == nil && (ok && start <= to && start+segmentSize > from || strings.HasSuffix(entry.Name(), ".history")) {
				err = copyFile(d.file("pg_wal", entry.Name()), filepath.Join(saved, entry.Name()))
			}
		}
		if err != nil { // attempts on a full disk must not displace what earlier rewinds have saved
			return errors.Join(err, os.RemoveAll(saved))
		}
		older, _ := os.ReadDir(parent)
		older = slices.DeleteFunc(older, func(e os.DirEntry) bool { return e.Name() == filepath.Base(saved) })
		for _, entry := range older[:max(0, len(older)-rewindsKept+1)] {
			os.RemoveAll(filepath.Join(parent, entry.Name()))
		}
		return errors.Join(atomicfile.SyncDir(saved), atomicfile.SyncDir(parent))
	})
}

// SegmentStart returns the first offset in the WAL segment of that name.
func SegmentStart(name string, size uint64) (uint64, bool) {
	if len(name) != segmentNameLength {
		return 0, false
	}
	number, err := strconv.ParseUint(name[8:], 16, 64)
	return number&^0xFFFFFFFF + uint64(uint32(number))*size, err == nil
}
