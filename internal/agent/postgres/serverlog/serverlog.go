// Package serverlog keeps the end of a server's log beside its data, where it outlasts a reboot, a rewind
// and a rebuild. The server itself writes to the run directory, so that it never waits for this disk.
package serverlog

import (
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
)

const (
	// largest bounds the log, in bytes. As much again is kept of what came before.
	largest = 8 << 20
	// reserve is the room that the log leaves to the database.
	reserve = 64 << 20
)

func fileOf(dir datadir.Dir) logtail.File {
	path := filepath.Join(dir.Aside(), conf.LogDirectory, "ha-server.log")
	return logtail.File{Path: path, Rotated: path + ".1"}
}

// Read reads the saved log.
func Read(dir datadir.Dir, q logtail.Request) (part logtail.Part, err error) {
	err = dir.AsOwner(func() error {
		part, err = fileOf(dir).Read(q)
		return err
	})
	return part, err
}

// Saver copies one server's log. Its zero value is ready for use.
type Saver struct{ mu sync.Mutex }

// progress is on file beside the server's output, and vanishes with that.
type progress struct {
	Output    string `json:"output"`    // a cursor
	Collector string `json:"collector"` // the logging collector's file,
	Collected string `json:"collected"` // and a cursor in it
}

// Save appends what is new in the server's output, and in the file of its logging collector.
func (s *Saver) Save(dir datadir.Dir, output logtail.File) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var before progress
	note, _ := os.ReadFile(output.Path + ".saved")
	json.Unmarshal(note, &before) // without it, lines are repeated
	now := before
	lines := readOn(output, &now.Output)
	dir.AsOwner(func() error {
		if now.Collector != "" {
			lines = append(lines, readOn(logtail.File{Path: now.Collector}, &now.Collected)...)
		}
		if path := collectorFile(dir); path != "" && path != now.Collector && path != fileOf(dir).Path {
			now.Collector, now.Collected = path, ""
			lines = append(lines, readOn(logtail.File{Path: path}, &now.Collected)...)
		}
		return nil
	})
	if len(lines) > 0 {
		if dir.Room() < reserve {
			return errors.New("the disk is nearly full")
		}
		if err := dir.AsOwner(func() error { return appendTo(fileOf(dir), strings.Join(lines, "\n")+"\n") }); err != nil {
			return err
		}
	}
	if now == before {
		return nil
	}
	note, _ = json.Marshal(now)
	return os.WriteFile(output.Path+".saved", note, 0o600)
}

// readOn returns the lines after a cursor, and advances it.
func readOn(file logtail.File, cursor *string) []string {
	part, err := file.Read(logtail.Request{Lines: math.MaxInt, After: *cursor, Follow: true})
	if err != nil || part.Missing {
		return nil
	}
	if *cursor = part.Cursor; part.Skipped {
		return append([]string{"ha: some lines are missing here"}, part.Lines...)
	}
	return part.Lines
}

// collectorFile returns the file that the logging collector writes, or "".
func collectorFile(dir datadir.Dir) string {
	text, _ := dir.Read(filepath.Join(dir.Path, "current_logfiles"))
	first, _, _ := strings.Cut(string(text), "\n")
	_, path, _ := strings.Cut(first, " ")
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir.Path, path)
}

// appendTo starts the writeback, because the lines before a fencing matter most. It does not sync,
// which would delay a stop; the next test write commits the file system's journal.
func appendTo(log logtail.File, text string) error {
	os.Mkdir(filepath.Dir(log.Path), 0o700) // it usually exists
	if info, err := os.Stat(log.Path); err == nil && info.Size()+int64(len(text)) > largest {
		if err := os.Rename(log.Path, log.Rotated); err != nil {
			return err
		}
	}
	file, err := os.OpenFile(log.Path, os.O_WRONLY|os.O_CREATE|os.O_APPEND|unix.O_NONBLOCK, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE) // or the kernel does it later
	return errors.Join(err, file.Close())
}
