package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/settings"
)

// mostNoted is how many changes of one configuration the event log names.
const mostNoted = 6

// summarise sums up in a few words what a new configuration changes, for the event log.
func summarise(old, new *cluster.Config) string {
	var out []string
	old, out = noteHolds(old, new)
	for _, c := range config.Diff(old, new) {
		switch {
		case c.What == "reordered":
			out = append(out, "the order of blocks")
		case c.Kind == "node":
			out = append(out, noteNode(old, new, c))
		case c.Kind == "resource" && c.What == "changed" && onlyTarget(old, new, c.Name):
			role := cluster.Value(new.FindResource(c.Name).Meta, settings.TargetRole.Name)
			out = append(out, fmt.Sprintf("%s is to be %s", c.Name, strings.ToLower(cmp.Or(role, "started"))))
		default:
			out = append(out, strings.TrimSpace(c.Kind+" "+c.Name)+" "+c.What)
		}
	}
	if more := len(out) - mostNoted; more > 0 {
		out = append(out[:mostNoted], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(out, ", ")
}

// noteHolds tells of bans, and of the maintenance of resources, in their own words. It returns
// old with those changes made.
func noteHolds(old, new *cluster.Config) (rest *cluster.Config, out []string) {
	rest = config.Editable(old)
	was, is := old.Holds(), new.Holds()
	for _, h := range slices.Concat(was, is) {
		begins := slices.Contains(is, h)
		if begins == slices.Contains(was, h) || h.Resource == "" && h.Node != "" {
			continue
		}
		config.SetHold(rest, h, begins)
		if begins {
			out = append(out, h.String()+" begins")
		} else {
			out = append(out, h.String()+" ends")
		}
	}
	return rest, out
}

// noteNode tells of standby and maintenance in their own words.
func noteNode(old, new *cluster.Config, c config.Change) string {
	var out []string
	for _, mode := range []string{config.Standby, config.Maintenance} {
		h := cluster.Hold{Kind: cluster.HoldKind(mode), Node: c.Name}
		was, is := old.Has(h), new.Has(h)
		switch {
		case is && !was:
			out = append(out, c.Name+" in "+mode)
		case was && !is:
			out = append(out, c.Name+" out of "+mode)
		}
	}
	if len(out) == 0 {
		return "node " + c.Name + " " + c.What
	}
	return strings.Join(out, ", ")
}

// onlyTarget tells whether a resource differs by its target role alone.
func onlyTarget(old, new *cluster.Config, id string) bool {
	was, is := old.FindResource(id), new.FindResource(id)
	if was == nil || is == nil || cluster.Value(was.Meta, settings.TargetRole.Name) == cluster.Value(is.Meta, settings.TargetRole.Name) {
		return false
	}
	same := func(r *cluster.Resource) string {
		one := cluster.Config{Resources: []cluster.Resource{*r}}
		one.Resources[0].Meta = nil
		for _, set := range r.Meta {
			set.Pairs = without(set.Pairs, settings.TargetRole.Name)
			if len(set.Pairs) > 0 {
				one.Resources[0].Meta = append(one.Resources[0].Meta, set)
			}
		}
		return string(config.Format(&one))
	}
	return same(was) == same(is)
}

func without(pairs []cluster.NVPair, name string) (out []cluster.NVPair) {
	for _, p := range pairs {
		if p.Name != name {
			out = append(out, p)
		}
	}
	return out
}

// AuditCommands returns events that record who sent log commands, rather than an order. Transient
// attributes that root sets are left out: agents set them all the time.
func AuditCommands(r *client.Request, root bool) (out []cluster.Command) {
	say := func(kind, resource, node, format string, args ...any) {
		out = append(out, cluster.Command{Event: &cluster.Event{Kind: kind, Resource: resource, Node: node, Text: r.By + " " + fmt.Sprintf(format, args...), Details: cluster.Ordered(r.By)}})
	}
	for _, c := range r.Commands {
		switch {
		case c.Move != nil && c.Move.Stays():
			say("resource", c.Move.Resource, c.Move.Node, "keeps %s on %s", c.Move.Resource, c.Move.Node)
		case c.Move != nil && c.Move.Node != "":
			say("resource", c.Move.Resource, c.Move.Node, "moves %s to %s", c.Move.Resource, c.Move.Node)
		case c.Move != nil:
			say("resource", c.Move.Resource, c.Move.Away, "moves %s away from %s", c.Move.Resource, c.Move.Away)
		case c.MoveDone != nil && c.MoveDone.Stays():
			say("resource", c.MoveDone.Resource, "", "no longer keeps %s on %s", c.MoveDone.Resource, c.MoveDone.Node)
		case c.MoveDone != nil:
			say("resource", c.MoveDone.Resource, "", "ends the move of %s", c.MoveDone.Resource)
		case c.Ticket != nil:
			say("config", "", "", "changes ticket %s", c.Ticket.ID)
		case c.Token != nil:
			say("access", "", "", "makes a token for a node to join")
		case c.Admit != nil:
			say("node", "", c.Admit.Member.Name, "admits %s", c.Admit.Member.Name)
		case c.Remove != nil:
			say("node", "", c.Remove.Node, "removes %s", c.Remove.Node)
		case c.Attribute != nil && !root:
			say("node", "", c.Attribute.Node, "changes attribute %s of %s", c.Attribute.Name, c.Attribute.Node)
		case c.Forget != nil && !c.Forget.Failcount:
			say("resource", c.Forget.Resource, c.Forget.Node, "has %s probed on %s", cmp.Or(c.Forget.Resource, "all resources"), cmp.Or(c.Forget.Node, "all nodes"))
		case c.Forget != nil:
			say("resource", c.Forget.Resource, c.Forget.Node, "has failures forgotten: %s on %s", cmp.Or(c.Forget.Resource, "all resources"), cmp.Or(c.Forget.Node, "all nodes"))
		}
	}
	return out
}

// AuditWithoutCommand tells who gave an order that no event can travel with; nil for all others.
func AuditWithoutCommand(r *client.Request) *cluster.Event {
	switch {
	case r.Refresh != nil:
		return &cluster.Event{Kind: "resource", Resource: r.Refresh.Resource, Node: r.Refresh.Node, Details: cluster.Ordered(r.By),
			Text: fmt.Sprintf("%s has %s probed on %s", r.By, cmp.Or(r.Refresh.Resource, "all resources"), cmp.Or(r.Refresh.Node, "all nodes"))}
	case r.Transfer != nil:
		return &cluster.Event{Kind: "quorum", Node: *r.Transfer, Text: r.By + " hands the lead to " + cmp.Or(*r.Transfer, "another node"), Details: cluster.Ordered(r.By)}
	case r.Confirm != "":
		return &cluster.Event{Kind: "fencing", Node: r.Confirm, Text: r.By + " says that " + r.Confirm + " is off", Details: cluster.Ordered(r.By)}
	}
	return nil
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
		case x.Restart != nil:
			x.Restart.By = by
		case x.Access != nil:
			x.Access.By = by
		}
	}
}
