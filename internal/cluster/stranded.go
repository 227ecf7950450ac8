package cluster

import "slices"

// wentIntoStandby is the cause of an outage by a standby. Released versions store this text.
func wentIntoStandby(node string) string { return node + " went into standby" }

// StrandedBy returns the services that should run, and have been down since the standby of a node
// stopped them.
func (s *State) StrandedBy(node string) (services []string) {
	if !s.Standby(node) {
		return nil
	}
	for _, v := range s.Agreed().Services() {
		if !v.Stopped && s.Chronicle.Service(v).outageCause() == wentIntoStandby(node) {
			services = append(services, v.ID)
		}
	}
	return services
}

// outageCause returns why the current outage began, "" if there is none.
func (r *Record) outageCause() (why string) {
	if r == nil {
		return ""
	}
	for _, span := range slices.Backward(r.Spans) {
		if !span.Away() {
			break
		}
		why = span.Why
	}
	return why
}
