package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"

	"linuxha/internal/cluster/settings"
)

// CheckReport has the details of a Finding, check by check. The zero value is that all checks pass,
// or that FormatCheckResults is not in use.
type CheckReport struct {
	// Results are those of the checks that have a finding, ordered by key.
	Results []CheckResult `json:"results,omitempty"`
	// Serves: the instance still serves some page. Silent: it answers no request at all.
	Serves bool `json:"serves,omitempty"`
	Silent bool `json:"silent,omitempty"`
	// The node has compared its results with fresh ones of its peers, and Keeps its traffic or Yields
	// it to a better node. Neither is set if it has no such results.
	Keeps  bool `json:"keeps,omitempty"`
	Yields bool `json:"yields,omitempty"`
}

// CheckResult is the finding of one check on one node.
type CheckResult struct {
	Key    string     `json:"key"`  // CheckKey
	Name   string     `json:"name"` // CheckName
	State  CheckState `json:"state,omitempty"`
	Reason string     `json:"reason,omitempty"`
	// Load: the failure has followed the traffic, so it moves and restarts nothing.
	Load bool `json:"load,omitempty"`
}

// Fails reports whether the check has failed, or has yet to pass after a start.
func (r CheckResult) Fails() bool { return Finding{State: r.State}.Withdrawn() }

// Result returns that of the check with a key. It is the zero value if that passes.
func (r CheckReport) Result(key string) CheckResult {
	if i := slices.IndexFunc(r.Results, func(x CheckResult) bool { return x.Key == key }); i >= 0 {
		return r.Results[i]
	}
	return CheckResult{}
}

// CheckKey identifies a check on all nodes. It is too short to reveal a secret in the check.
func CheckKey(c Check) string {
	sum := fnv.New32a()
	_ = json.NewEncoder(sum).Encode(c.WithDefaults()) // plain data never fails
	return fmt.Sprintf("%08x", sum.Sum32())
}

// CheckName names what a check tests, such as "blog.test", "/healthz" or "port 443". It has no query
// or argument, and need not be unique.
func CheckName(c Check) string {
	if u, err := c.URL(); err == nil {
		return Shortened(pageName(u, c.Host))
	}
	if q, err := settings.QueryOf(c); err == nil {
		return Shortened("DNS " + q.Name)
	}
	if words, _ := settings.Words(c.Command); len(words) > 0 {
		return Shortened(path.Base(words[0]))
	}
	return Shortened(cmp.Or(c.Path, "port "+checkedPort(c)))
}

func pageName(u *url.URL, host string) string {
	address, _ := netip.ParseAddr(u.Hostname())
	isDefaultSite := host == "" && address.IsLoopback() && u.Scheme == "http" && u.Port() == ""
	page := strings.TrimSuffix(u.EscapedPath(), "/")
	switch {
	case isDefaultSite:
		return cmp.Or(page, "/")
	case host == "":
		return u.Host + page
	case u.Port() != "" && (&url.URL{Host: host}).Port() == "":
		return host + ":" + u.Port() + page
	}
	return host + page
}

// CheckPort returns the port that a check connects to, or 0.
func CheckPort(c Check) uint16 {
	ports, _ := ParsePorts(checkedPort(c))
	return cmp.Or(ports...)
}

// ReportedChecks returns what m has reported of a primitive. Like a Finding, it outlasts a restart.
func ReportedChecks(s *State, m *Member, id string) CheckReport {
	if s.FormatInUse() < FormatCheckResults || len(m.Attributes) == 0 {
		return CheckReport{}
	}
	return checksReport.Get(m, id)
}

// CheckFinding returns the finding of the check with a key. If m has reported no details, its finding
// of the primitive stands for every check.
func CheckFinding(s *State, m *Member, id, key string) Finding {
	report := ReportedChecks(s, m, id)
	if report.Results == nil {
		return s.Finding(m, id)
	}
	r := report.Result(key)
	return Finding{r.State, r.Reason}
}

