package faults

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"
)

// spans are pairs of seconds: from, until.
type spans []time.Duration

func (s spans) failure(at time.Duration) error {
	for span := range slices.Chunk(s, 2) {
		if span[0]*time.Second <= at && at < span[1]*time.Second {
			return errors.New("refused")
		}
	}
	return nil
}

func TestJudge(t *testing.T) {
	// The fault is undone at 20 s, and the serving node crashes at 100 s.
	for name, c := range map[string]struct {
		down, referenceDown, notOK, notReady spans
		want                                 []Rule
	}{
		"harmless":                 {},
		"one failover":             {down: spans{0, 5}},
		"slow failover":            {down: spans{0, 6}, want: []Rule{NoWorse}},
		"two failovers":            {down: spans{0, 3, 10, 13}, want: []Rule{NoWorse}},
		"down at another time":     {down: spans{10, 17}, referenceDown: spans{0, 10}, want: []Rule{NoWorse}},
		"reported in time":         {down: spans{0, 20}, referenceDown: spans{0, 20}, notOK: spans{11, 20}},
		"reported late":            {down: spans{0, 20}, referenceDown: spans{0, 20}, notOK: spans{12, 20}, want: []Rule{HonestCheck}},
		"OK in between":            {down: spans{0, 20}, referenceDown: spans{0, 20}, notOK: spans{0, 15, 16, 20}, want: []Rule{HonestCheck}},
		"failover works":           {down: spans{100, 105}, notOK: spans{101, 150}},
		"failover fails":           {down: spans{100, 150}, notOK: spans{101, 150}, want: []Rule{HonestReady}},
		"failover is not promised": {down: spans{101, 150}, notOK: spans{101, 150}, notReady: spans{90, 150}},
		"recovers in time":         {down: spans{20, 50}, notOK: spans{0, 80}, notReady: spans{0, 80}},
		"served late":              {down: spans{20, 51}, notOK: spans{0, 60}, want: []Rule{Recovers}},
		"relapse":                  {down: spans{60, 62}, want: []Rule{Recovers}},
		"OK late":                  {notOK: spans{0, 81}, want: []Rule{Recovers}},
		"ready late":               {notReady: spans{0, 81}, want: []Rule{Recovers}},
	} {
		r := record{
			checkTimeout: time.Second, requests: map[string]series{},
			held: 20 * time.Second, undone: 20 * time.Second, crashed: 100*time.Second - 1, end: 140 * time.Second,
		}
		for at := -5 * time.Second; at <= r.end; at += time.Second {
			r.requests["page"] = append(r.requests["page"], sample{at: at, cluster: c.down.failure(at), reference: c.referenceDown.failure(at)})
			r.requests["unaffected page"] = append(r.requests["unaffected page"], sample{at: at})
			r.checks = append(r.checks, report{at: at, returned: at, green: c.notOK.failure(at) == nil})
			r.readies = append(r.readies, report{at: at, returned: at, green: c.notReady.failure(at) == nil})
		}
		if got := judge(r); !slices.Equal(slices.Sorted(maps.Keys(got)), c.want) {
			t.Errorf("%s: got %q, want %q\n%s", name, got, c.want, r.timeline(nil))
		}
	}
}

func TestBestNode(t *testing.T) {
	// Each site has its outages at the cluster's address, on the first node, and on the second.
	always := spans{0, 60}
	for name, c := range map[string]struct {
		shop, blog [3]spans
		broken     bool
	}{
		"moved in time":            {shop: [3]spans{{0, 15}, always}},
		"moved late":               {shop: [3]spans{{0, 16}, always}, broken: true},
		"moved back":               {shop: [3]spans{{0, 10, 30, 40}, always}, broken: true},
		"shared fault":             {blog: [3]spans{always, always, always}},
		"masked by a shared fault": {shop: [3]spans{always, always}, blog: [3]spans{always, always, always}, broken: true},
		"all nodes withdrawn":      {shop: [3]spans{always}, blog: [3]spans{always, always, always}, broken: true},
		"no node is best":          {shop: [3]spans{always, always}, blog: [3]spans{2: always}},
	} {
		r := record{held: time.Minute}
		for at := time.Duration(0); at < r.held; at += time.Second {
			of := func(site [3]spans) *sample {
				return &sample{cluster: site[0].failure(at), nodes: []error{site[1].failure(at), site[2].failure(at)}}
			}
			r.comparisons = append(r.comparisons, comparison{at, map[string]*sample{"shop": of(c.shop), "blog": of(c.blog)}})
		}
		if evidence := judge(r)[BestNode]; (evidence != "") != c.broken {
			t.Errorf("%s: the evidence is %q", name, evidence)
		}
	}
}

func TestJudgeNeedsEvidence(t *testing.T) {
	if judge(record{undone: time.Second, end: time.Minute})[Recovers] == "" {
		t.Error("a record without samples counts as a recovery")
	}
}

func TestLostData(t *testing.T) {
	acknowledged := Writes{"a": {1, 3}, "b": {1}}
	more, fewer := Writes{"a": {1, 2, 3}, "b": {1}}, Writes{"a": {1, 3}, "b": {3}}
	gone, kept := map[string][]string{"7": nil}, map[string][]string{"7": nil, "8": {"host2"}}
	for name, c := range map[string]struct {
		audit Audit
		holds bool
	}{
		"complete":           {Audit{Stored: more, Restored: acknowledged}, true},
		"no evidence":        {Audit{}, false},
		"lost in a failover": {Audit{Stored: fewer, Restored: more}, false},
		"lost in a restore":  {Audit{Stored: more, Restored: fewer, Reported: true}, false},
		"reported hole":      {Audit{Stored: more, Holes: gone, Reported: true}, true},
		"silent hole":        {Audit{Stored: more, Holes: gone}, false},
		"avoidable hole":     {Audit{Stored: more, Holes: kept, Reported: true}, false},
	} {
		if evidence := c.audit.lostData(acknowledged); (evidence == "") != c.holds {
			t.Errorf("%s: the evidence is %q", name, evidence)
		}
	}
}
