// Package observer watches a cluster on lab hosts as its users do, and fills a judge.Record. It is the
// client of each service, reads every node's status, and is the pager. It knows no service and no fault.
package observer

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
)

// Target is a service, and how its client uses it.
type Target struct {
	Service string // its name in 'ha status'
	Address string
	// Reference is the address of an unclustered host that gets the same requests. It may be empty.
	Reference string
	Requests  map[string]Request
	Sites     map[string]string // the host name of each request that is for one site of several
}

// Observer runs in the background. Only the test's goroutine touches the record, which Collect extends.
type Observer struct {
	judge.Record
	// Acknowledged has the serial numbers of each kind of request that the cluster has served.
	Acknowledged map[string][]int

	lab       *lab.Lab
	members   []string
	targets   []Target
	source    string   // the client's address
	namespace *os.File // the client's
	origin    time.Time

	mu       sync.Mutex
	arrived  judge.Record // what is not yet in the record, except for requests
	sent     []*sending   // likewise
	compared map[string]Dial
}

// Start begins to observe a cluster, until the test ends. The client sends from the address source.
func Start(t *testing.T, l *lab.Lab, members []string, source string, targets ...Target) *Observer {
	ctx := t.Context()
	namespace, err := OpenOn(ctx, l, lab.Client, "ns/net")
	if err != nil {
		t.Fatal(err)
	}
	o := &Observer{
		Acknowledged: map[string][]int{},
		lab:          l, members: members, targets: targets, source: source, namespace: namespace, origin: time.Now(),
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		running.Wait()
		o.Collect()
		namespace.Close()
	})
	if err := o.startPager(ctx, &running); err != nil {
		t.Fatal(err)
	}
	for _, target := range targets {
		first := len(o.Clients)
		for _, name := range slices.Sorted(maps.Keys(target.Requests)) {
			o.Clients = append(o.Clients, judge.Client{Service: target.Service, Name: name, Site: target.Sites[name]})
		}
		running.Go(func() { o.use(ctx, target, first) })
		running.Go(func() { o.compareNodes(ctx, target) })
	}
	for _, node := range members {
		running.Go(func() { o.pollStatus(ctx, node) })
	}
	running.Go(func() { o.measureLateness(ctx) })
	return o
}

// Now returns the present in the record's time.
func (o *Observer) Now() time.Duration { return time.Since(o.origin) }

// note changes what has arrived.
func (o *Observer) note(change func(arrived *judge.Record)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.arrived)
}

// measureLateness notices when this process gets no CPU, which would look like an outage or a late status.
func (o *Observer) measureLateness(ctx context.Context) {
	for ctx.Err() == nil {
		due := time.Now().Add(requestInterval)
		time.Sleep(requestInterval)
		late := time.Since(due)
		o.note(func(arrived *judge.Record) { arrived.Late = max(arrived.Late, late) })
	}
}

// Collect extends the record to the present. It waits for the requests that are under way.
func (o *Observer) Collect() {
	o.mu.Lock()
	sent, arrived := o.sent, o.arrived
	o.sent, o.arrived, o.End = nil, judge.Record{}, o.Now()
	o.mu.Unlock()

	for _, x := range sent {
		x.pending.Wait()
		c := &o.Clients[x.client]
		c.Requests = append(c.Requests, x.Request)
		if judge.Served(x.Request) {
			o.Acknowledged[c.Name] = append(o.Acknowledged[c.Name], x.serial)
		}
	}
	o.Late = max(o.Late, arrived.Late)
	o.Messages = append(o.Messages, arrived.Messages...)
	o.Alerts = append(o.Alerts, arrived.Alerts...)
	o.Comparisons = append(o.Comparisons, arrived.Comparisons...)
	slices.SortStableFunc(o.Comparisons, func(a, b judge.Comparison) int { return cmp.Compare(a.At, b.At) })
	o.Statuses = append(o.Statuses, arrived.Statuses...)
	slices.SortStableFunc(o.Statuses, func(a, b judge.Status) int { return cmp.Compare(a.At, b.At) })
}

// keptPast is how much of the previous trial a record keeps. The rules look back for less than that.
const keptPast = 2 * time.Minute

// BeginTrial starts a new record. It keeps all messages, because the pager's state results from them.
func (o *Observer) BeginTrial(row string) {
	o.Collect()
	now := o.Now()
	o.Record = judge.Record{
		Row: row, Begin: now, End: o.End, Clients: o.Clients, Messages: o.Messages, Alerts: o.Alerts,
		Statuses: slices.DeleteFunc(o.Statuses, func(s judge.Status) bool { return s.At < now-keptPast }),
	}
	for i, c := range o.Clients {
		o.Clients[i].Requests = c.Requests.Between(now-keptPast, now)
	}
}

// Step records a step while it is taken. The function may add what the step has promised.
func (o *Observer) Step(step judge.Step, take func(*judge.Step)) {
	step.At = o.Now()
	defer func() { // also if the test ends here, for its timeline
		step.Done = o.Now()
		o.Steps = append(o.Steps, step)
	}()
	take(&step)
}

// LastStep returns the step that was recorded last.
func (o *Observer) LastStep() *judge.Step { return &o.Steps[len(o.Steps)-1] }
