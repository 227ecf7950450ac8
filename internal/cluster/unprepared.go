package cluster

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

// SetUnprepared returns the commands after which Unprepared returns these resources.
func (m *Member) SetUnprepared(resources []string) []Command {
	values := map[string]string{}
	for _, id := range resources {
		values[id] = "true"
	}
	return m.setPrefixed(unpreparedPrefix, values)
}
