package sim

import (
	"slices"
	"strconv"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/ops"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
	"linuxha/internal/view/readiness"
)

// Requests are kinds of Fault, so that shrinking removes them too. Host gets the request, Peer is
// the node that it names, and Text its resource or version.
const (
	askRestart     = "ask restart"
	askMove        = "ask move"
	askBan         = "ask ban"
	askStandby     = "ask standby"
	askSafeStandby = "ask safe standby"
	askApply       = "ask apply"
	askRollback    = "ask rollback"
	askCleanup     = "ask cleanup"
	askDrill       = "ask drill"
	askReboot      = "ask reboot" // or resume one that has halted
	askCancel      = "ask cancel"
)

var requestKinds = []string{
	askRestart, askRestart, askRestart, askMove, askBan, askBan, askStandby, askSafeStandby, askSafeStandby,
	askApply, askApply, askRollback, askCleanup, askDrill, askReboot, askReboot, askReboot, askCancel,
}

// stepLimit is the time limit that the administrator sets for each step of a workflow.
const stepLimit = 45 * time.Second

// beginRequest makes the request of a fault, and reports whether it is one.
func (w *World) beginRequest(f Fault, h *Host) bool {
	if !slices.Contains(requestKinds, f.Kind) {
		return false
	}
	if !h.answers() {
		return true
	}
	s, node := h.daemon.state, w.hosts[f.Peer].name
	switch f.Kind {
	case askRestart:
		h.order(client.Order{Do: "restart", Resource: f.Text, For: stepLimit})
	case askMove:
		h.order(client.Order{Do: "move", Resource: f.Text, Node: node})
	case askBan:
		ban := client.Order{Do: "ban", Resource: f.Text, Node: node, Force: w.chance(0.1)}
		h.override(ban, "clear", f.For)
	case askStandby, askSafeStandby:
		h.override(client.Order{Do: "standby", Node: node, IfSafe: f.Kind == askSafeStandby}, "online", f.For)
	case askApply:
		version, _ := strconv.Atoi(f.Text)
		c := w.shape.config()
		w.shape.Admin.setVersion(&c, version)
		w.former = s
		h.order(client.Order{Do: "apply", Config: &c})
	case askRollback:
		if w.former != nil {
			h.order(client.Order{Do: "rollback", Revision: w.former.Revision})
		}
	case askCleanup:
		h.order(client.Order{Do: "cleanup"})
	case askDrill:
		h.drill(f.Text)
	case askReboot:
		if s.Reboot != nil {
			h.order(client.Order{Do: "reboot-resume"})
		} else {
			h.order(client.Order{Do: "reboot", Update: w.chance(0.5), For: stepLimit})
		}
	case askCancel:
		if s.Reboot != nil {
			h.order(client.Order{Do: "reboot-cancel"})
		} else {
			h.order(client.Order{Do: "start", Resource: cloneName}) // it cancels a restart
		}
	}
	return true
}

// override requests a ban or standby, which either expires or is ended by the operation undo.
func (h *Host) override(o client.Order, undo string, lasts time.Duration) {
	if h.w.chance(0.3) {
		o.For = lasts + time.Second
	} else {
		h.w.ending(lasts, func() { h.order(client.Order{Do: undo, Resource: o.Resource, Node: o.Node}) })
	}
	h.order(o)
}

// env is what h's daemon gives to package ops.
func (h *Host) env() ops.Env {
	now, local := h.clocks().Wall, h.daemon.local
	return ops.Env{
		State: h.daemon.state, Now: now, Caller: ops.Caller{Name: "admin", Role: cluster.Admin},
		Schedule: func(s *cluster.State) (*cluster.Plan, error) {
			status := placement.Status(s, now)
			status.Quorate, status.Coordinator = local.Quorate, local.Leader
			return scheduler.Schedule(placement.Config(s), status, now, scheduler.Options{Reasons: true, Scores: true})
		},
		// A daemon also asks the other nodes directly. Here the guards have only their reports.
		Unable: func(*cluster.State) ([]string, error) { return nil, nil },
		Former: func(uint64) (*config.Document, error) {
			return config.NewDocument(config.OfFiles(&h.w.former.Config)), nil
		},
	}
}

// order handles a request as the API does, but does not retry it after a conflict.
func (h *Host) order(o client.Order) {
	if !h.answers() {
		return
	}
	w := h.w
	c, err := ops.Prepare(h.env(), o)
	if err != nil {
		w.note("%s: refuses %s: %v", h.name, o.Do, err)
		w.count("refused: " + o.Do)
		return
	}
	if c.Result.Unchanged {
		return
	}
	if !h.daemon.local.CanCommit() {
		c.WithoutQuorum(h.name)
	}
	for _, x := range w.stops {
		x.accepted(h.daemon.state, o, c.Result)
	}
	c.Request.By = "admin"
	h.submit(o.Do, c.Request, nil)
}

func (h *Host) drill(service string) {
	facts := readiness.Facts{State: h.daemon.state, Now: h.clocks().Wall, Leader: h.daemon.local.Leader}
	plan, err := forecast.PlanDrill(facts, client.DrillRequest{Service: service, Watch: 5 * time.Second})
	if err != nil {
		h.w.note("%s: refuses the drill: %v", h.name, err)
		h.w.count("refused: drill")
		return
	}
	for _, x := range h.w.stops {
		x.checkMove(facts.State, "a drill", service, plan.Drill.To)
	}
	plan.Drill.By = "admin"
	commands := ops.Guarded(facts.State, plan.Drill.From, cluster.Command{Drill: &plan.Drill})
	h.submit("drill", event.Request{Commands: commands}, nil)
}

// submit sends a request that was decided by h's present state. done may be nil.
func (h *Host) submit(what string, r event.Request, done func(committed bool)) {
	w := h.w
	w.note("%s: submits %s, decided at index %d", h.name, what, h.daemon.state.Index)
	settle := w.stops.decidedBy(h.daemon.state)
	h.request(r, func(reply event.Reply) {
		if reply.Err == nil {
			w.count("committed: " + what)
		} else {
			w.note("%s: %s fails: %v", h.name, what, reply.Err)
		}
		if reply.Err == nil || reply.Err.Kind == cluster.RefusedConflict { // any other may yet be committed
			settle()
		}
		if done != nil {
			done(reply.Err == nil)
		}
	})
}

// endOverride ends one ban, standby or halted reboot that is left after the faults.
func (h *Host) endOverride() {
	s := h.daemon.state
	for _, o := range h.w.hosts {
		if s.Config.Has(cluster.Hold{Kind: cluster.HoldStandby, Node: o.name}) {
			h.order(client.Order{Do: "online", Node: o.name})
			return
		}
	}
	if len(s.Config.Locations) > 0 {
		h.order(client.Order{Do: "clear", Resource: s.Config.Locations[0].Resource})
	} else if s.Reboot != nil && !s.Reboot.Active() && !s.Reboot.Cancelled {
		h.order(client.Order{Do: "reboot-cancel"})
	}
}
