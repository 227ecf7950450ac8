package tiebreaker

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// node is a keeper with its view. Its requests go to a store that the test's nodes share.
type node struct {
	*Keeper
	View
	data    *[]byte
	latency time.Duration
}

// pair returns two voters whose active record lists both.
func pair() (a, b *node) {
	data := (&Record{Format: recordFormat, Cluster: "c", ID: "r", Count: 5, Listed: []uint64{1, 2}}).Encode()
	voter := func(id uint64) *node {
		return &node{Keeper: NewKeeper(1, Memory{}), data: &data, View: View{
			Now: time.Hour, Store: &Store{Disks: []string{"/dev/a"}}, Cluster: "c", Active: "r",
			Self: id, Voters: []uint64{1, 2}, Steady: true, Share: true, NewID: func() string { return "new" },
		}}
	}
	return voter(1), voter(2)
}

// carryOut answers a request, and returns the next one.
func (n *node) carryOut(q *Request) *Request {
	a := Answer{ID: q.ID}
	switch {
	case q.Action == Read:
		a.Data, a.Version = *n.data, string(*n.data)
	case q.Action == Swap && q.Version != string(*n.data):
		a.Conflict = true
	case q.Action == Swap:
		*n.data = q.Data
	}
	n.Now += n.latency
	n.Answered(a)
	return n.Step(&n.View)
}

// round lets the next read become due, and returns the requests that follow from it.
func (n *node) round() (actions []Action) {
	n.Now += refreshInterval
	for q := n.Step(&n.View); q != nil && len(actions) < 4; q = n.carryOut(q) {
		actions = append(actions, q.Action)
		if q.Action == Swap {
			n.carryOut(q)
			break
		}
	}
	return actions
}

func (n *node) listed(t *testing.T) []uint64 {
	t.Helper()
	r, err := Decode(*n.data)
	if err != nil {
		t.Fatal(err)
	}
	return r.Listed
}

func TestOnlyOneOfTwoRacingNodesHolds(t *testing.T) {
	a, b := pair()
	a.Take, b.Take = true, true
	first, second := a.carryOut(a.Step(&a.View)), b.carryOut(b.Step(&b.View))
	a.carryOut(first)
	if next := b.carryOut(b.carryOut(second)); next != nil {
		t.Errorf("the loser goes on with %+v", next)
	}
	if !a.Holds("r") || b.Holds("r") || !b.Reach().Excluded || a.Reach().Excluded {
		t.Errorf("the winner has %+v, the loser %+v", a.Keeper, b.Keeper)
	}
}

func TestAHoldEndsBeforeTheShareIsSent(t *testing.T) {
	a, _ := pair()
	a.Take = true
	a.round()
	a.Take, a.Now = false, a.Now+time.Second
	share := a.carryOut(a.Step(&a.View))
	if a.Holds("r") {
		t.Error("it holds the record while the share is under way")
	}
	if a.carryOut(share); !slices.Equal(a.listed(t), []uint64{1, 2}) {
		t.Errorf("the record lists %v", a.listed(t))
	}
}

func TestALateAnswerIsIgnored(t *testing.T) {
	a, _ := pair()
	a.Take = true
	swap := a.carryOut(a.Step(&a.View))
	a.Now += time.Minute
	a.Step(&a.View)
	if a.carryOut(swap); a.Holds("r") || !a.Reach().Failing {
		t.Errorf("%+v", a.Keeper)
	}
}

func TestRecordsThatAreNoVote(t *testing.T) {
	for name, c := range map[string]struct {
		spoil    func(a *node, r *Record)
		replaced bool
	}{
		"another ID":      {func(_ *node, r *Record) { r.ID = "other" }, true},
		"restored":        {func(a *node, r *Record) { a.memory = Memory{"r", r.Count + 1} }, true},
		"no voter listed": {func(_ *node, r *Record) { r.Listed = []uint64{9} }, true},
		"damaged":         {func(_ *node, r *Record) { r.Cluster = "" }, true},
		"a newer log":     {func(_ *node, r *Record) { r.Index = 9 }, true},
		"a newer term":    {func(_ *node, r *Record) { r.Term = 9 }, true},
		"the peer's fork": {func(_ *node, r *Record) { r.Index, r.Listed = 9, []uint64{2} }, false},
		"another cluster": {func(_ *node, r *Record) { r.Cluster = "other" }, false},
		"a newer format":  {func(_ *node, r *Record) { r.Format++ }, false},
	} {
		t.Run(name, func(t *testing.T) {
			a, _ := pair()
			r, _ := Decode(*a.data)
			c.spoil(a, r)
			*a.data, a.Take = r.Encode(), true
			if got := a.round(); a.Holds("r") || slices.Contains(got, Swap) {
				t.Errorf("it is taken: %v", got)
			}
			a.Take, a.Create = false, true
			got := a.round()
			if id, _ := a.Created(); (id == "new") != c.replaced || c.replaced && !slices.Equal(got, []Action{Read, Check, Read, Swap}) {
				t.Errorf("a leader asks for %v, and creates %q", got, id)
			}
		})
	}
}

func TestAReadAndAWriteShareTheTimeout(t *testing.T) {
	a, _ := pair()
	a.latency = DefaultTimeout/2 - time.Millisecond
	if a.round(); !a.Reach().Good {
		t.Errorf("within the timeout: %+v", a.Reach())
	}
	a.latency += 2 * time.Millisecond
	if a.round(); !a.Reach().Failing || !strings.Contains(a.failure, "too slow") {
		t.Errorf("beyond it: %+v, %q", a.Reach(), a.failure)
	}
}

