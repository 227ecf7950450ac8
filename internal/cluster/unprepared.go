package cluster

import (
	"slices"
	"strings"
)

// unpreparedPrefix begins the transient attribute by which a node says that it could not start the
// resource whose id follows.
const unpreparedPrefix = "#unprepared-"

// Unprepared returns the resources that m has said it could not start.
func (m *Member) Unprepared() (resources []string) {
	for _, a := range m.Attributes {
		if id, ok := strings.CutPrefix(a.Name, unpreparedPrefix); ok {
			resources = append(resources, id)
		}
	}
	return resources
}

// SetUnprepared returns the commands after which Unprepared returns these resources.
func (m *Member) SetUnprepared(resources []string) (commands []Command) {
	was := m.Unprepared()
	for _, id := range resources {
		if !slices.Contains(was, id) {
			commands = append(commands, Command{Attribute: &AttributeChange{Node: m.Name, Name: unpreparedPrefix + id, Value: "true"}})
		}
	}
	for _, id := range was {
		if !slices.Contains(resources, id) {
			commands = append(commands, Command{Attribute: &AttributeChange{Node: m.Name, Name: unpreparedPrefix + id, Delete: true}})
		}
	}
	return commands
}
