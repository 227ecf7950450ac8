package crm

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/compat/cib"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// picture is what crm_mon and crm_resource show: configuration and status, and what both say.
type picture struct {
	config   *cluster.Config
	status   *cluster.Status
	survey   *scheduler.Survey
	quorate  bool
	stack    string // what the nodes talk by
	version  string // of the leader
	features string // crm_feature_set of nodes that do not say theirs
	changed  string // when the configuration was, in the way of the originals
	by       string // who did
	client   string // by which program
	origin   string // on which node
	fencings []cluster.Fencing
}

// dateForm is how the originals write a moment.
const dateForm = "Mon Jan _2 15:04:05 2006"

func writtenDate(seconds int64) string { return time.Unix(seconds, 0).Format(dateForm) }

// look makes the picture of a source that was opened with its history.
func (s *source) look() (*picture, error) {
	now := time.Now()
	if s.file == "" {
		p := &picture{quorate: s.seen.Quorate, stack: "ha", features: featureSet, by: s.seen.ChangedBy, fencings: s.seen.State.Fencings}
		p.config, p.status = model(s.seen, placement.Config(s.seen.State))
		if m := s.seen.State.Member(s.seen.Leader); m != nil {
			p.version = m.Version
		}
		if !s.seen.Changed.IsZero() {
			p.changed = writtenDate(s.seen.Changed.Unix())
		}
		p.survey = scheduler.Look(p.config, p.status, now)
		return p, nil
	}
	read, err := cib.Parse(s.text, cib.Options{Lenient: true})
	if err != nil {
		return nil, fail(exitData, "%s: %v", s.file, err)
	}
	p := &picture{config: &read.Config, status: &read.Status, quorate: settings.IsTrue(s.cib.Get("have-quorum")), stack: "unknown", features: "<3.15.1",
		changed: s.cib.Get("cib-last-written"), by: s.cib.Get("update-user"), client: s.cib.Get("update-client"), origin: s.cib.Get("update-origin")}
	for e := range s.cib.All() {
		if e.Name != "nvpair" {
			continue
		}
		switch e.Get("name") {
		case "cluster-infrastructure":
			p.stack = e.Get("value")
		case "dc-version":
			p.version = e.Get("value")
		}
	}
	p.survey = scheduler.Look(p.config, p.status, now)
	return p, nil
}

// tickets are those that have a state, and those that something depends on.
func (p *picture) tickets() []cluster.TicketStatus {
	out := slices.Clone(p.status.Tickets)
	for _, rule := range p.config.TicketRules {
		if !slices.ContainsFunc(out, func(t cluster.TicketStatus) bool { return t.ID == rule.Ticket }) {
			out = append(out, cluster.TicketStatus{ID: rule.Ticket})
		}
	}
	return out
}

// configuredRole is the target-role of a clone, or of what is in it.
func configuredRole(r *scheduler.SurveyedResource) string {
	if r.Target == "" && len(r.Parts) > 0 {
		return r.Parts[0].Target
	}
	return r.Target
}

// coordinator is the node that decides, nil if there is none.
func (p *picture) coordinator() *scheduler.SurveyedNode {
	for i := range p.survey.Nodes {
		if n := &p.survey.Nodes[i]; n.Coordinator {
			return n
		}
	}
	return nil
}

// primitives goes through all primitives, what bundles consist of included.
func primitives(rs []*scheduler.SurveyedResource, take func(*scheduler.SurveyedResource)) {
	for _, r := range rs {
		if r.Kind == cluster.Primitive {
			take(r)
		}
		primitives(r.Parts, take)
		for _, parts := range r.Replicas {
			primitives(parts, take)
		}
	}
}

// disabled tells whether people keep a resource from what it could do.
func disabled(r *scheduler.SurveyedResource, promotable bool) bool {
	switch strings.ToLower(r.Target) {
	case "stopped":
		return true
	case "unpromoted", "slave":
		return promotable
	}
	return false
}

// health tells how a node's health attributes look, as a colour.
func (p *picture) health(n *scheduler.SurveyedNode) string {
	if p.survey.Options.HealthStrategy == settings.HealthNone {
		return "green"
	}
	colour := "green"
	for name, value := range n.Attributes {
		if !strings.HasPrefix(name, "#health") {
			continue
		}
		switch score := settings.ScoreOr(value, 0); {
		case strings.EqualFold(value, "red"), score <= -settings.Infinity:
			return "red"
		case strings.EqualFold(value, "yellow"):
			colour = "yellow"
		}
	}
	return colour
}

