package crm

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler"
)

// outline is a text of lists in lists.
type outline struct{ b strings.Builder }

// section begins a list of its own, after an empty line unless it is the first.
func (o *outline) section(title string) {
	if o.b.Len() > 0 {
		o.b.WriteString("\n")
	}
	o.b.WriteString(title + ":\n")
}

func (o *outline) item(depth int, format string, args ...any) {
	fmt.Fprintf(&o.b, "%*s* %s\n", 2*depth, "", fmt.Sprintf(format, args...))
}

// text shows the sections that are wanted to people.
func (m *monitor) text() string {
	o := &outline{}
	m.summaryText(o)
	if m.shows("nodes") {
		m.nodesText(o)
	}
	if m.shows("resources") {
		m.resourcesText(o)
	}
	if m.shows("attributes") {
		m.attributesText(o)
	}
	if m.shows("operations") || m.shows("failcounts") {
		m.historyText(o)
	}
	if failed := m.failed(); m.shows("failures") && len(failed) > 0 {
		o.section("Failed Resource Actions")
		for _, f := range failed {
			o.item(1, "%s", failureText(f))
		}
	}
	if m.shows("fencing") {
		m.fencingText(o)
	}
	if tickets := m.tickets(); m.shows("tickets") && len(tickets) > 0 {
		o.section("Tickets")
		for _, t := range tickets {
			text := t.ID + ": " + ticketText(t)
			if settings.IsTrue(t.Standby) {
				text += " [standby]"
			}
			if t.LastGranted != "" {
				text += fmt.Sprintf(" last-granted='%s'", writtenDate(settings.IntOr(t.LastGranted, 0, 0)))
			}
			o.item(1, "%s", text)
		}
	}
	if m.shows("bans") {
		m.bansText(o)
	}
	return o.b.String()
}

// html is the text as a page that renews itself.
func (m *monitor) html() string {
	return "<!DOCTYPE html>\n<html><head><title>Cluster Status</title><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"5\"></head>\n<body><pre>\n" +
		html.EscapeString(m.text()) + "</pre></body></html>\n"
}

func plural(n int, what string) string {
	if n == 1 {
		return fmt.Sprintf("%d %s", n, what)
	}
	return fmt.Sprintf("%d %ss", n, what)
}

func (m *monitor) summaryText(o *outline) {
	if slices.ContainsFunc([]string{"stack", "dc", "times", "counts", "options"}, m.shows) {
		o.section("Cluster Summary")
	}
	if m.shows("stack") {
		o.item(1, "Stack: %s", m.stack)
	}
	if m.shows("dc") {
		if dc := m.coordinator(); dc == nil {
			o.item(1, "Current DC: NONE")
		} else {
			o.item(1, "Current DC: %s (version %s) - partition %s quorum", m.nodeName(dc), cmp.Or(m.version, "unknown"), map[bool]string{true: "with", false: "WITHOUT"}[m.quorate])
		}
	}
	if m.shows("times") {
		text := m.changed
		for _, x := range [][2]string{{"by", m.by}, {"via", m.client}, {"on", m.origin}} {
			if x[1] != "" {
				text += " " + x[0] + " " + x[1]
			}
		}
		o.item(1, "Last updated: %s", time.Now().Format(dateForm))
		o.item(1, "Last change:  %s", text)
	}
	if m.shows("counts") {
		total, off, blocked := m.counts()
		o.item(1, "%s configured", plural(len(m.survey.Nodes), "node"))
		var notes []string
		if off > 0 {
			notes = append(notes, fmt.Sprintf("%d DISABLED", off))
		}
		if blocked > 0 {
			notes = append(notes, fmt.Sprintf("%d BLOCKED from further action due to failure", blocked))
		}
		text := plural(total, "resource instance") + " configured"
		if len(notes) > 0 {
			text += " (" + strings.Join(notes, ", ") + ")"
		}
		o.item(1, "%s", text)
	}
	if x := &m.survey.Options; m.shows("options") {
		o.item(1, "STONITH of failed nodes %s", map[bool]string{true: "enabled", false: "disabled"}[x.Fencing])
		o.item(1, "Cluster is %s", map[bool]string{true: "symmetric", false: "asymmetric"}[x.Symmetric])
		o.item(1, "No quorum policy: %s", map[settings.QuorumPolicy]string{"freeze": "Freeze resources", "stop": "Stop ALL resources", "ignore": "Ignore", "fence": "Suicide",
			"demote": "Demote promotable resources and stop all other resources"}[x.NoQuorum])
	}
	if x := &m.survey.Options; m.shows("maint-mode") && (x.Maintenance || x.StopAll) {
		if x.Maintenance {
			o.b.WriteString("\n              *** Resource management is DISABLED ***\n  The cluster will not attempt to start, stop or recover services\n")
		} else {
			o.b.WriteString("\n    *** Resource management is DISABLED ***\n  The cluster will keep all resources stopped\n")
		}
	}
}

