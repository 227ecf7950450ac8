package observer

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"linuxha/internal/testbed/judge"
)

const (
	requestInterval = 100 * time.Millisecond
	requestTimeout  = 3 * time.Second
	compareInterval = 2 * time.Second
)

// Request uses a service once. If the service stores data, success means that it has
// acknowledged a write of the serial number.
type Request func(ctx context.Context, dial Dial, serial int) error

// sending is a request that may still be under way.
type sending struct {
	judge.Request
	client  int // its index in the record
	serial  int
	pending sync.WaitGroup
}

// use sends a target's kinds of request in turn, on a fixed schedule, however long the answers take.
// firstClient is the index of the first kind in the record.
func (o *Observer) use(ctx context.Context, target Target, firstClient int) {
	names := slices.Sorted(maps.Keys(target.Requests))
	tick := time.Tick(requestInterval)
	for serial := 1; ctx.Err() == nil; serial++ {
		turn := serial % len(names)
		request := target.Requests[names[turn]]
		x := &sending{client: firstClient + turn, serial: serial}

		o.mu.Lock()
		x.At = o.Now()
		x.pending.Go(func() {
			x.Error = Send(ctx, request, o.DialTo(target.Address), serial)
			x.Done = o.Now()
		})
		if target.Reference != "" {
			x.pending.Go(func() { x.ReferenceError = Send(ctx, request, o.DialTo(target.Reference), serial) })
		}
		o.sent = append(o.sent, x)
		o.mu.Unlock()
		<-tick
	}
}

// Send makes one request, and returns its error as the record has it.
func Send(ctx context.Context, request Request, dial Dial, serial int) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := request(ctx, dial, serial)
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without port numbers, equal failures are one line of the timeline
	}
	if err == nil {
		return ""
	}
	return err.Error()
}

// Compare has the client of a stateless service also ask nodes at their own addresses. An empty map ends that.
func (o *Observer) Compare(nodes map[string]Dial) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.compared = nodes
}

func (o *Observer) compareNodes(ctx context.Context, target Target) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	for tick := time.Tick(compareInterval); ctx.Err() == nil; <-tick {
		o.mu.Lock()
		nodes := o.compared
		o.mu.Unlock()
		if len(nodes) == 0 {
			continue
		}
		rounds.Go(func() {
			c := o.compareOnce(ctx, target, nodes)
			o.note(func(arrived *judge.Record) { arrived.Comparisons = append(arrived.Comparisons, c) })
		})
	}
}

// compareOnce sends all requests to the cluster and to each node at the same time.
func (o *Observer) compareOnce(ctx context.Context, target Target, nodes map[string]Dial) judge.Comparison {
	at := o.Now()
	var pending sync.WaitGroup
	start := func(request Request, dial Dial) *string {
		failure := new(string)
		pending.Go(func() { *failure = Send(ctx, request, dial, 0) })
		return failure
	}
	atCluster, atNodes := map[string]*string{}, map[[2]string]*string{}
	for name, request := range target.Requests {
		atCluster[name] = start(request, o.DialTo(target.Address))
		for node, dial := range nodes {
			atNodes[[2]string{name, node}] = start(request, dial)
		}
	}
	pending.Wait()

	c := judge.Comparison{At: at, Answers: map[string]judge.Answers{}}
	for name := range target.Requests {
		answers := judge.Answers{Cluster: *atCluster[name], Nodes: map[string]string{}}
		for node := range nodes {
			answers.Nodes[node] = *atNodes[[2]string{name, node}]
		}
		c.Answers[name] = answers
	}
	return c
}