func TestNewCredentialsAreTriedAtOnce(t *testing.T) {
	a, _ := pair()
	a.Store = &Store{Witness: &Witness{Address: "10.0.5.9", Token: "old"}}
	a.round()
	if a.Store = a.Store.WithSecret("old"); a.Step(&a.View) != nil || !a.Reach().Good {
		t.Errorf("an equal configuration disturbs: %+v", a.Keeper)
	}
	a.Store, *a.data = a.Store.WithSecret("new"), nil
	read := a.Step(&a.View)
	if r := a.Report(nil); read == nil || r.Self.Good || r.Listed != nil {
		t.Fatalf("it asks for %+v, and still reports %+v", read, r)
	}
	if a.carryOut(read); !a.Reach().Excluded {
		t.Errorf("without a record: %+v", a.Reach())
	}
}

func TestAnAnswerUnderOldCredentialsIsIgnored(t *testing.T) {
	a, _ := pair()
	a.Store = &Store{Witness: &Witness{Address: "10.0.5.9", Token: "old"}}
	swap := a.carryOut(a.Step(&a.View))
	a.Store = a.Store.WithSecret("new")
	a.carryOut(swap)
	if r := a.Report(func(uint64) string { return "node" }); r.Self.Good || r.Listed != nil {
		t.Errorf("%+v", r)
	}
}

func TestARefreshThatLosesAConflictEndsTheExclusion(t *testing.T) {
	a, b := pair()
	valid := *a.data
	*a.data = nil
	if a.round(); !a.Reach().Excluded {
		t.Fatalf("without a record: %+v", a.Reach())
	}
	*a.data, a.Now = valid, a.Now+time.Second
	swap := a.carryOut(a.Step(&a.View))
	b.round()
	if a.carryOut(swap); a.Reach().Excluded {
		t.Errorf("%+v", a.Reach())
	}
}

func TestARefreshThatLosesAConflictIsRepeated(t *testing.T) {
	a, b := pair()
	swap := a.carryOut(a.Step(&a.View))
	b.round()
	for q := a.carryOut(swap); q != nil; {
		q = a.carryOut(q)
	}
	if a.Memory().Count <= b.Memory().Count {
		t.Errorf("its last write is %+v, and the other's %+v", a.Memory(), b.Memory())
	}
}

func TestARefreshIsRepeatedOnlyOnce(t *testing.T) {
	a, b := pair()
	swaps := 0
	for q := a.Step(&a.View); q != nil && swaps < 5; q = a.carryOut(q) {
		if q.Action == Swap {
			swaps++
			b.round()
		}
	}
	if swaps != 2 {
		t.Errorf("%d attempts", swaps)
	}
}

// With another token, one node may never see the record that the leader finds valid.
func TestARecordThatStaysInvalidIsAFailure(t *testing.T) {
	a, _ := pair()
	*a.data = nil
	if a.round(); !a.Reach().Good {
		t.Errorf("the leader has no time to replace it: %+v", a.Reach())
	}
	for range 3 {
		a.round()
	}
	if !a.Reach().Failing {
		t.Errorf("%+v", a.Reach())
	}
}

func TestWhenAStoreIsGivenUp(t *testing.T) {
	good, failing, excluded := Reach{Good: true}, Reach{Failing: true}, Reach{Good: true, Excluded: true}
	for _, c := range []struct {
		self, peer      Reach
		devices, failed bool
	}{
		{failing, failing, false, true},
		{failing, good, false, false},
		{good, failing, true, true},
		{failing, excluded, false, true},
		{excluded, failing, false, true},
		{good, excluded, true, false},
		{excluded, excluded, false, false},
	} {
		var m Monitor
		end := time.Second + GiveUpAfter
		for _, now := range []time.Duration{time.Second, end} {
			m.Observe(now, c.self, c.peer, func() bool { return c.devices })
		}
		if m.Failed(end-1) || m.Failed(end) != c.failed || m.Works(end+RecoverAfter-1) == c.failed || !m.Works(end+RecoverAfter) {
			t.Errorf("%+v: %+v", c, m)
		}
	}
}

func TestALeaderReplacesARecordThatItsFollowerRejects(t *testing.T) {
	for name, c := range map[string]struct{ rejects, writes, replaced bool }{
		"restored":                {rejects: true, replaced: true},
		"the holder has no store": {},
		"its report is outdated":  {rejects: true, writes: true},
	} {
		a, b := pair()
		b.Take = true
		b.round()
		a.Create, a.PeerExcluded = true, c.rejects
		for range 4 {
			if a.round(); c.writes {
				b.round()
			}
		}
		if id, _ := a.Created(); (id != "") != c.replaced {
			t.Errorf("%s: the record lists %v", name, a.listed(t))
		}
	}
}

func TestANodeThatWaitsForItsTurnDoesNotWrite(t *testing.T) {
	for _, waiting := range []bool{false, true} {
		a, _ := pair()
		a.Waiting = waiting
		if actions := a.round(); slices.Contains(actions, Swap) == waiting {
			t.Errorf("waiting: %t, requests: %v", waiting, actions)
		}
	}
}
