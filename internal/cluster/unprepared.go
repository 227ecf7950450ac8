package cluster

import (
	"cmp"
	"fmt"
)

// Unprepared returns the resources that m has said it could not start.
func (m *Member) Unprepared() (resources []string) {
	return unpreparedReport.keys(m)
}

// IsUnprepared reports whether Unprepared has a resource.
func (m *Member) IsUnprepared(id string) bool { return unpreparedReport.Has(m, id) }

// CannotStart begins the text of a node's problem with a resource; the reason follows.
func CannotStart(node, id string) string { return fmt.Sprintf("%s could not start %s: ", node, id) }

// WhyUnprepared returns the reason that a node has reported for an unprepared resource.
func (s *State) WhyUnprepared(node, id string) string {
	return cmp.Or(s.Facts.Node(node).Problem(BanUnprepared).Reasons[id], "'ha plan' shows why")
}

// SetUnprepared returns the commands after which Unprepared returns these resources.
func (m *Member) SetUnprepared(resources []string) []Command {
	return unpreparedReport.replace(m, flagsFor(resources))
}
