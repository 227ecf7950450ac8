package crm

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/scheduler"
)

// element returns an element without those attributes whose value is "".
func element(name string, attributes ...string) *cib.Tree {
	e := cib.NewTree(name)
	for i := 0; i+1 < len(attributes); i += 2 {
		if attributes[i+1] != "" {
			e.Set(attributes[i], attributes[i+1])
		}
	}
	return e
}

func truth(b bool) string { return strconv.FormatBool(b) }

// writeXML adds the sections that are wanted to root.
func (m *monitor) writeXML(root *cib.Tree) {
	m.summaryXML(root)
	if m.shows("nodes") {
		nodes := root.Add(element("nodes"))
		for i := range m.survey.Nodes {
			if n := &m.survey.Nodes[i]; m.wantsNode(n.Name) {
				nodes.Add(m.nodeXML(n))
			}
		}
	}
	if resources := m.resourcesXML(); m.shows("resources") && len(resources.Children) > 0 {
		root.Add(resources)
	}
	add := func(section, name string, fill func(*cib.Tree)) {
		if e := element(name); m.shows(section) {
			if fill(e); len(e.Children) > 0 {
				root.Add(e)
			}
		}
	}
	add("attributes", "node_attributes", m.attributesXML)
	if e := element("node_history"); m.shows("operations") && m.historyXML(e) {
		root.Add(e)
	}
	add("failures", "failures", m.failuresXML)
	add("fencing", "fence_history", m.fencingXML)
	add("tickets", "tickets", m.ticketsXML)
	add("bans", "bans", m.bansXML)
}

func (m *monitor) summaryXML(root *cib.Tree) {
	summary := element("summary")
	if m.shows("stack") {
		summary.Add(element("stack", "type", m.stack))
	}
	if m.shows("dc") {
		if dc := m.coordinator(); dc == nil {
			summary.Add(element("current_dc", "present", "false"))
		} else {
			summary.Add(cib.NewTree("current_dc", "present", "true", "version", m.version, "name", dc.Name, "id", dc.ID,
				"with_quorum", truth(m.quorate), "mixed_version", "false"))
		}
	}
	if m.shows("times") {
		summary.Add(element("last_update", "time", time.Now().Format(dateForm)))
		summary.Add(cib.NewTree("last_change", "time", m.changed, "user", m.by, "client", m.client, "origin", m.origin))
	}
	if m.shows("counts") {
		total, off, blocked := m.counts()
		summary.Add(element("nodes_configured", "number", strconv.Itoa(len(m.survey.Nodes))))
		summary.Add(element("resources_configured", "number", strconv.Itoa(total), "disabled", strconv.Itoa(off), "blocked", strconv.Itoa(blocked)))
	}
	if o := &m.survey.Options; m.shows("options") {
		policy := string(o.NoQuorum)
		if policy == "fence" {
			policy = "suicide"
		}
		summary.Add(element("cluster_options", "stonith-enabled", truth(o.Fencing), "symmetric-cluster", truth(o.Symmetric), "no-quorum-policy", policy,
			"maintenance-mode", truth(o.Maintenance), "stop-all-resources", truth(o.StopAll),
			"stonith-timeout-ms", strconv.FormatInt(o.FenceTimeout.Milliseconds(), 10), "priority-fencing-delay-ms", strconv.FormatInt(o.PriorityDelay.Milliseconds(), 10)))
	}
	if len(summary.Children) > 0 {
		root.Add(summary)
	}
}

// counts are how many primitive instances there are, how many of them people keep from
// running, and how many are blocked.
func (m *monitor) counts() (total, off, blocked int) {
	for _, top := range m.survey.Resources {
		primitives([]*scheduler.SurveyedResource{top}, func(r *scheduler.SurveyedResource) {
			if r.Removed && r.Role == "Stopped" {
				return
			}
			total++
			if disabled(r, top.Promotable) {
				off++
			}
			if r.Blocked {
				blocked++
			}
		})
	}
	return total, off, blocked
}

