package daemon

import (
	"context"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// ask is a request on its way into the loop.
type ask struct {
	request event.Request
	answer  chan event.Reply // has room for the one answer
}

// Request has something done, and waits until it is.
func (d *Daemon) Request(ctx context.Context, r event.Request) event.Reply {
	if onlyAttributes(r) {
		return d.setAttributes(ctx, r)
	}
	return d.request(ctx, r)
}

// request hands a request to the core and waits for its answer.
func (d *Daemon) request(ctx context.Context, r event.Request) event.Reply {
	l := d.coreRun.Load()
	if l == nil {
		return event.Reply{Err: stopped()}
	}
	a := ask{request: r, answer: make(chan event.Reply, 1)}
	select {
	case l.asks <- a:
	case <-l.ended:
		return event.Reply{Err: stopped()}
	case <-ctx.Done():
		return event.Reply{Err: &event.Refusal{Kind: cluster.RefusedTimeout, Text: "the daemon did not take the request in time"}}
	}
	select {
	case reply := <-a.answer:
		return reply
	case <-ctx.Done():
		return event.Reply{Err: &event.Refusal{Kind: cluster.RefusedTimeout, Text: "no answer in time; the request may still be carried out: see 'ha events'"}}
	}
}

func stopped() *event.Refusal {
	return &event.Refusal{Kind: cluster.RefusedNoLeader, Text: "this node is not participating in the cluster at the moment: try again, or ask another node"}
}

// ask gives the core a request.
func (l *coreRun) ask(a ask) {
	l.nextRequest++
	l.waiting[l.nextRequest] = a.answer
	l.step(event.Requested{ID: l.nextRequest, Request: a.request})
}
