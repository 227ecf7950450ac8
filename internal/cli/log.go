package cli

import (
	"bytes"
	"io"
	"log/slog"
	"time"

	"github.com/coreos/go-systemd/v22/journal"

	"linuxha/internal/host/logqueue"
)

const (
	logQueueSize = 1 << 20 // bytes
	// logFlushTime is how long the last lines may delay an exit, a restart or a reset of the host.
	logFlushTime = 100 * time.Millisecond
)

// newLog returns the daemon's log, which never blocks, and a function that writes what is queued.
func newLog(out io.Writer, verbose bool) (log *slog.Logger, flush func()) {
	direct := slog.New(newLogHandler(out, verbose))
	queue := logqueue.New(out, logQueueSize, func(lines int) {
		direct.Warn("log lines were dropped because the log was not accepting output", "lines", lines)
	})
	return slog.New(newLogHandler(queue, verbose)), func() { queue.Flush(logFlushTime) }
}

// newLogHandler writes a line a record for people: with milliseconds, or for systemd's
// journal, which has its own time, with a priority.
func newLogHandler(out io.Writer, verbose bool) slog.Handler {
	level := slog.LevelInfo
	if verbose {
		level = slog.LevelDebug
	}
	toJournal, _ := journal.StderrIsJournalStream()
	if toJournal {
		out = priorities{out}
	}
	return slog.NewTextHandler(out, &slog.HandlerOptions{Level: level, ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		if len(groups) > 0 || a.Key != slog.TimeKey {
			return a
		}
		if toJournal {
			return slog.Attr{}
		}
		return slog.String(slog.TimeKey, a.Value.Time().Format("2006-01-02T15:04:05.000Z07:00"))
	}})
}

// priorities marks each line as sd-daemon(3) has it, so that journalctl -p finds it.
type priorities struct{ io.Writer }

func (p priorities) Write(line []byte) (int, error) {
	priority := "<6>"
	for level, number := range map[slog.Level]string{slog.LevelError: "<3>", slog.LevelWarn: "<4>", slog.LevelDebug: "<7>"} {
		if bytes.HasPrefix(line, []byte("level="+level.String()+" ")) {
			priority = number
		}
	}
	if _, err := p.Writer.Write(append([]byte(priority), line...)); err != nil {
		return 0, err
	}
	return len(line), nil
}
