package report

import "slices"

// Unverified is an entry in the list of what no real request has verified, or a failover leaves behind.
type Unverified struct {
	Text   string   `json:"text"`
	Nodes  []string `json:"nodes,omitempty"` // to which it applies; none: all
	Remedy string   `json:"remedy"`          // the command that closes the gap, or advice if there is none
}

func (u Unverified) appliesTo(node string) bool {
	return u.Nodes == nil || slices.Contains(u.Nodes, node)
}

func (u Unverified) equal(other Unverified) bool {
	return u.Text == other.Text && slices.Equal(u.Nodes, other.Nodes)
}

// AddUnverified extends the list of a service. A spare to which an entry applies is no longer fit.
// It changes no slice that s shares with a cached report.
func AddUnverified(s *Service, entries ...Unverified) {
	s.Spares = slices.Clone(s.Spares)
	for _, u := range entries {
		if slices.ContainsFunc(s.NotVerified, u.equal) {
			continue
		}
		s.NotVerified = append(slices.Clip(s.NotVerified), u)
		for i := range s.Spares {
			if u.appliesTo(s.Spares[i].Node) {
				s.Spares[i].doubt(u)
			}
		}
	}
}

func (x *NodeFitness) doubt(u Unverified) {
	x.Unverified = append(slices.Clip(x.Unverified), u.Text)
	if x.Verdict == "fit" {
		x.Verdict = "unverified"
	}
}

// RefutePorts removes "ports" from NodeFitness.Verified of some spares. Like AddUnverified, it changes no shared slice.
func RefutePorts(s *Service, nodes []string) {
	s.Spares = slices.Clone(s.Spares)
	for i := range s.Spares {
		if x := &s.Spares[i]; slices.Contains(nodes, x.Node) {
			x.Verified = slices.DeleteFunc(slices.Clone(x.Verified), func(word string) bool { return word == "ports" })
		}
	}
}

// NotVerified joins the lists of some services. A virtual IP repeats that of the service behind it.
func NotVerified(services []Service) (all []Unverified) {
	for _, s := range services {
		for _, u := range s.NotVerified {
			if !slices.ContainsFunc(all, u.equal) {
				all = append(all, u)
			}
		}
	}
	return all
}
