// Package logqueue puts a bounded queue in front of a log, so that a full pipe or a stalled disk
// never blocks the goroutine that logs.
package logqueue

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// Queue is a writer that never blocks. Each Write is one line, which is kept or dropped whole.
type Queue struct {
	out     io.Writer
	limit   int
	dropped func(lines int)

	mu      sync.Mutex
	entries []entry
	size    int           // of the lines in entries
	drained chan struct{} // closed when the goroutine that writes has ended; nil: none runs
}

// entry is a line, and the number of those that were dropped after it.
type entry struct {
	line    []byte
	dropped int
}

// New returns a queue of about limit bytes. In the place of lines that did not fit, it calls
// dropped, which should write to out directly.
func New(out io.Writer, limit int, dropped func(lines int)) *Queue {
	return &Queue{out: out, limit: limit, dropped: dropped}
}

func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if last := len(q.entries) - 1; last >= 0 && q.size+len(line) > q.limit {
		q.entries[last].dropped++
		return len(line), nil
	}
	q.entries, q.size = append(q.entries, entry{line: bytes.Clone(line)}), q.size+len(line)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

func (q *Queue) drain() {
	for e, ok := q.next(); ok; e, ok = q.next() {
		_, _ = q.out.Write(e.line) // there is no other place to report this
		if e.dropped > 0 {
			q.dropped(e.dropped)
		}
	}
}

// next takes the oldest entry. When there is none, the caller must end.
func (q *Queue) next() (entry, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.entries) == 0 {
		close(q.drained)
		q.entries, q.drained = nil, nil
		return entry{}, false
	}
	e := q.entries[0]
	q.entries, q.size = q.entries[1:], q.size-len(e.line)
	return e, true
}

// Flush waits until the queue is empty, but no longer than limit.
func (q *Queue) Flush(limit time.Duration) {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(limit):
	}
}
