package process

import (
	"os"
	"strings"
	"time"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// maxLog bounds the log in the run directory, in bytes; as much again is kept of
// what was before.
const maxLog = 1 << 20

const oldSuffix = ".old"

func (a *Agent) openLog(resource string, c config) (*os.File, error) {
	log := a.logOf(resource, c.log)
	if c.log == "" {
		if err := os.MkdirAll(a.o.Run, 0o700); err != nil { // it may have vanished
			return nil, err
		}
		boundLog(log.Path)
	}
	end, _ := log.End() // without it a follower begins with the last lines
	a.runs.Store(resource, run{time.Now(), end})
	return os.OpenFile(log.Path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
}

// run is when a resource was last started, and where its output begins in the log.
type run struct {
	began  time.Time
	cursor string
}

// logOf returns the log of a resource; configured is its parameter "log".
func (a *Agent) logOf(resource, configured string) logtail.File {
	if configured != "" {
		return logtail.File{Path: configured, Rotated: configured + ".1"} // as logrotate names it
	}
	path := a.records.Path(resource, ".log")
	return logtail.File{Path: path, Rotated: path + oldSuffix}
}

// Log returns the log of a resource that has none configured.
func (a *Agent) Log(resource string) logtail.File { return a.logOf(resource, "") }

// ReadLog reads the output of a resource, whether it runs or not.
func (a *Agent) ReadLog(op event.Operation, q logtail.Request) (logtail.Part, error) {
	if last, known := a.runs.Load(op.Name); known && q.After == "" && time.Since(last.(run).began) < q.Within {
		q.After = last.(run).cursor
	}
	return a.logOf(op.Name, cluster.Value([]cluster.AttrSet{{Pairs: op.Params}}, "log")).Read(q)
}

// boundLog copies the end of a log that has grown too large, and empties it: the
// process goes on writing to the same file.
func boundLog(path string) {
	if path == "" {
		return
	}
	if info, err := os.Stat(path); err != nil || info.Size() <= maxLog {
		return
	}
	if last := tailOf(path, maxLog); last != nil {
		os.WriteFile(path+oldSuffix, last, 0o600)
	}
	os.Truncate(path, 0)
}

// tail returns the end of a log, for people.
func tail(path string) string {
	return strings.TrimSpace(strings.ToValidUTF8(string(tailOf(path, 2<<10)), "\uFFFD"))
}

func tailOf(path string, n int64) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	data := make([]byte, min(n, info.Size()))
	got, _ := file.ReadAt(data, info.Size()-int64(len(data)))
	return data[:got]
}
