package acceptance

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"linuxha/internal/testbed/lab"
)

// Unconfirmed is the exit code of a Service's Write that the primary has taken and no
// replica has confirmed. It ends an outage, and may be lost.
const Unconfirmed = 99

const (
	writePause     = 100 * time.Millisecond // after a write
	writeOverlap   = 200 * time.Millisecond // how long a write that hangs holds up the next one
	attemptTimeout = "5s"
)

// write is one that the service has answered.
type write struct {
	span
	number    int
	confirmed bool
}

// writes are in the order of their answers.
type writes struct {
	mu   sync.Mutex
	list []write
}

func (w *writes) answered(number int, begin time.Time, confirmed bool) {
	w.add(write{span{begin, time.Now()}, number, confirmed})
}

func (w *writes) add(x write) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = append(w.list, x)
}

func (w *writes) all() []write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.list)
}

func (w *writes) confirmed() []write {
	return slices.DeleteFunc(w.all(), func(x write) bool { return !x.confirmed })
}

// longestGap is the longest time between two answers that ended after a moment.
func (w *writes) longestGap(after time.Time) (longest span) {
	all := w.all()
	for i := 1; i < len(all); i++ {
		if gap := (span{all[i-1].end, all[i].end}); gap.end.After(after) && gap.length() > longest.length() {
			longest = gap
		}
	}
	return longest
}

// missing returns the numbers of the writes that are not among the stored ones.
func missing(writes []write, stored string) (lost []int) {
	there := map[string]bool{}
	for word := range strings.FieldsSeq(stored) {
		there[word] = true
	}
	for _, w := range writes {
		if !there[strconv.Itoa(w.number)] {
			lost = append(lost, w.number)
		}
	}
	return lost
}

// attempt runs commands that may hang, and returns their exit code; -1 if they did not run.
func (r *trial) attempt(ctx context.Context, host, commands string, args ...string) int {
	err := r.lab.Run(ctx, lab.Command{Host: host, Args: append([]string{"timeout", "-s", "KILL", attemptTimeout, "sh", "-ec", commands, "sh"}, args...)})
	if exit, ok := errors.AsType[*lab.ExitError](err); ok {
		return exit.Code
	} else if err != nil {
		return -1
	}
	return 0
}

// writeAllTheTime stores 1, 2, 3 and so on. It does not wait for a write that hangs, or
// the outage would show the client's time-out.
func (r *trial) writeAllTheTime(ctx context.Context) {
	var underWay sync.WaitGroup
	defer underWay.Wait()
	for number := 1; ctx.Err() == nil; number++ {
		begin, ended := time.Now(), make(chan struct{})
		underWay.Go(func() {
			defer close(ended)
			if code := r.attempt(ctx, lab.Client, r.Write, strconv.Itoa(number)); code == 0 || code == Unconfirmed {
				r.writes.answered(number, begin, code == 0)
			}
		})
		select {
		case <-ended:
		case <-time.After(r.paced(writeOverlap)):
		}
		time.Sleep(r.paced(writePause))
	}
}

// awaitWrites waits until several writes that begin from now on are answered.
func (r *trial) awaitWrites() {
	r.t.Helper()
	const several = 4
	now := time.Now()
	r.await("the client is served", func() error {
		if len(slices.DeleteFunc(r.writes.all(), func(w write) bool { return w.begin.Before(now) })) < several {
			return errors.New("its writes fail")
		}
		return nil
	})
}

// checkWrites fails the test unless the service has all that it has ever confirmed.
func (r *trial) checkWrites() {
	r.t.Helper()
	confirmed := r.writes.confirmed()
	if len(confirmed) == 0 {
		r.t.Fatal("no write was confirmed")
	}
	var stored string
	r.await("the client reads what it has written", func() (err error) {
		stored, err = shell(r.t.Context(), r.lab, lab.Client, r.Read)
		return err
	})
	if lost := missing(confirmed, stored); len(lost) > 0 {
		r.t.Fatalf("%d of %d confirmed writes are lost: %v", len(lost), len(confirmed), lost)
	}
}
