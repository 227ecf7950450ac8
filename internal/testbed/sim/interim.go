package sim

import (
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/core/interim"
	corestandby "linuxha/internal/core/standby"
	"linuxha/internal/scheduler"
)

// borrowing is a host without state that runs its stateless services by the state of a member.
type borrowing struct {
	node  *interim.Node
	state *cluster.State
}

// borrow takes the state of a member that has refused this host for lack of a leader.
func (h *Host) borrow(lender *daemon, asks event.Looked) {
	s := lender.state
	if h.borrowed != nil || s == nil || lender.local == nil || lender.local.Leader != "" || !s.Agreed().HasStateless() || !interim.MayLend(s, lender.local, asks) {
		return
	}
	h.w.count("state borrowed")
	b := &borrowing{interim.New(h.clocks(), h.name, h.bootID(), s, corestandby.End{}), s}
	h.borrowed = b
	h.borrowedStep(h.agents.recorded())
	h.agents.found()
	var tick func()
	tick = func() {
		if h.borrowed == b {
			h.borrowedStep(event.Tick{})
			h.w.after(200*time.Millisecond, func() { h.whenAwake(tick, false) })
		}
	}
	tick()
}

func (h *Host) borrowedStep(ev event.Event) {
	if h.borrowed == nil {
		return
	}
	h.borrowed.node.Step(h.clocks(), ev)
	r := h.borrowed.node.Ready()
	for _, op := range r.Operations {
		h.agents.run(op)
	}
	if s := r.Schedule; s != nil {
		plan, err := scheduler.Schedule(s.Config, s.Status, s.Now, scheduler.Options{})
		if err != nil {
			panic(err)
		}
		h.borrowedStep(event.Scheduled{ID: s.ID, Plan: plan})
	}
}

// endBorrowing leaves the services to the core that starts next.
func (h *Host) endBorrowing() {
	if h.borrowed != nil {
		h.borrowed = nil
		h.agents.daemonGone()
	}
}
