package judge

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// Series holds requests in the order in which they were sent.
type Series []Request

// Served reports whether the cluster answered a request correctly.
func Served(x Request) bool { return x.Error == "" }

// Unserved is the opposite of Served.
func Unserved(x Request) bool { return x.Error != "" }

// ReferenceServed reports whether the reference host answered a request correctly.
func ReferenceServed(x Request) bool { return x.ReferenceError == "" }

// stall is how long a request must wait to count as an interruption, although it succeeds.
const stall = time.Second

func servedPromptly(x Request) bool { return Served(x) && x.Done-x.At < stall }

// index returns the position of the first request that was not sent before a moment.
func (s Series) index(at time.Duration) int {
	return sort.Search(len(s), func(i int) bool { return s[i].At >= at })
}

// Between returns the requests that were sent in a period.
func (s Series) Between(from, to time.Duration) Series {
	if from > to {
		return nil
	}
	return s[s.index(from):s.index(to+1)]
}

// around is Between with one more request at each end, because only those show that something has
// lasted for the whole period. It is empty if the series does not reach that far.
func (s Series) around(from, to time.Duration) Series {
	first, last := s.index(from+1)-1, s.index(to)
	if first < 0 || last == len(s) {
		return nil
	}
	return s[first : last+1]
}

// all is false without requests, because missing evidence proves nothing.
func (s Series) all(holds func(Request) bool) bool {
	return len(s) > 0 && !slices.ContainsFunc(s, func(x Request) bool { return !holds(x) })
}

// gap is the time between two answers, if a request failed or stalled in it. The service was down for
// at most that long.
type gap struct {
	Period
	// least is the time from its first failed request to its last.
	least time.Duration
}

// gaps returns the interruptions of a series that ends at a given time.
func (s Series) gaps(end time.Duration) []gap {
	if len(s) == 0 {
		return nil
	}
	answers := []time.Duration{s[0].At, end}
	for _, x := range s {
		if Served(x) && x.Done < end {
			answers = append(answers, x.Done)
		}
	}
	slices.Sort(answers)

	var gaps []gap
	for i := 1; i < len(answers); i++ {
		g := gap{Period: Period{answers[i-1], answers[i]}}
		failed := slices.DeleteFunc(slices.Clone(s.Between(g.From, g.To)), Served)
		if len(failed) > 0 {
			g.least = failed[len(failed)-1].At - failed[0].At
		}
		if len(failed) > 0 || g.length() >= stall {
			gaps = append(gaps, g)
		}
	}
	return gaps
}

// Services returns the names of the services that have a client.
func (r *Record) Services() []string {
	var names []string
	for _, c := range r.Clients {
		names = append(names, c.Service)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (r *Record) clientsOf(service string) []Client {
	return slices.DeleteFunc(slices.Clone(r.Clients), func(c Client) bool { return c.Service != service })
}

// requestsTo merges all requests to a service. Their gaps are those in which nothing was served.
func (r *Record) requestsTo(service string) Series {
	var merged Series
	for _, c := range r.clientsOf(service) {
		merged = append(merged, c.Requests...)
	}
	slices.SortStableFunc(merged, func(a, b Request) int { return cmp.Compare(a.At, b.At) })
	return merged
}

// Always reports whether a condition holds for all requests of a period, and each client has sent one.
func (r *Record) Always(from, to time.Duration, holds func(Request) bool) bool {
	for _, c := range r.Clients {
		if !c.Requests.Between(from, to).all(holds) {
			return false
		}
	}
	return len(r.Clients) > 0
}
