package cluster

import (
	"cmp"
	"fmt"
)

// unpreparedPrefix begins the transient attribute by which a node says that it could not start the
// resource whose id follows.
const unpreparedPrefix = "#unprepared-"

// Unprepared returns the resources that m has said it could not start.
func (m *Member) Unprepared() (resources []string) {
	for _, a := range m.prefixed(unpreparedPrefix) {
		resources = append(resources, a.Name)
	}
	return resources
}

// IsUnprepared reports whether Unprepared has a resource.
func (m *Member) IsUnprepared(id string) bool { return m.Attribute(unpreparedPrefix+id) != "" }

// CannotStart begins the text of a node's problem with a resource; the reason follows.
func CannotStart(node, id string) string { return fmt.Sprintf("%s could not start %s: ", node, id) }

// WhyUnprepared returns the reason that a node has reported for an unprepared resource.
func (s *State) WhyUnprepared(node, id string) string {
	return cmp.Or(s.Facts.Node(node).Problem(BanUnprepared).Reasons[id], "'ha plan' shows why")
}

// SetUnprepared returns the commands after which Unprepared returns these resources.
func (m *Member) SetUnprepared(resources []string) []Command {
	values := map[string]string{}
	for _, id := range resources {
		values[id] = "true"
	}
	return m.setPrefixed(unpreparedPrefix, values)
}
