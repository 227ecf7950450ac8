package top

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
)

const (
	// presentPause lies between two questions for the status. Asking, unlike following a
	// stream, also finds out a daemon that stands still.
	presentPause = 400 * time.Millisecond
	// liveTime is the age from which an answer is not shown as the present.
	liveTime = 3 * time.Second
	// outlookTime is how long a forecast is kept while the cluster does not change.
	outlookTime = 5 * time.Second
	// questionTime bounds one question.
	questionTime = 15 * time.Second
	// pastTime is how far back outages are listed.
	pastTime  = 30 * 24 * time.Hour
	maxEvents = 2000
)

// present is what is cheap to ask for.
type present struct {
	status *client.Status
	heard  time.Time // when the status came
	events []cluster.Event
}

// answer is something that takes the daemon work, as of an index of its log.
type answer[T any] struct {
	value *T
	index uint64
	came  time.Time
	err   error
}

// outlook is all such answers.
type outlook struct {
	verdict answer[client.Verdict]
	ready   answer[client.Readiness]
	why     explained
	past    answer[timeline.Timeline]
}

// explained is the explanation of a resource, or the error that the daemon has returned for it.
type explained struct {
	resource string
	answer[client.Explanation]
}

// need says for which state an answer is wanted. With the zero need it is not on the screen, and not asked for.
type need struct {
	index    uint64
	warnings int    // They also tell of what is not in the log, such as links and quorum.
	resource string // only of an explanation
}

// question is asked by a goroutine of its own, so that a slow answer holds up no other.
type question struct {
	need atomic.Value
	wake chan struct{}
}

func (q *question) want(shown bool, n need) {
	if !shown {
		n = need{}
	}
	if q.need.Swap(n) != n {
		select {
		case q.wake <- struct{}{}:
		default:
		}
	}
}

// feed asks the daemon, and hands the answers over as changes of the model.
type feed struct {
	client                    *client.Client
	updates                   chan func(*model)
	verdict, ready, why, past question
}

func newFeed(client *client.Client) *feed {
	f := &feed{client: client, updates: make(chan func(*model))}
	for _, q := range []*question{&f.verdict, &f.ready, &f.why, &f.past} {
		q.wake = make(chan struct{}, 1)
	}
	return f
}

// serve has the feed ask for what the model shows.
func (f *feed) serve(m *model) {
	n := need{index: m.status.Index, warnings: len(m.status.Warnings)}
	f.verdict.want(m.live(), n)
	f.ready.want(m.live() && m.view <= readyView, n)
	f.past.want(m.live() && m.view == outagesView, n)
	n.resource = m.shownWhy
	f.why.want(m.live() && m.shownWhy != "", n)
}

func (f *feed) followPresent(ctx context.Context) {
	var last present
	for ctx.Err() == nil {
		begun := time.Now()
		next, err := f.askPresent(ctx, last)
		last = next
		send(ctx, f.updates, func(m *model) {
			if m.lost = err; err == nil {
				m.present = next
			}
		})
		rest(ctx, min(time.Second, presentPause+10*time.Since(begun)), nil)
	}
}

func (f *feed) askPresent(ctx context.Context, last present) (present, error) {
	status, err := f.client.Status(ctx)
	if err != nil {
		return present{}, err
	}
	next := present{status: status, heard: time.Now()}
	// In another lineage, or after a restore, the same numbers stand for other events.
	if last.status != nil && last.status.Lineage == status.Lineage && last.status.Index <= status.Index {
		next.events = slices.Clip(last.events)
	}
	var from uint64
	if n := len(next.events); n > 0 {
		from = next.events[n-1].Number + 1
	}
	// The status must not grow old over the events. Those that do not come now are asked for in the next round.
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = f.client.Events(ctx, from, false, func(e *cluster.Event) error {
		next.events = append(next.events, *e)
		return nil
	})
	next.events = next.events[max(0, len(next.events)-maxEvents):]
	return next, nil
}

// follow asks whenever the need changes, and else after the time that ask returns.
func (f *feed) follow(ctx context.Context, q *question, ask func(ctx context.Context, n need) (func(*model), time.Duration)) {
	for again := time.Second; rest(ctx, again, q.wake); {
		n, _ := q.need.Load().(need)
		if n == (need{}) {
			continue
		}
		begun := time.Now()
		limited, cancel := context.WithTimeout(ctx, questionTime)
		var update func(*model)
		update, again = ask(limited, n)
		cancel()
		send(ctx, f.updates, update)
		if q != &f.verdict { // A large cluster that changes all the time has better things to do than to answer.
			rest(ctx, min(outlookTime, 3*time.Since(begun)), nil)
		}
	}
}

func (f *feed) followVerdict(ctx context.Context) {
	f.follow(ctx, &f.verdict, func(ctx context.Context, n need) (func(*model), time.Duration) {
		verdict, err := f.client.Verdict(ctx)
		return func(m *model) { m.verdict.set(verdict, n.index, err) }, 2 * time.Second
	})
}

func (f *feed) followReady(ctx context.Context) {
	f.follow(ctx, &f.ready, func(ctx context.Context, n need) (func(*model), time.Duration) {
		again := outlookTime
		ready, err := f.client.Readiness(ctx, false)
		if err != nil || ready.Stale {
			again = time.Second
		}
		if err == nil {
			ready.Report = report.ByName(ready.Report)
		}
		return func(m *model) { m.ready.set(ready, n.index, err) }, again
	})
}

func (f *feed) followWhy(ctx context.Context) {
	f.follow(ctx, &f.why, func(ctx context.Context, n need) (func(*model), time.Duration) {
		explanation, err := f.client.Explain(ctx, n.resource)
		why := explained{resource: n.resource}
		why.set(explanation, n.index, err)
		return func(m *model) { m.why = why }, 6 * outlookTime
	})
}

func (f *feed) followPast(ctx context.Context) {
	f.follow(ctx, &f.past, func(ctx context.Context, n need) (func(*model), time.Duration) {
		past, err := f.client.NamedTimeline(ctx, time.Now().Add(-pastTime), time.Now().Add(pastTime)) // The clock of the daemon may be ahead.
		return func(m *model) { m.past.set(past, n.index, err) }, time.Second                         // Open outages grow.
	})
}

func (a *answer[T]) set(value *T, index uint64, err error) {
	if *a = (answer[T]{err: err}); err == nil {
		a.value, a.index, a.came = value, index, time.Now()
	}
}

// missing says why there is no value.
func (a answer[T]) missing() line {
	if a.err != nil {
		return warn.sayf("The daemon returned an error: %v", a.err)
	}
	return soft.say("Querying the daemon…")
}

// rest waits so long or until it is woken, and tells whether to go on.
func rest(ctx context.Context, long time.Duration, wake <-chan struct{}) bool {
	select {
	case <-time.After(long):
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
