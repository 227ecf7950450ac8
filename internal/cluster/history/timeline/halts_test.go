package timeline

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestHaltsAreOutages(t *testing.T) {
	record := func(states map[int]string) *cluster.Record {
		r := &cluster.Record{Since: second(0)}
		for n := range 100 {
			if states[n] != "" {
				r.Spans = append(r.Spans, Span{From: second(n), State: states[n]})
			}
		}
		return r
	}
	const up, planned, unplanned = cluster.SpanServing, cluster.SpanPlanned, cluster.SpanUnplanned
	// A replica stops within the first halt, and the second one ends within a switchover.
	service := record(map[int]string{0: up, 12: up, 35: planned, 40: up})
	halts := record(map[int]string{10: unplanned, 20: up, 30: unplanned, 37: up, 90: unplanned})
	a := availability(withHalts(service, halts), nil, second(0), second(100))
	if want := (cluster.Downtime{Count: 3, Total: 25 * time.Second, Longest: 10 * time.Second}); a.Unplanned != want || a.Planned.Count != 1 || a.Ratio != 0.7 {
		t.Errorf("%+v", a)
	}
}

func TestAPlannedHaltBecomesUnplanned(t *testing.T) {
	span := func(from int64, state string) Span { return Span{From: time.Unix(from, 0), State: state} }
	service := &cluster.Record{Spans: []Span{span(1, cluster.SpanServing)}}
	halts := &cluster.Record{Spans: []Span{span(2, cluster.SpanPlanned), span(3, cluster.SpanUnplanned), span(4, cluster.SpanServing)}}
	got, want := withHalts(service, halts).Spans, slices.Concat(service.Spans, halts.Spans)
	if !slices.EqualFunc(got, want, func(a, b Span) bool { return a.State == b.State && a.From.Equal(b.From) }) {
		t.Errorf("the spans are %v, want %v", got, want)
	}
}

func TestTheAddressOfADatabaseSharesItsHalts(t *testing.T) {
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(`postgres "db" {
		address      = "10.0.0.9/24"
		read_address = "10.0.0.10/24"
	}`)})
	if err != nil {
		t.Fatal(err)
	}
	serving := func(name string, since int) *cluster.Record {
		return &cluster.Record{Name: name, Since: second(since), Spans: []Span{{From: second(since), State: cluster.SpanServing}}}
	}
	halts := &cluster.Record{Name: "db"}
	for _, from := range []int{10, 50} {
		halts.Spans = append(halts.Spans, Span{From: second(from), State: cluster.SpanUnplanned}, Span{From: second(from + 5), State: cluster.SpanServing})
	}
	s := (&cluster.State{Format: cluster.Format}).WithConfig(*cfg)
	s.Chronicle.Halts = []*cluster.Record{halts}
	s.Chronicle.Services = []*cluster.Record{serving("db", 0), serving("db-address", 20), serving("db-read-address", 0)}
	var got []string
	for _, o := range Read(s, second(0), second(100), second(100), time.Time{}).Outages {
		got = append(got, o.Service)
	}
	if want := []string{"db", "db", "db-address"}; !slices.Equal(got, want) { // the first halt is older than the address
		t.Errorf("the outages are those of %v, want %v", got, want)
	}
}

func TestAServerThatIsStartedByHandInterruptsAnOutage(t *testing.T) {
	cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(`postgres "db" { address = "10.0.0.9/24" }`)})
	if err != nil {
		t.Fatal(err)
	}
	failover := func(name string, from int) *cluster.Record {
		return &cluster.Record{Name: name, Since: second(0), Spans: []Span{
			{From: second(0), State: cluster.SpanServing, On: []string{"a"}},
			{From: second(from), State: cluster.SpanUnplanned},
			{From: second(31), State: cluster.SpanServing, On: []string{"b"}},
		}}
	}
	halt := []Span{{From: second(10), State: cluster.SpanUnplanned}, {From: second(30), State: cluster.SpanServing}}
	byHand := cluster.Statement{Node: "a", Resource: "db", Serves: true, ByHand: true, From: second(12), To: second(30)}
	s := (&cluster.State{Format: cluster.Format}).WithConfig(*cfg)
	s.Chronicle.Services = []*cluster.Record{failover("db", 13), failover("db-address", 30)}
	s.Chronicle.Halts = []*cluster.Record{{Name: "db", Spans: halt}}
	s.Chronicle.Statements = map[string][]cluster.Statement{"db": {byHand}}

	var got []time.Duration
	for _, o := range EndedOutages(s, cluster.NamedServices(s)[0]) {
		got = append(got, o.Took)
	}
	if want := []time.Duration{2 * time.Second, time.Second}; !slices.Equal(got, want) {
		t.Errorf("the outages have lasted %v, want %v", got, want)
	}
}

