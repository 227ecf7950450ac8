package disk

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// Content is what a disk holds that may be overwritten.
type Content int

const (
	Blank      Content = iota // only zeros
	SBD                       // sbd's header and slots
	Tiebreaker                // a tie-breaker's blocks, which may be damaged
)

// Candidate is a disk that is to be initialised.
type Candidate struct {
	Path     string
	Size     int64
	Content  Content
	SBDNodes []string // the nodes that have a slot
	Record   []byte   // the tie-breaker's record, if there is one and the disk is intact

	file  *os.File
	start []byte // the part of the disk that sbd or a tie-breaker can use, as it was inspected
	label label
}

// Candidates are the disks of one set, opened exclusively.
type Candidates []*Candidate

// Inspect opens the disks and reads what they hold. It fails if one is in use on this node, or
// holds anything but zeros, sbd's data or a tie-breaker.
func Inspect(paths []string) (Candidates, error) {
	if err := checkCount(paths); err != nil {
		return nil, err
	}
	for i, path := range paths {
		for _, earlier := range paths[:i] {
			if sameDisk(earlier, path) {
				return nil, fmt.Errorf("%s and %s are the same disk; name three different disks, or one", earlier, path)
			}
		}
	}
	var all Candidates
	for _, path := range paths {
		c := &Candidate{Path: path}
		all = append(all, c)
		if err := c.inspect(); err != nil {
			all.Close()
			return nil, fmt.Errorf("disk %s %w", path, err)
		}
	}
	return all, nil
}

func sameDisk(a, b string) bool {
	x, err1 := os.Stat(a)
	y, err2 := os.Stat(b)
	if err1 != nil || err2 != nil {
		return false
	}
	return os.SameFile(x, y) || x.Mode().Type() == fs.ModeDevice && y.Mode().Type() == fs.ModeDevice &&
		x.Sys().(*syscall.Stat_t).Rdev == y.Sys().(*syscall.Stat_t).Rdev
}

func (c *Candidate) inspect() (err error) {
	// O_EXCL fails for a block device that the kernel uses, and keeps the kernel from using it.
	if c.file, err = openDirect(c.Path, syscall.O_EXCL); err != nil {
		return err
	}
	c.Size, err = c.file.Seek(0, io.SeekEnd)
	switch {
	case err != nil:
		return ioError("read", err)
	case c.Size == 0:
		return ioError("read", io.EOF)
	case c.Size < minSize:
		return errTooSmall
	}
	if c.start, err = c.readStart(); err != nil {
		return err
	}
	used := 0
	if size, nodes := parseSBD(c.start); size > 0 {
		c.Content, c.SBDNodes, used = SBD, nodes, size
	} else if onlyTiebreaker(c.start[:areaSize]) {
		c.Content, used = Tiebreaker, areaSize
		im, _ := readImage(c.file, aligned(areaSize)) // a damaged disk has no label and no record
		c.label, c.Record = im.label, im.value.Data[:im.value.Length]
	}
	return requireZeros(c.file, int64(used), c.Size)
}

func (c *Candidate) readStart() ([]byte, error) {
	start := aligned(int(min(c.Size, maxSBDSize) / blockSize * blockSize))
	if _, err := c.file.ReadAt(start, 0); err != nil {
		return nil, ioError("read", err)
	}
	return start, nil
}

// Close releases the disks.
func (all Candidates) Close() {
	for _, c := range all {
		if c.file != nil {
			_ = c.file.Close()
		}
	}
}

// Includes reports whether path is one of the disks, under any name.
func (all Candidates) Includes(path string) bool {
	return slices.ContainsFunc(all, func(c *Candidate) bool { return sameDisk(c.Path, path) })
}

// Initialised reports whether the disks are one complete and intact set.
func (all Candidates) Initialised() bool {
	seen := map[label]bool{}
	for _, c := range all {
		if int(c.label.Count) != len(all) || c.label.Set != all[0].label.Set || seen[c.label] {
			return false
		}
		seen[c.label] = true
	}
	return true
}

// Unchanged fails if a disk has been written since Inspect.
func (all Candidates) Unchanged() error {
	for _, c := range all {
		now, err := c.readStart()
		if err != nil {
			return fmt.Errorf("disk %s %w", c.Path, err)
		}
		if !bytes.Equal(now, c.start) {
			return fmt.Errorf("disk %s is in use: it was written to a moment ago, by this node or another", c.Path)
		}
	}
	return nil
}

// Init makes the disks a new set without a record, unless one has changed since Inspect.
func (all Candidates) Init() error {
	if err := all.Unchanged(); err != nil {
		return err
	}
	l := label{Count: uint8(len(all))}
	_, _ = rand.Read(l.Set[:])
	for i, c := range all {
		c.label, c.label.Number = l, uint8(i+1)
		// With large sectors, sbd uses more of the disk than a tie-breaker does.
		content := aligned(len(c.start))
		for block := range scratchBlock {
			sector{Block: uint8(block), Label: c.label}.encode(content[block*blockSize:])
		}
		if _, err := c.file.WriteAt(content, 0); err != nil {
			return fmt.Errorf("disk %s %w", c.Path, ioError("written", err))
		}
	}
	// Two paths to one LUN are different devices, and show only here.
	for _, c := range all {
		im, err := readImage(c.file, aligned(areaSize))
		switch {
		case err != nil:
			return fmt.Errorf("after it was written, disk %s %w", c.Path, err)
		case im.label.Set != l.Set:
			return fmt.Errorf("disk %s was initialised by another node at the same time", c.Path)
		case im.label != c.label:
			return fmt.Errorf("%s and %s are two paths to the same disk, so the set is not usable; "+
				"run the command again with --reset and three different disks, or one", c.Path, all[im.label.Number-1].Path)
		}
	}
	return nil
}
