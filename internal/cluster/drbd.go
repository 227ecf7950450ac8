package cluster

import (
	"maps"
	"time"

	"linuxha/internal/cluster/settings"
)

// IsDRBDAgent reports whether an agent is ocf:linbit:drbd.
func IsDRBDAgent(a Agent) bool { return a.Provider == "linbit" && a.Type == "drbd" }

// DRBDMirror is a DRBD resource whose copies are the instances of a promotable clone.
type DRBDMirror struct {
	Resource, Clone  string
	Name, ConfigFile string // DRBD's own; the file may be empty
	OnePrimary       bool
	AcceptsLoss      bool // it fails over also without a fencing policy
}

// DRBDMirrors leaves out the clones with one instance, because their peer is outside of this cluster.
func DRBDMirrors(s *State) (mirrors []DRBDMirror) {
	c := &s.Config
	for _, v := range s.Agreed().Services() {
		if !v.Promotable {
			continue
		}
		clone := c.FindResource(v.ID)
		for _, r := range clone.Primitives() {
			agent, _ := c.ParamsOf(r)
			m := DRBDMirror{Resource: r.ID, Clone: v.ID, Name: c.Param(r, "drbd_resource"), ConfigFile: c.Param(r, "drbdconf")}
			m.OnePrimary = s.Agreed().promotedMax(r.ID) == 1
			if IsDRBDAgent(agent) && m.Name != "" && Value(clone.Meta, settings.CloneMax.Name) != "1" {
				m.AcceptsLoss = c.At(time.Time{}).Resource([]*Resource{clone}).FailoverWithLoss
				mirrors = append(mirrors, m)
			}
		}
	}
	return mirrors
}

// DRBDFenceFor returns the constraint that lets only one node be promoted. It is exactly the one that
// DRBD's handler would place there, so that each accepts the other's.
func DRBDFenceFor(m DRBDMirror, node string) Location {
	id := func(part string) string { return drbdFencePrefix + "handler-" + m.Name + part + m.Clone }
	others := &AttrExpr{ID: id("-expr-"), Attribute: "#uname", Operation: "ne", Value: node}
	rule := Rule{ID: id("-rule-"), Role: "Master", Score: "-" + Infinity, Conditions: []Condition{{Attribute: others}}}
	return Location{ID: id("-"), Resource: m.Clone, Rules: []Rule{rule}}
}

// DRBDFenceOwner returns the node that such a constraint spares, or "" if it has another form.
func DRBDFenceOwner(l Location) string {
	if len(l.Rules) != 1 || len(l.Rules[0].Conditions) != 1 {
		return ""
	}
	rule, x := l.Rules[0], l.Rules[0].Conditions[0].Attribute
	if x == nil || x.Attribute != "#uname" || x.Operation != "ne" || rule.Score != "-"+Infinity {
		return ""
	}
	return x.Value
}

// DRBDReport is what a node has found wrong with DRBD's own settings for a mirror.
type DRBDReport struct {
	NoPolicy     bool   `json:"no_policy,omitempty"`     // its option fencing is dont-care
	KeepsWriting bool   `json:"keeps_writing,omitempty"` // it is resource-only, so no write waits for the handler
	HandlerFault string `json:"handler_fault,omitempty"` // why its fence-peer handler would fail
}

// DRBDOn returns what m has reported of a primitive.
func DRBDOn(m *Member, id string) DRBDReport { return drbdReport.Get(m, id) }

// SetDRBDReports returns the commands after which m has these reports and no others.
func SetDRBDReports(s *State, m *Member, reports map[string]DRBDReport) []Command {
	reports = maps.Clone(reports)
	maps.DeleteFunc(reports, func(id string, r DRBDReport) bool { return r == DRBDReport{} || s.Config.FindResource(id) == nil })
	return drbdReport.replace(m, reports)
}
