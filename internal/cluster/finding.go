package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// Finding is what a node's checks say of a resource. The zero value is that all pass.
type Finding struct {
	State  CheckState
	Reason string // it has no secrets, since every role may read it
}

// CheckState is the kind of a Finding.
type CheckState string

const (
	CheckWarns    CheckState = "warning"  // it serves, but its storage is slow or full
	CheckStarting CheckState = "starting" // it has not passed since its start, and still has time
	CheckFailed   CheckState = "failed"
)

// Worse tells whether f is worse than other.
func (f Finding) Worse(other Finding) bool {
	order := []CheckState{CheckWarns, CheckStarting, CheckFailed}
	return slices.Index(order, f.State) > slices.Index(order, other.State)
}

// Withdrawn tells whether the instance should get no traffic.
func (f Finding) Withdrawn() bool { return f.State == CheckStarting || f.State == CheckFailed }

// Describe words a failed check of a resource on a node.
func (f Finding) Describe(id, node string) string {
	return fmt.Sprintf("%s on %s is unhealthy: %s", id, node, f.Reason)
}

var findingCodec = reportCodec[Finding]{
	encode: func(f Finding) string { return string(f.State) + " " + f.Reason },
	decode: parseFinding,
}

func parseFinding(value string) Finding {
	state, reason, _ := strings.Cut(value, " ")
	return Finding{CheckState(state), reason}
}

// NoSpaceLeft ends the reason of a path check that has found its file system full. Nodes of other
// releases store and read this text, so it cannot change.
const NoSpaceLeft = "no space left on device"

// FoundNoSpace reports whether a finding is about a full file system. The released encoding of a
// finding has no field for the cause, so this function decodes the reason. No other code may do that.
func FoundNoSpace(f Finding) bool { return strings.HasSuffix(f.Reason, NoSpaceLeft) }

// Finding returns what a member has reported of a resource. It outlasts the restart of an
// unhealthy instance, so the instance may be stopped.
func (s *State) Finding(m *Member, id string) Finding {
	if s.FormatInUse() < FormatChecks || len(m.Attributes) == 0 {
		return Finding{}
	}
	return findingReport.Get(m, id)
}

// SetFindings returns the commands after which m has reported these findings and no others.
func (m *Member) SetFindings(findings map[string]Finding) []Command {
	return findingReport.replace(m, findings)
}

// findingEvent records that a resource has become unhealthy, or healthy again, before c is applied.
func (a *applier) findingEvent(m *Member, c *AttributeChange) {
	id, is := c.OfFinding()
	if !is || a.s.FormatInUse() < FormatChecks {
		return
	}
	was, now := a.s.Finding(m, id), parseFinding(c.Value)
	e := Event{Kind: "resource", Node: m.Name, Resource: id}
	switch {
	case now.State == was.State || now.State == CheckStarting:
		return
	case now.State == CheckFailed && ServesInPart(a.s, m, id): // checkEvents has named the site
		return
	case now.State == CheckFailed:
		e.Severity, e.Text = "warning", now.Describe(id, m.Name)
	case now.State == CheckWarns:
		e.Severity, e.Text = "warning", fmt.Sprintf("%s on %s: %s", id, m.Name, now.Reason)
	case was.State == CheckStarting:
		return
	default:
		e.Text = fmt.Sprintf("the checks of %s on %s no longer report a problem", id, m.Name)
	}
	a.event(e)
}

// StartedUnhealthy reports whether h, which may be nil, has a start that never passed its checks.
func (h *ResourceHistory) StartedUnhealthy() bool {
	return h != nil && slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Operation == "start" && e.RC == CodeUnhealthy })
}

// OfFinding returns the resource whose finding c reports, if it reports one.
func (c *AttributeChange) OfFinding() (id string, is bool) {
	return findingReport.Key(c.Name)
}