func (m *monitor) nodeXML(n *scheduler.SurveyedNode) *cib.Tree {
	kind, features := "member", ""
	switch {
	case n.Kind != cluster.NodeCluster:
		kind = "remote"
	case n.Online:
		features = cmp.Or(n.Attributes["#feature-set"], m.features)
	}
	return element("node", "name", n.Name, "id", n.ID, "online", truth(n.Online), "standby", truth(n.Standby), "standby_onfail", truth(standbyOnFail(n)),
		"maintenance", truth(n.Maintenance), "pending", truth(n.Pending), "unclean", truth(n.Unclean), "health", m.health(n), "feature_set", features,
		"shutdown", truth(n.Shutdown), "expected_up", truth(n.ExpectedUp), "is_dc", truth(n.Coordinator), "resources_running", strconv.Itoa(len(n.Running)),
		"type", kind, "id_as_resource", n.Container)
}

func (m *monitor) resourcesXML() *cib.Tree {
	resources := element("resources")
	for _, r := range m.survey.Resources {
		if (!r.Removed || r.Active) && m.wantsResource(r) {
			resources.Add(m.resourceXML(r))
		}
	}
	return resources
}

func (m *monitor) resourceXML(r *scheduler.SurveyedResource) *cib.Tree {
	var e *cib.Tree
	switch r.Kind {
	case cluster.Primitive:
		pending := ""
		if r.Pending == "monitor" {
			pending = "Monitoring"
		}
		e = element("resource", "id", r.Name, "resource_agent", r.Agent.String(), "role", m.state(r), "target_role", r.Target, "active", truth(r.Active),
			"orphaned", truth(r.Removed), "blocked", truth(r.Blocked), "managed", truth(r.Managed), "failed", truth(r.Failed), "failure_ignored", truth(r.FailureIgnored),
			"nodes_running_on", strconv.Itoa(len(r.Nodes)), "pending", pending, "locked_to", r.LockedTo)
		for _, n := range r.Nodes {
			e.Add(element("node", "name", n.Name, "id", n.ID, "cached", truth(n.Online)))
		}
		return e
	case cluster.Group:
		e = element("group", "id", r.ID, "number_resources", strconv.Itoa(len(r.Parts)), "managed", truth(r.Managed), "disabled", truth(disabled(r, m.promotable[r])))
	case cluster.Clone:
		e = element("clone", "id", r.ID, "multi_state", truth(r.Promotable), "unique", truth(r.Unique), "managed", truth(r.Managed), "disabled", truth(disabled(r, r.Promotable)),
			"failed", truth(r.Failed), "failure_ignored", truth(r.FailureIgnored), "target_role", configuredRole(r))
	case cluster.Bundle:
		e = element("bundle", "id", r.ID, "type", r.Config.Bundle.Engine, "image", r.Config.Bundle.Image, "unique", truth(r.Unique), "managed", truth(r.Managed), "failed", truth(r.Failed))
		for i, parts := range r.Replicas {
			replica := e.Add(element("replica", "id", strconv.Itoa(i)))
			for _, p := range parts {
				replica.Add(m.resourceXML(p))
			}
		}
	}
	for _, p := range r.Parts {
		e.Add(m.resourceXML(p))
	}
	return e
}

func (m *monitor) attributesXML(all *cib.Tree) {
	for i := range m.survey.Nodes {
		n := &m.survey.Nodes[i]
		attributes := shownAttributes(n)
		if !n.Online || len(attributes) == 0 || !m.wantsNode(n.Name) {
			continue
		}
		e := all.Add(element("node", "name", n.Name))
		for _, a := range attributes {
			x := e.Add(cib.NewTree("attribute", "name", a.Name, "value", a.Value))
			if score, ok := expected(n, a.Name); ok {
				x.Set("expected", strconv.Itoa(score))
			}
		}
	}
}

// milliseconds writes what a history has as a number alone.
func milliseconds(text string) string {
	if text == "" {
		return ""
	}
	return text + "ms"
}

