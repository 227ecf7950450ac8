package read

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// readTickets reads the ticket constraints and applies what missing tickets
// demand.
func (rn *Input) readTickets() {
	for i := range rn.Config.TicketRules {
		c := &rn.Config.TicketRules[i]
		if c.Ticket == "" {
			continue
		}
		ids, _ := rn.expandReference(c.Resource)
		for _, id := range ids {
			rn.addTicketRule(c, id, c.Role)
		}
		for _, s := range rn.expandSets(c.Sets) {
			if !rn.addTicketRules(c, &s) {
				break
			}
		}
	}
}

func (rn *Input) addTicketRules(c *cluster.TicketRule, s *cluster.ResourceSet) bool {
	for _, id := range s.Resources {
		if !rn.addTicketRule(c, id, s.Role) {
			return false
		}
	}
	return true
}

// addTicketRule returns false if there is no such resource, so that the rest of
// the constraint does not count.
func (rn *Input) addTicketRule(c *cluster.TicketRule, id, roleText string) bool {
	r := rn.constraintResource(id)
	if r == nil {
		rn.Warn("ticket constraint " + c.ID + " counts only up to " + id + ", which does not exist")
		return false
	}
	t := &model.TicketRule{Ticket: c.Ticket, Role: settings.ParseRole(roleText), Policy: c.LossPolicy}
	if t.Role == settings.RoleStarted {
		t.Role = settings.RoleUnknown // whatever runs is at least started
	}
	switch t.Policy {
	case cluster.LossFence:
		if !rn.Options.Fencing {
			t.Policy = cluster.LossStop
		}
	case cluster.LossStop, cluster.LossDemote, cluster.LossFreeze:
	default:
		t.Policy = cluster.LossStop
		if t.Role == settings.RolePromoted {
			t.Policy = cluster.LossDemote
		}
	}
	granted, standby := rn.ticketState(t.Ticket)
	t.Missing = !granted || standby
	r.Tickets = append(r.Tickets, t)
	rn.applyTicket(r, t)
	return true
}

// ticketState tells whether a ticket is granted and in standby; one without any
// state is not granted.
func (rn *Input) ticketState(id string) (granted, standby bool) {
	t := rn.tickets[id]
	if t == nil {
		return false, false
	}
	return settings.IsTrue(t.Granted), settings.IsTrue(t.Standby)
}

func (rn *Input) applyTicket(r *model.Resource, t *model.TicketRule) {
	if !t.Missing {
		return
	}
	if parts := r.Parts(); len(parts) > 0 {
		for _, c := range parts {
			rn.applyTicket(c, t)
		}
		return
	}
	why := "ticket " + t.Ticket
	if granted, _ := rn.ticketState(t.Ticket); granted || len(r.Active) == 0 {
		if t.Role != settings.RolePromoted || t.Policy == cluster.LossStop {
			rn.Ban(r, nil, -model.Infinity, why)
		}
		return
	}
	roleMatches := t.Role == settings.RoleUnknown || t.Role == r.Role
	switch t.Policy {
	case cluster.LossStop:
		rn.Ban(r, nil, -model.Infinity, why)
	case cluster.LossDemote:
		if t.Role != settings.RolePromoted { // else promotion is barred when roles are chosen
			rn.Ban(r, nil, -model.Infinity, why)
		}
	case cluster.LossFence:
		if roleMatches {
			rn.Ban(r, nil, -model.Infinity, why)
			for _, n := range r.Active {
				rn.FenceNode(n, why+" was lost", false)
			}
		}
	case cluster.LossFreeze:
		if roleMatches {
			r.Managed = false
			r.Blocked = true
		}
	}
}
