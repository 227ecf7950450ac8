package datadir

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"linuxha/internal/host/atomicfile"
)

// AsOwner runs f with the owner's access to files.
func (d Dir) AsOwner(f func() error) error { return d.asOwner(f) }

// SegmentSize returns the size of the WAL's segments, or 0 if there is none.
func (d Dir) SegmentSize() uint64 { size, _ := d.segments(); return size }

// WALBytes returns the size of all segments.
func (d Dir) WALBytes() uint64 { size, count := d.segments(); return size * count }

func (d Dir) segments() (size, count uint64) {
	d.asOwner(func() error {
		entries, err := os.ReadDir(d.file("pg_wal"))
		for _, entry := range entries {
			if info, err := entry.Info(); err == nil && len(entry.Name()) == segmentNameLength {
				size, count = max(size, uint64(info.Size())), count+1
			}
		}
		return err
	})
	return size, count
}

// Copy copies a file atomically and durably.
func (d Dir) Copy(from, to string) error {
	return d.asOwner(func() error {
		source, err := os.OpenFile(from, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer source.Close()
		return atomicfile.Copy(to, source, 0o600)
	})
}

// SaveSegment puts a segment into a directory. Unless it is still needed, it is moved if possible,
// which takes no room. A link would not do, because the server reuses its files.
func (d Dir) SaveSegment(name, dir string, needed bool) error {
	from, to := d.file("pg_wal", name), filepath.Join(dir, name)
	return d.asOwner(func() error {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if needed || os.Rename(from, to) != nil {
			return d.Copy(from, to)
		}
		d.dropStatus(name)
		return atomicfile.SyncDir(dir)
	})
}

func (d Dir) dropStatus(name string) {
	os.Remove(d.file("pg_wal", "archive_status", name+".ready"))
	os.Remove(d.file("pg_wal", "archive_status", name+".done"))
}

// Unprocessed returns the oldest WAL that waits for the archiver, or for the summarizer if that is on.
func (d Dir) Unprocessed(segmentSize uint64, summarizes bool) (oldest uint64, err error) {
	oldest = math.MaxUint64
	err = d.asOwner(func() error {
		if summarizes {
			oldest = d.summarized()
		}
		entries, err := os.ReadDir(d.file("pg_wal", "archive_status"))
		for _, entry := range entries {
			if start, ok := SegmentStart(strings.TrimSuffix(entry.Name(), ".ready"), segmentSize); ok {
				oldest = min(oldest, start)
			}
		}
		return err
	})
	return oldest, err
}

// summarized returns where the newest WAL summary ends. Its name has a timeline and two offsets.
func (d Dir) summarized() (newest uint64) {
	entries, _ := os.ReadDir(d.file("pg_wal", "summaries"))
	for _, entry := range entries {
		var timeline, start, end uint64
		fmt.Sscanf(entry.Name(), "%8X%16X%16X.summary", &timeline, &start, &end)
		newest = max(newest, end)
	}
	return newest
}

// DropWAL removes the segments that end before an offset, and counts them.
func (d Dir) DropWAL(before, segmentSize uint64) (removed int, err error) {
	err = d.asOwner(func() error {
		entries, err := os.ReadDir(d.file("pg_wal"))
		for _, entry := range entries {
			if start, ok := SegmentStart(entry.Name(), segmentSize); !ok || start+segmentSize > before {
				continue
			}
			if err := unlessMissing(os.Remove(d.file("pg_wal", entry.Name()))); err != nil { // a checkpoint may be faster
				return err // without its status, it would be archived again
			}
			d.dropStatus(entry.Name())
			removed++
		}
		return err
	})
	return removed, err
}

// SameContent compares two regular files. One whose name ends in .gz is decompressed.
func (d Dir) SameContent(a, b string) bool {
	sum := d.digest(a)
	return sum != nil && bytes.Equal(sum, d.digest(b))
}

func (d Dir) digest(path string) (sum []byte) {
	const largestSegment = 1 << 30
	d.asOwner(func() error {
		file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer file.Close()
		if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
			return err
		}
		content, hash := io.Reader(file), sha256.New()
		if strings.HasSuffix(path, ".gz") {
			if content, err = gzip.NewReader(file); err != nil {
				return err
			}
		}
		if _, err = io.Copy(hash, io.LimitReader(content, largestSegment+1)); err == nil {
			sum = hash.Sum(nil)
		}
		return err
	})
	return sum
}
