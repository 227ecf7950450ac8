package datadir

import (
	"fmt"
	"regexp"
	"strconv"
)

// WALPage is the size of a page of WAL.
const WALPage = 8192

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
