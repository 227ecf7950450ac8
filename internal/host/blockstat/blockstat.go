// Package blockstat reads the kernel's counters of a block device. That needs no I/O, so it also works
// while the device hangs.
package blockstat

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// DRBDMajor is the major number of all devices of DRBD.
const DRBDMajor = 147

// Counters are those of one device at one moment.
type Counters struct {
	// Reads grows with each read.
	Reads uint64
	// Written grows when writes or discards complete, and has no other meaning.
	Written uint64
	// PendingWrites is the number of writes that the device has been given, and has not completed.
	PendingWrites uint64
}

// The columns of the files stat and inflight, from the kernel's Documentation/block/stat.rst. Written
// adds up times, because older kernels count the requests of device-mapper and DRBD when they begin.
const (
	readsColumn         = 0
	writeTimeColumn     = 7
	discardTimeColumn   = 14
	pendingWritesColumn = 1
)

// Of returns the counters of the device with a number.
func Of(device uint64) (Counters, error) {
	return read(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(device), unix.Minor(device)))
}

// OfPath returns the counters of a device file, without opening it.
func OfPath(path string) (Counters, error) {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return Counters{}, fmt.Errorf("examine %s: %w", path, err)
	}
	return Of(uint64(stat.Rdev))
}

func read(directory string) (Counters, error) {
	stat, err := readColumns(filepath.Join(directory, "stat"), discardTimeColumn)
	if err != nil {
		return Counters{}, err
	}
	inflight, err := readColumns(filepath.Join(directory, "inflight"), pendingWritesColumn)
	if err != nil {
		return Counters{}, err
	}
	return Counters{
		Reads:         stat[readsColumn],
		Written:       stat[writeTimeColumn] + stat[discardTimeColumn],
		PendingWrites: inflight[pendingWritesColumn],
	}, nil
}

// readColumns returns the numbers in a file, which must reach the column last.
func readColumns(path string, last int) (columns []uint64, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for field := range strings.FieldsSeq(string(text)) {
		number, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		columns = append(columns, number)
	}
	if len(columns) <= last {
		return nil, fmt.Errorf("%s has only %d columns", path, len(columns))
	}
	return columns, nil
}
