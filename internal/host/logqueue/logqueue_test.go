package logqueue

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stalled is a log that takes nothing until it is resumed.
type stalled struct {
	resumed chan struct{}
	text    strings.Builder
}

func (s *stalled) Write(line []byte) (int, error) {
	<-s.resumed
	return s.text.Write(line)
}

func TestAStalledLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &stalled{resumed: make(chan struct{})}
		q := New(out, len("1\n2\n3\n"), func(lines int) { fmt.Fprintln(out, lines, "dropped") })
		for i := range 10 {
			fmt.Fprintln(q, i)
			synctest.Wait()
		}
		q.Flush(time.Second) // gives up
		close(out.resumed)
		q.Flush(time.Second)
		fmt.Fprintln(q, "a line longer than the queue")
		q.Flush(time.Second)
		if got, want := out.text.String(), "0\n1\n2\n3\n6 dropped\na line longer than the queue\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
