package faults

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

const (
	requestTimeout = 3 * time.Second
	pollInterval   = 2 * time.Second
	// compareEvery is the number of rounds between two comparisons, which double the requests.
	compareEvery = 4
)

// observer fills a record. The client runs in the background; only the test's goroutine polls the
// status and touches the record.
type observer struct {
	hosts
	record
	origin time.Time
	check  string // the subcommand that tells whether the cluster is healthy

	toCluster, toReference Dial
	namespace              *os.File // the client's
	acknowledged           Writes   // by the cluster, since the client began

	mu      sync.Mutex
	rounds  []*round // not yet in the record
	toNodes []Dial   // set while the nodes are compared
}

// round is one request of each kind.
type round struct {
	serial  int
	sent    time.Time
	samples map[string]*sample
	nodes   []Dial // of a comparison
	pending sync.WaitGroup
}

// observe starts the client. It sends on a fixed schedule, however long the answers take.
func observe(h hosts, checkTimeout time.Duration) *observer {
	ctx, s := h.t.Context(), h.service
	namespace, err := openOn(ctx, h.lab, lab.Client, "ns/net")
	h.must(err)
	o := &observer{
		hosts: h, namespace: namespace, origin: time.Now(), record: record{checkTimeout: checkTimeout, requests: map[string]series{}},
		toCluster: dialer(namespace, virtualIP), toReference: dialer(namespace, referenceAddress), acknowledged: Writes{},
		check: labtest.Check,
	}
	var client sync.WaitGroup
	client.Go(func() {
		serial := 0
		for tick := time.Tick(s.Interval); ctx.Err() == nil; <-tick {
			serial++
			o.mu.Lock()
			r := &round{serial: serial, sent: time.Now(), samples: map[string]*sample{}}
			if serial%compareEvery == 0 {
				r.nodes = o.toNodes
			}
			for name, request := range s.Requests {
				x := &sample{nodes: make([]error, len(r.nodes))}
				r.samples[name] = x
				r.pending.Go(func() { x.cluster = send(ctx, request, o.toCluster, r.serial) })
				r.pending.Go(func() { x.reference = send(ctx, request, o.toReference, r.serial) })
				for i, dial := range r.nodes {
					r.pending.Go(func() { x.nodes[i] = send(ctx, request, dial, r.serial) })
				}
			}
			o.rounds = append(o.rounds, r)
			o.mu.Unlock()
		}
	})
	h.t.Cleanup(func() {
		client.Wait()
		h.t.Logf("timeline:\n%s", o.timeline(o.nodes))
		o.collect()
		namespace.Close()
	})
	return o
}

// compare has the client send some of its requests to these nodes too.
func (o *observer) compare(nodes []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.toNodes = nil
	for _, node := range nodes {
		o.toNodes = append(o.toNodes, dialer(o.namespace, o.addressOf(node)))
	}
}

func send(ctx context.Context, request Request, dial Dial, serial int) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := request(ctx, dial, serial)
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err // without port numbers, equal failures are one line of the timeline
	}
	return err
}

func (o *observer) now() time.Duration { return time.Since(o.origin) }

// collect extends the record to the present. It waits for the requests that are under way.
func (o *observer) collect() {
	o.mu.Lock()
	rounds := o.rounds
	o.rounds, o.end = nil, o.now()
	o.mu.Unlock()
	for _, r := range rounds {
		r.pending.Wait()
		if r.nodes != nil {
			o.comparisons = append(o.comparisons, comparison{r.sent.Sub(o.origin), r.samples})
		}
		for name, x := range r.samples {
			x.at = r.sent.Sub(o.origin)
			o.requests[name] = append(o.requests[name], *x)
			if served(*x) {
				o.acknowledged[name] = append(o.acknowledged[name], r.serial)
			}
		}
	}
}

// reset empties the record, and counts time from now.
func (o *observer) reset() {
	o.origin = time.Now()
	o.record = record{checkTimeout: o.checkTimeout, besideDeadHost: o.dead != "", requests: map[string]series{}}
}

// ask runs a subcommand of ha on each node, and returns on how many it was green.
func (o *observer) ask(command string, reports *[]report) (green int) {
	for _, node := range o.nodes {
		at := o.now()
		text, err := o.output(node, strings.Fields("ha "+command)...)
		text, _, _ = strings.Cut(text, "|") // performance data
		*reports = append(*reports, report{at, o.now(), node, err == nil, strings.TrimSpace(text)})
		if err == nil {
			green++
		}
	}
	return green
}

// watch polls 'ha check' until done holds, or until one poll has begun after the deadline.
func (o *observer) watch(deadline time.Duration, done func() bool) bool {
	for tick := time.Tick(pollInterval); ; <-tick {
		last := o.now() > deadline
		o.ask(o.check, &o.checks)
		o.collect()
		if ok := done(); ok || last {
			return ok
		}
	}
}

// healthy reports whether all has been well for the last period. 'ha ready' comes last: it makes
// the nodes validate the service again, and a recovery must not depend on that.
func (o *observer) healthy(period time.Duration) bool {
	works := o.servedSinceUndo(period) && o.always(o.end-period, o.end, referenceServed)
	if !works || !allGreen(o.checks, o.undone, o.end) {
		return false
	}
	if o.besideDeadHost {
		return o.idleSurvivor() == ""
	}
	return o.ask("ready", &o.readies) == len(o.nodes)
}

// servedSinceUndo reports whether the client has been served for the last period, which follows the undo.
func (o *observer) servedSinceUndo(period time.Duration) bool {
	from := o.end - period
	return from >= o.undone && o.always(from, o.end, served)
}