// Finding returns the worst result.
func (r CheckReport) Finding() (worst Finding) {
	for _, x := range r.Results {
		if f := (Finding{x.State, x.Reason}); f.Worse(worst) {
			worst = f
		}
	}
	return worst
}

// SetCheckReports returns the commands after which m has these reports and their findings, by
// primitive, and no others.
func SetCheckReports(s *State, m *Member, reports map[string]CheckReport) []Command {
	findings := map[string]Finding{}
	for id, r := range reports {
		findings[id] = r.Finding()
	}
	if s.FormatInUse() < FormatCheckResults {
		return m.SetFindings(findings)
	}
	return append(checksReport.replace(m, reports), m.SetFindings(findings)...)
}

// WithCheckReports returns the state as it would be after SetCheckReports.
func WithCheckReports(s *State, node string, reports map[string]CheckReport) *State {
	m := s.Member(node)
	if m == nil {
		return s
	}
	return s.withReports(SetCheckReports(s, m, reports))
}

// withReports returns the state as it would be after the commands of a node's report.
func (s *State) withReports(commands []Command) *State {
	var changes []AttributeChange
	for _, c := range commands {
		changes = append(changes, *c.Attribute)
	}
	return s.WithAttributes(changes)
}

// OfChecks returns the primitive whose Finding or CheckReport c changes, if it changes one.
func OfChecks(s *State, c *AttributeChange) (id string, is bool) {
	if id, is = checksReport.Key(c.Name); is {
		return id, s.FormatInUse() >= FormatCheckResults
	}
	return c.OfFinding()
}

// ServesInPart reports whether a clone's instance on m fails a check, but still serves some page.
func ServesInPart(s *State, m *Member, id string) bool {
	return ReportedChecks(s, m, id).Serves && s.Agreed().ServiceOf(id).IsPlainClone()
}

// PassesElsewhere reports whether the check with a key passes on any running instance but that of a node.
func PassesElsewhere(s *State, node, id, key string) bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool {
		return m.Name != node && s.Presence(&m, id) != Absent && !CheckFinding(s, &m, id, key).Withdrawn()
	})
}

// OwnFinding is State.Finding without the checks that fail everywhere, which say nothing about m.
// They do count if the instance serves no page, since nothing then shows that it works.
func OwnFinding(s *State, m *Member, id string) Finding {
	if !ServesInPart(s, m, id) {
		return s.Finding(m, id)
	}
	report := ReportedChecks(s, m, id)
	report.Results = slices.DeleteFunc(report.Results, func(r CheckResult) bool {
		return r.Fails() && !PassesElsewhere(s, m.Name, id, r.Key)
	})
	return report.Finding()
}

// checkEvents records the checks that fail or recover, before c is applied. findingEvent records the
// last recovery, and a first failure that leaves no page served.
func (a *applier) checkEvents(m *Member, c *AttributeChange) {
	id, is := checksReport.Key(c.Name)
	if !is {
		return
	}
	was, now := ReportedChecks(a.s, m, id), checksReport.codec.decode(c.Value)
	inPart := now.Serves && a.s.Agreed().ServiceOf(id).IsPlainClone()
	if was.Finding().State != CheckFailed && !inPart || now.Finding().State != CheckFailed {
		return
	}
	for _, r := range now.Results {
		if before := was.Result(r.Key); r.State == CheckFailed && (before.State != CheckFailed || before.Load != r.Load) {
			verb := "fails"
			if r.Load {
				verb = "is overloaded"
			}
			text := fmt.Sprintf("%s %s on %s: %s", r.Name, verb, m.Name, r.Reason)
			a.event(Event{Kind: "resource", Severity: "warning", Node: m.Name, Resource: id, Text: text})
		}
	}
	for _, r := range was.Results {
		if r.State == CheckFailed && !now.Result(r.Key).Fails() {
			a.event(Event{Kind: "resource", Node: m.Name, Resource: id, Text: r.Name + " no longer fails on " + m.Name})
		}
	}
}