func (m *monitor) historyXML(all *cib.Tree) bool {
	return m.histories(func(n *scheduler.SurveyedNode, resources []history) {
		node := all.Add(element("node", "name", n.Name))
		for _, h := range resources {
			e := node.Add(element("resource_history", "id", h.name, "orphan", truth(h.resource == nil)))
			if h.resource != nil {
				e.Set("migration-threshold", strconv.Itoa(h.resource.Threshold))
				if h.count > 0 {
					e.Set("fail-count", strconv.Itoa(h.count))
				}
				if h.last > 0 {
					e.Set("last-failure", writtenDate(h.last))
				}
			}
			for _, op := range h.operations {
				x := e.Add(element("operation_history", "call", strconv.Itoa(op.CallID), "task", task(op), "rc", strconv.Itoa(op.RC), "rc_text", resultText(op.RC)))
				if op.IntervalMS > 0 {
					x.Set("interval", strconv.FormatInt(op.IntervalMS, 10)+"ms")
				}
				if op.LastRCChange > 0 {
					x.Set("last-rc-change", writtenDate(op.LastRCChange))
				}
				for _, t := range [][2]string{{"exec-time", op.ExecTime}, {"queue-time", op.QueueTime}} {
					if t[1] != "" {
						x.Set(t[0], milliseconds(t[1]))
					}
				}
			}
		}
	})
}

func (m *monitor) failuresXML(all *cib.Tree) {
	for _, f := range m.failed() {
		name, key := "op_key", f.Key
		if key == "" {
			name, key = "id", f.ID
		}
		e := all.Add(element("failure", name, key, "node", f.node, "exitstatus", resultText(f.RC)))
		e.Set("exitreason", cmp.Or(f.ExitReason, "none"))
		e.Set("exitcode", strconv.Itoa(f.RC))
		e.Set("call", strconv.Itoa(f.CallID))
		e.Set("status", statusText(f.Status))
		if f.LastRCChange > 0 {
			e.Set("last-rc-change", time.Unix(f.LastRCChange, 0).Format("2006-01-02 15:04:05Z07:00"))
			e.Set("queued", f.QueueTime)
			e.Set("exec", f.ExecTime)
			e.Set("interval", strconv.FormatInt(f.IntervalMS, 10))
			e.Set("task", f.Operation)
		}
	}
}

func (m *monitor) fencingXML(all *cib.Tree) {
	for i := len(m.fencings) - 1; i >= 0; i-- {
		f := &m.fencings[i]
		status := map[cluster.FencingResult]string{"": "pending", cluster.FencingOK: "success", cluster.FencingConfirmed: "success"}[f.Result]
		extended := "" // what waits for the end of a fencing looks for this
		if f.Open() {
			extended = "0"
		}
		e := all.Add(element("fence_event", "action", string(f.Action), "target", f.Target.Node, "client", cmp.Or(f.Requested, "ha"), "origin", cmp.Or(f.Caller, f.Target.Node),
			"status", cmp.Or(status, "failed"), "exit-reason", f.Error, "extended-status", extended, "delegate", f.Caller))
		if !f.Ended.IsZero() {
			e.Set("completed", f.Ended.Format("2006-01-02 15:04:05.000000 -07:00"))
		}
	}
}

func (m *monitor) ticketsXML(all *cib.Tree) {
	for _, t := range m.tickets() {
		e := all.Add(element("ticket", "id", t.ID, "status", ticketText(t), "standby", truth(settings.IsTrue(t.Standby))))
		if t.LastGranted != "" {
			e.Set("last-granted", writtenDate(settings.IntOr(t.LastGranted, 0, 0)))
		}
	}
}

func (m *monitor) bansXML(all *cib.Tree) {
	for _, b := range m.survey.Bans {
		if only := truth(b.Role != ""); strings.HasPrefix(b.Constraint, m.banPrefix) {
			all.Add(element("ban", "id", b.Constraint, "resource", b.Resource, "node", b.Node, "weight", strconv.Itoa(b.Score), "promoted-only", only, "master_only", only))
		}
	}
}