// nodeName is a node's name, with what else is known of it where details are wanted.
func (m *monitor) nodeName(n *scheduler.SurveyedNode) string {
	name := n.Name
	if !m.detail {
		return name
	}
	if n.Container != "" {
		name += "@"
		primitives(m.survey.Resources, func(r *scheduler.SurveyedResource) {
			if r.ID == n.Container && len(r.Nodes) > 0 {
				name += r.Nodes[0].Name
			}
		})
	}
	if !strings.EqualFold(n.ID, n.Name) {
		name += " (" + n.ID + ")"
	}
	return name
}

// nodeState says in words how a node is.
func nodeState(n *scheduler.SurveyedNode) string {
	switch {
	case n.Unclean && n.Online:
		return "UNCLEAN (online)"
	case n.Unclean && n.Pending:
		return "UNCLEAN (pending)"
	case n.Unclean:
		return "UNCLEAN (offline)"
	case n.Pending:
		return "pending"
	case standbyOnFail(n) && n.Online:
		return "standby (on-fail)"
	case n.Standby && !n.Online:
		return "OFFLINE (standby)"
	case n.Standby && len(n.Running) > 0:
		return "standby (with active resources)"
	case n.Standby:
		return "standby"
	case n.Maintenance && !n.Online:
		return "OFFLINE (maintenance)"
	case n.Maintenance:
		return "maintenance"
	case n.Online:
		return "online"
	}
	return "OFFLINE"
}

func (m *monitor) nodesText(o *outline) {
	o.section("Node List")
	kinds := map[cluster.NodeKind][2]string{cluster.NodeCluster: {"Online", "OFFLINE"}, cluster.NodeRemote: {"RemoteOnline", "RemoteOFFLINE"},
		cluster.NodeGuest: {"GuestOnline", ""}, cluster.NodeBundle: {"GuestOnline", ""}}
	lists := map[string][]string{}
	for i := range m.survey.Nodes {
		n := &m.survey.Nodes[i]
		health := m.health(n)
		switch {
		case !m.wantsNode(n.Name):
		case n.Unclean || n.Pending || n.Standby || n.Maintenance || m.byNode || health != "green":
			word := map[cluster.NodeKind]string{cluster.NodeCluster: "Node", cluster.NodeRemote: "RemoteNode"}[n.Kind]
			text := cmp.Or(word, "GuestNode") + " " + m.nodeName(n) + ": " + nodeState(n)
			if health != "green" {
				text += " (health is " + strings.ToUpper(health) + ")"
			}
			if !m.byNode {
				o.item(1, "%s", text)
				continue
			}
			o.item(1, "%s:", text)
			o.item(2, "Resources:")
			for _, r := range n.Running {
				if !r.Implied {
					o.item(3, "%s", m.bare(r))
				}
			}
		case n.Online:
			lists[kinds[n.Kind][0]] = append(lists[kinds[n.Kind][0]], m.nodeName(n))
		default:
			lists[kinds[n.Kind][1]] = append(lists[kinds[n.Kind][1]], m.nodeName(n))
		}
	}
	for _, name := range []string{"Online", "OFFLINE", "RemoteOnline", "RemoteOFFLINE", "GuestOnline"} {
		if len(lists[name]) > 0 {
			o.item(1, "%s: [ %s ]", name, strings.Join(lists[name], " "))
		}
	}
}

func (m *monitor) attributesText(o *outline) {
	begun := false
	for i := range m.survey.Nodes {
		n := &m.survey.Nodes[i]
		attributes := shownAttributes(n)
		if !n.Online || len(attributes) == 0 || !m.wantsNode(n.Name) {
			continue
		}
		if !begun {
			o.section("Node Attributes")
			begun = true
		}
		o.item(1, "Node: %s:", m.nodeName(n))
		for _, a := range attributes {
			text := fmt.Sprintf("%-32s\t: %-10s", a.Name, a.Value)
			if score, ok := expected(n, a.Name); ok {
				switch value := settings.IntOr(a.Value, 0, 0); {
				case value <= 0:
					text += "\t: Connectivity is lost"
				case value < int64(score):
					text += fmt.Sprintf("\t: Connectivity is degraded (Expected=%d)", score)
				}
			}
			o.item(2, "%s", text)
		}
	}
}

func (m *monitor) historyText(o *outline) {
	all := m.shows("operations")
	if !m.histories(func(*scheduler.SurveyedNode, []history) {}) {
		return
	}
	o.section(map[bool]string{true: "Operations", false: "Migration Summary"}[all])
	m.histories(func(n *scheduler.SurveyedNode, resources []history) {
		named := false
		for _, h := range resources {
			if !all && h.count == 0 {
				continue
			}
			if !named {
				o.item(1, "Node: %s:", m.nodeName(n))
				named = true
			}
			text := h.name + ": orphan"
			if h.resource != nil {
				text = fmt.Sprintf("%s: migration-threshold=%d", h.name, h.resource.Threshold)
				if h.count > 0 {
					text += fmt.Sprintf(" fail-count=%d", h.count)
				}
				if h.last > 0 {
					text += fmt.Sprintf(" last-failure='%s'", writtenDate(h.last))
				}
			}
			if !all {
				o.item(2, "%s", text)
				continue
			}
			o.item(2, "%s:", text)
			for _, op := range h.operations {
				o.item(3, "%s", m.operationText(op))
			}
		}
	})
}

