// Package logtail reads the end of a log as bounded, plain lines, and resumes where the previous
// read ended. It keeps no state: the reader holds the cursor.
package logtail

import (
	"strings"
	"time"

	"linuxha/internal/agent/said"
)

const (
	// MaxBytes bounds one read.
	MaxBytes = 1 << 20
	// MaxLine bounds a line, in bytes.
	MaxLine = 16 << 10
)

// Request says which part of a log is wanted.
type Request struct {
	Lines  int           // at most this many, the last ones
	After  string        // the Cursor of the previous read; "": this is the first
	Within time.Duration // if set, a first read omits what is known to be older
	Follow bool          // more reads will follow, so a line that is still being written can wait
}

// Part is the result of one read.
type Part struct {
	Source  string // the file or the unit, for display
	Lines   []string
	Cursor  string
	Missing bool // there is no such log
	Skipped bool // requested lines before these were left out, or rotated away
}

// Fill sets the lines to the end of text, without anything that a terminal obeys. cut says that
// text lacks its beginning, which may be in the middle of a line.
func (p *Part) Fill(q Request, text []byte, cut bool) {
	if len(text) > MaxBytes {
		text, cut = text[len(text)-MaxBytes:], true
	}
	plain := said.Plain(strings.ReplaceAll(strings.ToValidUTF8(string(text), "\uFFFD"), "\r\n", "\n"))
	rest, more := strings.TrimSuffix(plain, "\n"), plain != ""
	// Counted from the end: splitting a flood of short lines would take many times its size.
	begin, count := len(rest)+1, 0
	for ; more && count < q.Lines; count++ {
		begin = strings.LastIndexByte(rest[:begin-1], '\n') + 1
		more = begin > 0
	}
	if count > 0 {
		p.Lines = strings.Split(rest[begin:], "\n")
	}
	if cut && !more && count > 1 {
		p.Lines = p.Lines[1:]
	}
	for i, line := range p.Lines {
		if len(line) > MaxLine {
			p.Lines[i] = strings.ToValidUTF8(line[:MaxLine], "") + "…"
		}
	}
	wantsAll := q.After != "" || q.Within > 0
	p.Skipped = p.Skipped || cut && len(p.Lines) < q.Lines || wantsAll && (cut || more)
}
