package logtail

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

const (
	markSize = 256
	// lineTime is how long a follower waits for the rest of a line.
	lineTime = time.Second
)

// errRotating is the error of a read during which the file was emptied.
var errRotating = errors.New("the log is being rotated")

// File is a log that may be rotated, by copying or by renaming.
type File struct {
	Path    string
	Rotated string // where the earlier content goes
}

// position is the cursor of a File. Neither size nor inode shows that a file was emptied and has
// grown again, so it keeps the content that was read last.
type position struct {
	Offset  int64  `json:"offset"`
	Mark    []byte `json:"mark,omitempty"`    // the bytes before Offset
	Rotated int64  `json:"rotated,omitempty"` // when File.Rotated was last written
}

// End returns the cursor from which Read returns only what is written from now on.
func (f File) End() (string, error) {
	current, old, err := f.open()
	if err != nil {
		return "", err
	}
	defer current.close()
	defer old.close()
	return cursorAt(current, old, current.size)
}

// Read returns the requested lines.
func (f File) Read(q Request) (Part, error) {
	p, err := f.read(q)
	if err == errRotating {
		return f.read(q)
	}
	return p, err
}

func (f File) read(q Request) (p Part, err error) {
	current, old, err := f.open()
	if err != nil {
		return p, err
	}
	defer current.close()
	defer old.close()
	p.Source, p.Missing = f.Path, current.file == nil && old.file == nil

	var from, fromOld int64
	if q.After != "" {
		var at position
		if err := json.Unmarshal([]byte(q.After), &at); err != nil || at.Offset < int64(len(at.Mark)) {
			return p, fmt.Errorf("%.40q is not a position in %s", q.After, f.Path)
		}
		from, fromOld, p.Skipped = at.resume(current, old)
	} else if q.Within > 0 && time.Since(current.written) > q.Within { // lines have no time of their own
		from, fromOld = current.size, old.size
	}
	text, err := current.last(from, current.size, MaxBytes+1)
	if err != nil {
		return p, err
	}
	before, err := old.last(fromOld, old.size, MaxBytes+1-len(text))
	if err != nil {
		return p, err
	}
	cut, unfinished := len(before)+len(text) > MaxBytes, len(text)-1-bytes.LastIndexByte(text, '\n')
	if !q.Follow || unfinished > MaxLine || time.Since(current.written) > lineTime {
		unfinished = 0
	}
	p.Fill(q, append(before, text[:len(text)-unfinished]...), cut)
	p.Cursor, err = cursorAt(current, old, current.size-int64(unfinished))
	return p, err
}

// resume returns where the unread content begins in each file, and whether some may be gone.
func (at position) resume(current, old snapshot) (from, fromOld int64, lost bool) {
	rotated := old.file != nil && old.written.UnixNano() != at.Rotated
	if mark, _ := current.last(0, at.Offset, len(at.Mark)); bytes.Equal(mark, at.Mark) && (at.Offset > 0 || !rotated) {
		return at.Offset, old.size, false
	}
	if !rotated {
		return 0, old.size, true
	}
	// A rotation may keep only the end of the file, which moves the mark towards the beginning.
	end := min(at.Offset, old.size)
	read, _ := old.last(0, end, MaxBytes)
	if i := bytes.LastIndex(read, at.Mark); i >= 0 {
		return 0, end - int64(len(read)-i-len(at.Mark)), false
	}
	return 0, 0, true
}

func cursorAt(current, old snapshot, offset int64) (string, error) {
	mark, err := current.last(0, offset, markSize)
	if err != nil {
		return "", err
	}
	if int64(len(mark)) < min(offset, markSize) {
		return "", errRotating
	}
	at := position{Offset: offset, Mark: mark}
	if old.file != nil {
		at.Rotated = old.written.UnixNano()
	}
	data, err := json.Marshal(at)
	return string(data), err
}

// snapshot is an open file with its size at one moment. The zero value is one that does not exist.
type snapshot struct {
	file    *os.File
	size    int64
	written time.Time
}

func (f File) open() (current, old snapshot, err error) {
	if current, err = open(f.Path); err == nil {
		old, _ = open(f.Rotated) // the log is readable without it
	}
	return current, old, err
}

func open(path string) (snapshot, error) {
	// Opening a device or a pipe can block, or disturb its other users.
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return snapshot{}, nil
	case err != nil:
		return snapshot{}, err
	case !info.Mode().IsRegular():
		return snapshot{}, fmt.Errorf("%s is not a regular file", path)
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return snapshot{}, err
	}
	if info, err = file.Stat(); err != nil {
		file.Close()
		return snapshot{}, err
	}
	return snapshot{file, info.Size(), info.ModTime()}, nil
}

func (s snapshot) close() {
	if s.file != nil {
		s.file.Close()
	}
}

// last returns the last n bytes between two offsets, or fewer if the file has shrunk.
func (s snapshot) last(from, to int64, n int) ([]byte, error) {
	from = max(from, to-int64(n))
	if s.file == nil || from >= to {
		return nil, nil
	}
	data := make([]byte, to-from)
	got, err := s.file.ReadAt(data, from)
	if err == io.EOF {
		err = nil
	}
	return data[:got], err
}
