package cluster

import "testing"

func TestAFoundCopyGetsTheGrantWhenThatEnds(t *testing.T) {
	w := newWorld(t, "a", "b")
	a, b := w.s.Member("a").Incarnation, w.s.Member("b").Incarnation
	w.s.Format = Format
	w.ok(grant("web", GrantStarted, a), result(a, 1, "web", "start", CodeOK))
	w.ok(result(b, 1, "web", "monitor", CodeOK), result(a, 2, "web", "stop", CodeOK))
	w.ok(Command{Release: &Release{IDs: []uint64{w.s.Grants[0].ID}}})
	if w.s.GrantFor("web", "b") == nil {
		t.Errorf("grants: %+v", w.s.Grants)
	}
}

func TestAProbeThatConfirmsAStaleHistoryIsNoNews(t *testing.T) {
	w := newWorld(t, "a")
	a := w.s.Member("a").Incarnation
	w.s.Format = Format
	w.ok(result(a, 1, "web", "monitor", CodeNotInstalled))
	w.ok(Command{Attribute: &AttributeChange{Node: "a", Name: "maintenance", Value: "true"}})
	w.ok(Command{Attribute: &AttributeChange{Node: "a", Name: "maintenance", Delete: true}})
	if !w.s.Unprobed(w.s.Member("a"), "web") {
		t.Fatal("the history is trusted after the maintenance")
	}
	events := w.s.NextEvent
	if w.ok(result(a, 2, "web", "monitor", CodeNotInstalled)); w.s.NextEvent != events || w.s.Unprobed(w.s.Member("a"), "web") {
		t.Errorf("history %+v, last event %+v", w.s.Member("a").History, w.s.Events[len(w.s.Events)-1])
	}
}
