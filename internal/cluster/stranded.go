package cluster

import "slices"

// StrandedBy returns the services that should run, last ran on a node that is in standby, and are down.
func (s *State) StrandedBy(node string) (services []string) {
	if !s.Standby(node) {
		return nil
	}
	for _, v := range s.Agreed().Services() {
		if behind, _ := s.Behind(v.ID); v.Stopped || behind != nil && behind.Stopped {
			continue
		}
		// Reconfigured is the cause if it depends on a service that was stopped on purpose.
		if on, why := s.Chronicle.Service(v).outageOrigin(); slices.Contains(on, node) && why != Reconfigured {
			services = append(services, v.ID)
		}
	}
	return services
}

// outageOrigin returns where a service ran before its current outage, and why that began. Both are
// empty if there is none.
func (r *Record) outageOrigin() (on []string, why string) {
	if !r.Now().Away() {
		return nil, ""
	}
	for i, span := range slices.Backward(r.Spans) {
		if !span.Away() {
			return span.On, r.Spans[i+1].Why
		}
	}
	return nil, ""
}
