package ops

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// argument is a field of an order, by its name in JSON.
type argument string

const (
	resource      argument = "resource"
	node          argument = "node"
	ticket        argument = "ticket"
	lasts         argument = "for"
	promoted      argument = "promoted"
	force         argument = "force"
	ifSafe        argument = "if_safe"
	withUpdate    argument = "update"
	ifNeeded      argument = "if_needed"
	off           argument = "off"
	tokenHash     argument = "token_hash"
	disk          argument = "disk"
	right         argument = "right"
	part          argument = "part"
	draft         argument = "draft"
	configuration argument = "config"
	revision      argument = "revision"
	base          argument = "base"
	note          argument = "note"
	allowRemoval  argument = "allow_removal"
)

// given is an argument, and whether an order has it.
type given struct {
	argument
	set     bool
	meaning string
}

func argumentsOf(o *client.Order) []given {
	return []given{
		{resource, o.Resource != "", "The name of a resource"},
		{node, o.Node != "", "The name of a node"},
		{ticket, o.Ticket != "", "The name of a ticket"},
		{lasts, o.For != 0, "Nanoseconds after which a ban, standby, maintenance or token ends, or an unconfirmed configuration is rolled back. " +
			"Of a restart, the time limit of the stop and of the start (2 minutes by default). Of a rolling reboot, that of each step (15 minutes)."},
		{promoted, o.Promoted, "Ban only the promoted role"},
		{force, o.Force, "Accept that a service goes down, or moves to an unfit node"},
		{ifSafe, o.IfSafe, "Refuse if a service would be left down"},
		{withUpdate, o.Update, "Run each host's update hook before its reboot"},
		{ifNeeded, o.IfNeeded, "Reboot only the hosts that have `/run/reboot-required` or `/run/reboot-needed`"},
		{off, o.Off, "Power the node off instead of rebooting it"},
		{tokenHash, o.TokenHash != "", "The hash of a join token, which `ha token` creates on a node; or the SHA-256, in hex, of a token that gets a role"},
		{disk, o.Disk != "", "The path of a volume's disk on the node"},
		{right, o.Right != nil, "A permission, as for `POST /v1/access/rights`. To revoke, only its `name` and optionally its `kind`."},
		{part, o.Part != "", "A part of the API: `health` or `metrics`"},
		{draft, o.Draft != nil, "A configuration as text, as returned by `GET /v1/config/text`"},
		{configuration, o.Config != nil, "A configuration as JSON, as in `GET /v1/config`"},
		{revision, o.Revision != 0, "A revision from `GET /v1/config/history`"},
		{base, o.Base != 0, "Refuse unless the running configuration has this revision"},
		{note, o.Note != "", "Text for the event log, in place of a summary of the changes"},
		{allowRemoval, false, "Let the change remove the last fence device, or many running services"}, // released clients send it with any order
	}
}

func names(arguments []argument) []string {
	out := []string{}
	for _, a := range arguments {
		out = append(out, string(a))
	}
	return out
}

// says makes an audit text from a template.
func says(template string) func(*client.Order) string {
	return func(o *client.Order) string {
		return strings.NewReplacer("RESOURCE", o.Resource, "NODE", o.Node, "TICKET", o.Ticket, "REVISION", strconv.FormatUint(o.Revision, 10)).Replace(template)
	}
}

func (op *operation) checkArguments(s *cluster.State, o *client.Order) *client.Refusal {
	for _, a := range argumentsOf(o) {
		switch needed := slices.Contains(op.needs, a.argument); {
		case needed && !a.set:
			return refusal(cluster.RefusedInvalid, "%s needs the field %q", op.name, a.argument)
		case a.set && !needed && !slices.Contains(op.takes, a.argument):
			return refusal(cluster.RefusedInvalid, "%s does not take the field %q", op.name, a.argument)
		}
	}
	switch {
	case op.either && o.Resource != "" && o.Node != "":
		return refusal(cluster.RefusedInvalid, "%s is for a resource or a node, not for both", op.name)
	case o.For < 0 || o.For > cluster.MaxDeadline:
		return refusal(cluster.RefusedInvalid, "%q must be positive and at most 366 days", lasts)
	}
	return cmp.Or(
		checkText("note", maxNote, o.Note), checkText("token hash", maxName, o.TokenHash),
		op.checkResource(s, o.Resource), op.checkNode(s, o), checkTicket(s, o.Ticket),
	)
}

// hasTraces reports whether the state still refers to a resource that was removed.
func hasTraces(s *cluster.State, id string) bool {
	return s.Remembers(id) || recordOf(s, id) != nil || volume.Exists(cluster.VolumeRecord(s, id))
}

func (op *operation) checkResource(s *cluster.State, id string) *client.Refusal {
	if id == "" || s.Config.FindResource(id) != nil || op.mayBeGone == resource && hasTraces(s, id) {
		return nil
	}
	var known []string
	var walk func(rs []cluster.Resource)
	walk = func(rs []cluster.Resource) {
		for i := range rs {
			known = append(known, rs[i].ID)
			walk(rs[i].Children)
		}
	}
	walk(s.Config.Resources)
	if len(known) == 0 {
		return unknown("resource", id, nil, "none is configured yet; see 'ha apply'")
	}
	return unknown("resource", id, known, "'ha status' lists them")
}

func (op *operation) checkNode(s *cluster.State, o *client.Order) *client.Refusal {
	if o.Node == "" || s.Member(o.Node) != nil {
		return nil
	}
	if op.mayBeGone == node && slices.ContainsFunc(s.Config.Locations, func(l cluster.Location) bool { return l.Node == o.Node }) {
		return nil
	}
	var known []string
	for i := range s.Members {
		known = append(known, s.Members[i].Name)
	}
	return unknown("node", o.Node, known, "there are "+someOf(known))
}

func checkTicket(s *cluster.State, id string) *client.Refusal {
	var known []string
	for _, t := range s.Tickets {
		known = append(known, t.ID)
	}
	for _, r := range s.Config.TicketRules {
		known = append(known, r.Ticket)
	}
	switch slices.Sort(known); {
	case id == "" || slices.Contains(known, id):
		return nil
	case known == nil:
		return unknown("ticket", id, nil, "a ticket block in the configuration makes resources depend on one")
	}
	return unknown("ticket", id, nil, "there are "+someOf(slices.Compact(known)))
}

// unknown refuses a name, with the nearest known one or else a hint.
func unknown(kind, name string, known []string, hint string) *client.Refusal {
	if no := checkText(kind+" name", maxName, name); no != nil {
		return no
	}
	if near := cluster.Nearest(name, known); near != "" {
		hint = "did you mean " + strconv.Quote(near) + "?"
	}
	return refusal(cluster.RefusedNotFound, "there is no %s %q; %s", kind, name, hint)
}
