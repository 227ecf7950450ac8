package cluster

import (
	"slices"
	"strings"
)

// A node reports the faults of its copies in transient attributes, which only placement reads.
const (
	copyFaultPrefix = "#copy-"
	copyLagPrefix   = "#lag-"
)

// CopyFaultSeparator joins the faults of one copy.
const CopyFaultSeparator = "; "

// CopyFault returns why the node's copy of a replicated resource could not serve, or "".
func (m *Member) CopyFault(id string) string { return m.Attribute(copyFaultPrefix + id) }

// OwnCopyFault is CopyFault without the faults that all running copies share. Those are no reason to
// prefer one.
func (s *State) OwnCopyFault(m *Member, id string) string {
	if m == nil || m.CopyFault(id) == "" {
		return ""
	}
	faults := func(m *Member) []string { return strings.Split(m.CopyFault(id), CopyFaultSeparator) }
	shared := func(fault string) bool {
		return !slices.ContainsFunc(s.Members, func(other Member) bool {
			return s.Presence(&other, id) != Absent && !slices.Contains(faults(&other), fault)
		})
	}
	return strings.Join(slices.DeleteFunc(faults(m), shared), CopyFaultSeparator)
}

// CopyLag returns how the node's copy exceeds its lag limit, or "".
func (m *Member) CopyLag(id string) string { return m.Attribute(copyLagPrefix + id) }

// SetCopyFaults returns the commands after which m has reported these texts, by resource, and no others.
func (m *Member) SetCopyFaults(faults, lags map[string]string) []Command {
	return append(m.setPrefixed(copyFaultPrefix, faults), m.setPrefixed(copyLagPrefix, lags)...)
}
