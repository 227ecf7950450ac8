package api

import (
	"context"
	"net/http"
	"slices"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// adminOrders are refused to others before anything is read for them. What else an operator
// may not do is for limitToOperator to say.
var adminOrders = []string{"apply", "rollback", "confirm", "take-back", "fence", "fence-confirm"}

// order has an Order carried out, by the way and with the checks of any request.
func (s *server) order(w http.ResponseWriter, r *http.Request) {
	var o Order
	if !decode(w, r, &o) {
		return
	}
	state, _ := s.State()
	req, _, err := s.requestFor(callerOf(r), state, &o)
	if err == nil && o.Consent != "" {
		var p *Consequences
		if p, _, err = s.foresee(state, &o, req); err == nil && p.Consent != o.Consent {
			err = refusal(RefusedChanged, "nothing was done: the cluster has changed since the preview, and this would now do something else")
		}
	}
	if err != nil {
		refuseOrder(w, err)
		return
	}
	s.carryOut(w, r.WithContext(orderContext(r.Context(), &o)), visible(callerOf(r), req))
}

// orderContext marks a rollback as such for the checks of its configuration.
func orderContext(ctx context.Context, o *Order) context.Context {
	if o.Do == "rollback" {
		return Restoring(ctx)
	}
	return ctx
}

// requestFor works out an order that c may give. There is a document if it brings a new configuration.
func (s *server) requestFor(c Caller, state *cluster.State, o *Order) (req Request, doc *config.Document, err error) {
	if c.Role != cluster.Admin && slices.Contains(adminOrders, o.Do) {
		return req, nil, c.lacks(cluster.Admin, "this order")
	}
	if no := checkNames(o, state); no != nil {
		return req, nil, no
	}
	switch o.Do {
	case "fence":
		req.Fence = &FenceRequest{Node: o.Node, Action: cluster.FenceReboot}
	case "fence-confirm":
		req.Confirm = o.Node
	case "apply", "rollback":
		return s.replacement(state, o)
	default:
		req.Commands, err = commandsOf(o, state)
	}
	if no := checkTexts(state, &req); no != nil { // so that a preview refuses it, too
		err = no
	}
	if err == nil && c.Role != cluster.Admin {
		if no := limitToOperator(c, state, new(visible(c, req))); no != nil {
			err = no
		}
	}
	return req, nil, err
}

func checkNames(o *Order, state *cluster.State) *Refusal {
	is := func(orders ...string) bool { return slices.Contains(orders, o.Do) }
	switch {
	case o.Resource == "" && is("move", "ban", "clear", "start", "stop", "manage"):
		return refusal(cluster.RefusedInvalid, "%s needs a resource", o.Do)
	case o.Node == "" && is("move", "ban", "standby", "online", "fence", "fence-confirm"):
		return refusal(cluster.RefusedInvalid, "%s needs a node", o.Do)
	case o.Node != "" && o.Resource != "" && !is("move", "ban", "clear", "cleanup"):
		return refusal(cluster.RefusedInvalid, "%.40q is not for a resource and a node at once", o.Do)
	case o.For != 0 && !is("ban", "standby", "maintenance", "apply", "rollback"):
		return refusal(cluster.RefusedInvalid, "%.40q cannot end by itself", o.Do)
	case o.Resource != "" && state.Config.FindResource(o.Resource) == nil && !is("cleanup"): // a failure may outlive its resource
		return refusal(cluster.RefusedNotFound, "there is no resource %.80q", o.Resource)
	case o.Node != "" && state.Member(o.Node) == nil && !is("clear"): // a ban may outlive its node
		return refusal(cluster.RefusedNotFound, "there is no node %.80q", o.Node)
	}
	return nil
}

func commandsOf(o *Order, state *cluster.State) ([]cluster.Command, error) {
	change := &cluster.ConfigChange{Base: state.Revision, Config: *config.Editable(&state.Config)}
	resource := change.Config.FindResource(o.Resource)
	switch o.Do {
	case "move":
		return []cluster.Command{{Move: &cluster.Move{Resource: o.Resource, Node: o.Node}}}, nil
	case "cleanup":
		return []cluster.Command{{Forget: &cluster.HistoryForget{Resource: o.Resource, Node: o.Node, Failcount: true}}}, nil
	case "clear":
		return clearCommands(o, state, change)
	case "ban", "standby", "maintenance":
		return holdCommands(o, state, change, cluster.HoldKind(o.Do), true)
	case "online":
		return holdCommands(o, state, change, cluster.HoldStandby, false)
	case "maintenance-off":
		return holdCommands(o, state, change, cluster.HoldMaintenance, false)
	case "start":
		config.SetMeta(resource, config.TargetRole, config.ByHand(""))
	case "stop":
		config.SetMeta(resource, config.TargetRole, config.ByHand("Stopped"))
	case "manage":
		config.SetMeta(resource, config.Managed, config.ByHand(""))
	case "confirm":
		change.Trial, change.Note = &cluster.TrialChange{End: true}, "it is confirmed"
	case "take-back":
		change.Trial, change.Note = &cluster.TrialChange{}, "it will not be confirmed"
	default:
		return nil, refusal(cluster.RefusedInvalid, "there is no order %.40q: the manual of the API lists them", o.Do)
	}
	return []cluster.Command{{Config: change}}, nil
}

func holdCommands(o *Order, state *cluster.State, change *cluster.ConfigChange, kind cluster.HoldKind, on bool) ([]cluster.Command, error) {
	h := cluster.Hold{Kind: kind, Resource: o.Resource, Node: o.Node}
	if on && (o.For != 0 || !state.Until(h).IsZero()) {
		change.Deadline = &cluster.DeadlineChange{Hold: h, For: o.For}
	}
	if config.SetHold(&change.Config, h, on); change.Config.Has(h) != on {
		return nil, refusal(cluster.RefusedConflict, "another block of the configuration decides on %s: change that", h)
	}
	return []cluster.Command{{Config: change}}, nil
}

func clearCommands(o *Order, state *cluster.State, change *cluster.ConfigChange) (out []cluster.Command, err error) {
	for _, m := range state.Moves {
		if m.Resource == o.Resource && slices.Contains([]string{"", m.Node, m.Away}, o.Node) {
			out = append(out, cluster.Command{MoveDone: &m})
		}
	}
	if len(config.ClearLocations(&change.Config, o.Resource, o.Node)) > 0 {
		out = append(out, cluster.Command{Config: change})
	}
	if out == nil {
		return nil, refusal(cluster.RefusedNotFound, "%s is free already: it has no ban, and nobody has moved it", o.Resource)
	}
	return out, nil
}