func TestAHaltAndAMoveAreOneOutage(t *testing.T) {
	span := func(from int, state, why string, on ...string) Span {
		return Span{From: second(from), State: state, Why: why, On: on}
	}
	const up, down = cluster.SpanServing, cluster.SpanUnplanned
	s := (&cluster.State{Format: cluster.Format}).WithConfig(cluster.Config{Resources: []cluster.Resource{{ID: "front", Kind: cluster.Primitive, Agent: cluster.VirtualIPAgent}}})
	s.Chronicle.Services = []*cluster.Record{{Name: "front", Since: second(0), Spans: []Span{span(0, up, "", "a"), span(12, down, "nginx failed"), span(14, up, "", "b")}}}
	s.Chronicle.Halts = []*cluster.Record{{Name: "front", Spans: []Span{span(10, down, "not ready"), span(13, up, "")}}}
	got := Read(s, second(0), second(100), second(100), time.Time{}).Outages
	if len(got) != 1 || got[0].Took != 4*time.Second || got[0].Why != "nginx failed" || !slices.Equal(slices.Concat(got[0].From, got[0].To), []string{"a", "b"}) {
		t.Errorf("%+v", got)
	}
	s.Chronicle.Halts[0].Spans = []Span{span(14, down, "not ready"), span(20, up, "")}
	if got = Read(s, second(0), second(100), second(100), time.Time{}).Outages; len(got) != 1 || got[0].Took != 8*time.Second {
		t.Errorf("with the halt after the move: %+v", got)
	}
	s.Chronicle.Halts[0].Spans = []Span{span(10, down, "not ready"), span(12, up, "")}
	s.Chronicle.Services[0].Spans[1].Cause = "a/1"
	if got = Read(s, second(0), second(100), second(100), time.Time{}).Outages; len(got) != 1 || got[0].Took != 4*time.Second {
		t.Errorf("with a node lost during the halt: %+v", got)
	}
}

// Without quorum, commits may wait or a gate may close, and the log learns only of the end of that.
func TestADatabaseWithoutQuorum(t *testing.T) {
	for after, want := range map[string]struct{ unobserved, outage time.Duration }{
		"fencing": {20 * time.Second, 21 * time.Second},
		"sealing": {20 * time.Second, 21 * time.Second},
	} {
		cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(`postgres "db" {
			address       = "10.0.0.9/24"
			promote_after = "` + after + `"
		}`)})
		if err != nil {
			t.Fatal(err)
		}
		s := (&cluster.State{Format: cluster.Format}).WithConfig(*cfg)
		for _, name := range []string{"db", "db-address"} {
			s.Chronicle.Services = append(s.Chronicle.Services, &cluster.Record{Name: name, Since: second(0), Spans: []Span{{From: second(0), State: cluster.SpanServing}}})
		}
		s.Chronicle.Gaps = []cluster.Gap{{From: second(10), To: second(30)}}
		s.Chronicle.Halts = []*cluster.Record{{Name: "db", Spans: []Span{{From: second(30), State: cluster.SpanUnplanned}, {From: second(31), State: cluster.SpanServing}}}}
		if got := NamedAvailabilities(s, second(0), second(100), time.Time{})[0].Unobserved; got != want.unobserved {
			t.Errorf("%s: %v are unobserved, want %v", after, got, want.unobserved)
		}
		if got := EndedOutages(s, cluster.NamedServices(s)[0])[0]; got.Took != want.outage || got.Uncertain != got.Took {
			t.Errorf("%s: the last outage is %+v, want %v", after, got, want.outage)
		}
	}
}

func TestAnOutageThatEndsWithoutQuorum(t *testing.T) {
	o := EndedOutage{Outage: Outage{Began: second(5), Took: 5 * time.Second, Why: "a was lost"}}
	o.includeGaps([]cluster.Gap{{From: second(1), To: second(2)}, {From: second(10), To: second(40)}})
	if o.Uncertain != o.Took || o.Took != 35*time.Second || o.Why != "a was lost" {
		t.Errorf("%+v", o)
	}
}
