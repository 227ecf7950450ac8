package report

import (
	"cmp"
	"slices"
)

// Unverified is an entry in the list of what no real request has verified, or a failover leaves behind.
type Unverified struct {
	Text   string   `json:"text"`
	Nodes  []string `json:"nodes,omitempty"` // to which it applies; none: all
	Remedy string   `json:"remedy"`          // the command that closes the gap, or advice if there is none
	Rank   Rank     `json:"rank,omitempty"`
}

// Rank orders a service's list. The lowest is the likeliest cause of a failed failover.
type Rank int

const (
	RankFailing       Rank = iota + 1 // a check fails already
	RankData                          // a failover may leave data behind, or damage it
	RankUntried                       // the service has never run there
	RankRequest                       // no check sends the service, or a site, a real request
	RankPorts                         // no peer has reached a port
	RankFrontPage                     // a page passes, but may not need the application
	RankConfiguration                 // it may differ on a spare
	RankRare
	RankLimit // no command closes it, so only the whole list has it
)

// mostShown is the length of a service's short list. Readers skip a longer one.
const mostShown = 3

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
	s.NotVerified = byRank(s.NotVerified)
}

func byRank(entries []Unverified) []Unverified {
	compare := func(a, b Unverified) int { return cmp.Compare(a.Rank, b.Rank) }
	return slices.SortedStableFunc(slices.Values(entries), compare)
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

// Likeliest joins the short lists of some services, and counts the entries that they omit.
func Likeliest(services []Service) (shown []Unverified, omitted int) {
	short := make([]Service, len(services))
	for i, s := range services {
		closable := slices.DeleteFunc(byRank(s.NotVerified), func(u Unverified) bool { return u.Rank == RankLimit })
		short[i].NotVerified = closable[:min(len(closable), mostShown)]
	}
	shown = NotVerified(short)
	return shown, len(NotVerified(services)) - len(shown)
}
