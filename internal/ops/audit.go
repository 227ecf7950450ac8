package ops

import (
	"cmp"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Audit returns the event that records who gave the order. There is none where applying the
// commands records that.
func (c *Change) Audit(by string) []cluster.Command {
	if c.audit == nil {
		return nil
	}
	return []cluster.Command{{Event: auditEvent(by, c.operation.eventKind, c.order, c.audit(&c.order))}}
}

// auditEvent records what someone did to the resource and node of o.
func auditEvent(by, kind string, o client.Order, text string) *cluster.Event {
	return &cluster.Event{Kind: cmp.Or(kind, "resource"), Resource: o.Resource, Node: o.Node, Text: by + " " + text, Details: cluster.Ordered(by)}
}

// auditAs returns the event that the order would leave.
func auditAs(by string, o client.Order) *cluster.Event {
	op := find(o.Do)
	return auditEvent(by, op.eventKind, o, op.audit(&o))
}

// AuditCommands returns events that record who sent log commands, rather than an order. Transient
// attributes that root sets are left out: agents set them all the time.
func AuditCommands(r *client.Request, root bool) (out []cluster.Command) {
	for _, c := range r.Commands {
		var e *cluster.Event
		switch {
		case c.Move != nil:
			e = auditEvent(r.By, "", client.Order{Resource: c.Move.Resource, Node: cmp.Or(c.Move.Node, c.Move.Away)}, moveText(c.Move))
		case c.MoveDone != nil:
			e = auditEvent(r.By, "", client.Order{Resource: c.MoveDone.Resource}, "ends the move of "+c.MoveDone.Resource)
		case c.Ticket != nil:
			e = auditEvent(r.By, "config", client.Order{}, "changes ticket "+c.Ticket.ID)
		case c.Token != nil:
			e = auditAs(r.By, client.Order{Do: "token"})
		case c.Admit != nil:
			e = auditEvent(r.By, "node", client.Order{Node: c.Admit.Member.Name}, "admits "+c.Admit.Member.Name)
		case c.Remove != nil:
			e = auditAs(r.By, client.Order{Do: "remove", Node: c.Remove.Node})
		case c.Attribute != nil && !root:
			e = auditEvent(r.By, "node", client.Order{Node: c.Attribute.Node}, "changes attribute "+c.Attribute.Name+" of "+c.Attribute.Node)
		case c.Forget != nil && c.Forget.Failcount:
			e = auditAs(r.By, client.Order{Do: "cleanup", Resource: c.Forget.Resource, Node: c.Forget.Node})
		case c.Forget != nil:
			e = auditAs(r.By, client.Order{Do: "probe", Resource: c.Forget.Resource, Node: c.Forget.Node})
		default:
			continue
		}
		out = append(out, cluster.Command{Event: e})
	}
	return out
}

// AuditWithoutCommand tells who gave an order that no event can travel with; nil for all others.
func AuditWithoutCommand(r *client.Request) *cluster.Event {
	switch {
	case r.Refresh != nil:
		return auditAs(r.By, client.Order{Do: "probe", Resource: r.Refresh.Resource, Node: r.Refresh.Node})
	case r.Transfer != nil:
		return auditEvent(r.By, "quorum", client.Order{Node: *r.Transfer}, "transfers leadership to "+cmp.Or(*r.Transfer, "another node"))
	case r.Confirm != "":
		return auditEvent(r.By, "fencing", client.Order{Node: r.Confirm}, "confirms that "+r.Confirm+" is off")
	}
	return nil
}

func moveText(m *cluster.Move) string {
	switch {
	case m.Stays():
		return "keeps " + m.Resource + " on " + m.Node
	case m.Node == "":
		return "moves " + m.Resource + " away from " + m.Away
	}
	return "moves " + m.Resource + " to " + m.Node
}

// Sign names the sender of a request, also in the commands that record one.
func Sign(r *client.Request, by string) {
	r.By = by
	for _, x := range r.Commands {
		switch {
		case x.Config != nil:
			x.Config.By = by
		case x.Stop != nil:
			x.Stop.By = by
		case x.Reboot != nil:
			x.Reboot.By = by
		case x.Restart != nil:
			x.Restart.By = by
		case x.Access != nil:
			x.Access.By = by
		case x.Replication != nil:
			x.Replication.By = by
		case x.Volume != nil: // a request must not speak for a node's driver
			x.Volume.By, x.Volume.From = by, cluster.Incarnation{}
		}
	}
}