// shownAttributes are the attributes of a node that people look at.
func shownAttributes(n *scheduler.SurveyedNode) (out []cib.Attribute) {
	for name, value := range n.Attributes {
		own := slices.ContainsFunc([]string{"fail-count", "last-failure", "shutdown", "terminate", "standby", "#"}, func(p string) bool { return strings.HasPrefix(name, p) })
		if !own {
			out = append(out, cib.Attribute{Name: name, Value: value})
		}
	}
	slices.SortFunc(out, func(a, b cib.Attribute) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// operations are the entries of a history that tell of something, oldest first.
func operations(h *cluster.ResourceHistory) (out []*cluster.HistoryEntry) {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Operation != "notify" && (task(op) != "probe" || op.RC != cluster.CodeNotRunning) {
			out = append(out, op)
		}
	}
	slices.SortStableFunc(out, func(a, b *cluster.HistoryEntry) int { return cmp.Compare(uint(a.CallID), uint(b.CallID)) }) // -1 is under way
	return out
}

// failures counts how often a resource has failed on a node, and says when it last did.
func failures(n *scheduler.SurveyedNode, r *scheduler.SurveyedResource) (count int, last int64) {
	for key, value := range n.Attributes {
		rest, counts := strings.CutPrefix(key, "fail-count-")
		if !counts {
			var fails bool
			if rest, fails = strings.CutPrefix(key, "last-failure-"); !fails {
				continue
			}
		}
		if of, _, _ := strings.Cut(rest, "#"); of != r.Name && (r.Unique || cluster.ConfiguredID(of) != r.Name) {
			continue
		}
		if counts {
			count = min(count+settings.ScoreOr(value, 0), settings.Infinity)
		} else {
			last = max(last, settings.IntOr(value, 0, 0))
		}
	}
	if count == 0 {
		last = 0
	}
	return count, last
}

// expected returns what a ping agent on a node sets an attribute to if it reaches all hosts.
func expected(n *scheduler.SurveyedNode, attribute string) (score int, ok bool) {
	for _, r := range n.Running {
		if r.Agent.Type != "ping" && r.Agent.Type != "pingd" {
			continue
		}
		param := func(name string) string { return cluster.Value(r.Config.Params, name) }
		if strings.EqualFold(cmp.Or(param("name"), "pingd"), attribute) {
			hosts := strings.Fields(param("host_list"))
			return len(hosts) * int(settings.IntOr(param("multiplier"), 1, 0)), true
		}
	}
	return 0, false
}

// resultText is what a result of an agent is called.
func resultText(code int) string {
	texts := map[int]string{
		cluster.CodeOK: "ok", cluster.CodeError: "error", cluster.CodeArgs: "invalid parameter", cluster.CodeUnimplemented: "unimplemented feature",
		cluster.CodePermission: "insufficient privileges", cluster.CodeNotInstalled: "not installed", cluster.CodeNotConfigured: "not configured",
		cluster.CodeNotRunning: "not running", cluster.CodePromoted: "promoted", cluster.CodeFailedPromoted: "promoted (failed)",
		cluster.CodeDegraded: "OCF_DEGRADED", cluster.CodeDegradedPromoted: "promoted (degraded)",
	}
	return cmp.Or(texts[code], "unknown")
}

// statusText is what became of the call of an agent.
func statusText(status int) string {
	texts := []string{"pending", "complete", "Cancelled", "Timed Out", "NOT SUPPORTED", "Error", "Hard error", "Fatal error", "Not installed",
		"Internal communication failure", "Cannot execute now", "No fence device", "CIB secrets unavailable"}
	if status < -1 || status+1 >= len(texts) {
		return "UNKNOWN!"
	}
	return texts[status+1]
}

// lifetimeEnd is when something ends that lasts so long from now on.
func lifetimeEnd(text string) (string, error) {
	d, err := settings.ParseSeconds(text)
	if err != nil {
		return "", fail(exitUsage, "--lifetime: %v", err)
	}
	return time.Now().UTC().Add(d).Format("2006-01-02 15:04:05Z"), nil
}