func (m *monitor) operationText(op *cluster.HistoryEntry) string {
	text := fmt.Sprintf("(%d) %s", op.CallID, task(op))
	if m.timing {
		text += ":"
	}
	if op.IntervalMS > 0 {
		if !m.timing {
			text += ":"
		}
		text += fmt.Sprintf(" interval=\"%dms\"", op.IntervalMS)
	}
	if !m.timing {
		return text
	}
	if op.LastRCChange > 0 {
		text += fmt.Sprintf(" last-rc-change=\"%s\"", writtenDate(op.LastRCChange))
	}
	if op.ExecTime != "" {
		text += fmt.Sprintf(" exec-time=\"%sms\"", op.ExecTime)
	}
	if op.QueueTime != "" {
		text += fmt.Sprintf(" queue-time=\"%sms\"", op.QueueTime)
	}
	return text + fmt.Sprintf(" rc=%d (%s)", op.RC, resultText(op.RC))
}

// failureText tells of a failed operation in a sentence.
func failureText(f failedOperation) string {
	resource, _, _ := strings.Cut(cmp.Or(f.Key, f.ID), "_"+f.Operation+"_")
	text := resource + " "
	if f.IntervalMS > 0 {
		text += readable(time.Duration(f.IntervalMS)*time.Millisecond) + "-interval "
	}
	text += task(f.HistoryEntry) + " on " + f.node
	if f.Status == cluster.StatusDone {
		text += " returned '" + resultText(f.RC) + "'"
		if f.ExitReason != "" {
			text += " (" + f.ExitReason + ")"
		}
	} else {
		text += " could not be executed (" + statusText(f.Status)
		if f.ExitReason != "" {
			text += ": " + f.ExitReason
		}
		text += ")"
	}
	if f.LastRCChange >= 0 {
		text += " at " + writtenDate(f.LastRCChange)
	}
	if ms := settings.IntOr(f.ExecTime, 0, 0); ms > 0 {
		text += " after " + readable(time.Duration(ms)*time.Millisecond)
	}
	return text
}

// readable writes a duration such as 1m30s, or 25ms.
func readable(d time.Duration) string {
	text := ""
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}} {
		if n := d / unit.length; d > unit.length {
			text += fmt.Sprint(int64(n), unit.name)
			d %= unit.length
		}
	}
	switch s, ms := d/time.Second, d%time.Second/time.Millisecond; {
	case d > time.Second && ms > 0:
		text += fmt.Sprintf("%d.%03ds", s, ms)
	case d > time.Second:
		text += fmt.Sprintf("%ds", s)
	case d > 0:
		text += fmt.Sprintf("%dms", d.Milliseconds())
	}
	return cmp.Or(text, "0s")
}

func (m *monitor) fencingText(o *outline) {
	begun := ""
	for i := len(m.fencings) - 1; i >= 0; i-- {
		f := &m.fencings[i]
		title, text := "Fencing History", fmt.Sprintf("%s of %s successful: delegate=%s, client=%s, origin=%s, completed='%s'",
			f.Action, f.Target.Node, f.Caller, cmp.Or(f.Requested, "ha"), f.Caller, f.Ended.Local().Format(dateForm))
		switch {
		case f.Open():
			title, text = "Pending Fencing Actions", fmt.Sprintf("%s of %s pending: client=%s, origin=%s", f.Action, f.Target.Node, cmp.Or(f.Requested, "ha"), f.Caller)
		case f.Result != cluster.FencingOK && f.Result != cluster.FencingConfirmed:
			title, text = "Failed Fencing Actions", fmt.Sprintf("%s of %s failed (%s): delegate=%s, client=%s, origin=%s, last-failed='%s'",
				f.Action, f.Target.Node, f.Error, f.Caller, cmp.Or(f.Requested, "ha"), f.Caller, f.Ended.Local().Format(dateForm))
		}
		if !m.shows(map[string]string{"Fencing History": "fencing-succeeded", "Pending Fencing Actions": "fencing-pending", "Failed Fencing Actions": "fencing-failed"}[title]) {
			continue
		}
		if title != begun {
			o.section(title)
			begun = title
		}
		o.item(1, "%s", text)
	}
}

func (m *monitor) bansText(o *outline) {
	begun := false
	for _, b := range m.survey.Bans {
		if !strings.HasPrefix(b.Constraint, m.banPrefix) {
			continue
		}
		if !begun {
			o.section("Negative Location Constraints")
			begun = true
		}
		role := ""
		if b.Role != "" {
			role = "in " + b.Role + " role "
		}
		o.item(1, "%s\tprevents %s from running %son %s", b.Constraint, b.Resource, role, b.Node)
	}
}
