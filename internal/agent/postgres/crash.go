package postgres

import (
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/core/event"
)

// logEntry is the first line of a message in the server's log.
type logEntry struct {
	pid         string // empty if log_line_prefix has none
	level, text string
}

func (e logEntry) fatal() bool { return e.level == "FATAL" || e.level == "PANIC" }

// logEntries leaves out statements and other details. Only a line's first level counts, and the
// server indents the further lines of a message, so no quoted text can pass for an entry.
func logEntries(log string) (entries []logEntry) {
	message, process := regexp.MustCompile(`^(.*?)([A-Z]+):  (.*)`), regexp.MustCompile(`\[(\d+)[]-]`)
	for line := range strings.Lines(log) {
		m := message.FindStringSubmatch(line)
		if text, early := strings.CutPrefix(line, "postgres: "); early && m == nil { // before logging is set up
			entries = append(entries, logEntry{level: "FATAL", text: strings.TrimSpace(text)})
		}
		if m == nil || line[0] == '\t' {
			continue
		}
		e := logEntry{level: m[2], text: m[3]}
		if pid := process.FindStringSubmatch(m[1]); pid != nil {
			e.pid = pid[1]
		}
		if e.fatal() || e.level == "LOG" {
			entries = append(entries, e)
		}
	}
	return entries
}

// whyEnded returns why a server has ended, in the words of its postmaster or startup process. The
// lines of sessions may contain data, and are not for every user who can see the status.
func whyEnded(end event.Result) string {
	const unknown, farewell = "see its log", "database system is shut down"
	entries := logEntries(end.Output)
	if len(entries) == 0 {
		return unknown
	}
	// A postmaster that exits by itself outlives its children, and so has written the last entry.
	last := entries[len(entries)-1]
	exited := end.ExitCode == 1 || end.ExitCode == 2
	if last.text == farewell {
		entries = entries[:len(entries)-1]
	} else if !exited {
		return unknown
	}
	childEnded := regexp.MustCompile(`^([\w "]+) \(PID (\d+)\) (was terminated by signal \d+(: [\w /]+)?|exited with exit code \d+)$`)
	for i, e := range slices.Backward(entries) {
		switch child := childEnded.FindStringSubmatch(e.text); {
		case e.pid != last.pid:
		case e.fatal() && (e.pid != "" || exited && i == len(entries)-1):
			return e.text
		case e.text == farewell || strings.HasPrefix(e.text, "starting PostgreSQL"):
			return unknown
		case child == nil:
		case child[1] == "startup process":
			if j := slices.IndexFunc(entries[:i], func(e logEntry) bool { return e.pid == child[2] && e.fatal() }); j >= 0 {
				return entries[j].text
			}
			return e.text
		case !strings.HasSuffix(e.text, "exit code 1"): // which is how a background worker ends normally
			return e.text
		}
	}
	return unknown
}
