package archive

import (
	"log/slog"
	"slices"
	"testing"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
)

func TestASuccessorKnowsTheBacklog(t *testing.T) {
	before := replication.History{{Timeline: 1}, {Timeline: 2, Start: 40}}
	after := append(slices.Clone(before), replication.Branch{Timeline: 3, Start: 100})
	shared := &replication.Archive{Timeline: 2, History: before, Done: spans{{To: 16}, {From: 32, To: 64}}}
	following := replication.Report{Role: replication.Replica, Source: "a", History: before}
	for name, c := range map[string]struct {
		own     replication.Report
		ledger  *replication.Archive
		backlog spans
	}{
		"following":                {following, shared, spans{{From: 16, To: 32}, {From: 64, To: 96}}},
		"without a server":         {replication.Report{}, shared, spans{{From: 16, To: 32}, {From: 64, To: 96}}},
		"primary without a ledger": {following, nil, spans{{From: 32, To: 96}}},
	} {
		k := New(datadir.Dir{}, slog.Default())
		k.Size = 16
		k.copy = Copy{Report: c.own, Peers: map[string]replication.Report{
			"a": {Role: replication.Primary, Position: replication.Position{Timeline: 2, Offset: 100}, Archive: c.ledger},
		}}
		k.learn(t.Context(), listing{})
		k.copy = Copy{Report: replication.Report{Role: replication.Primary, History: after}}
		k.learn(t.Context(), listing{})
		if got := k.Done.gaps(k.inherited()); !slices.Equal(got, c.backlog) {
			t.Errorf("%s: the backlog is %v, want %v", name, got, c.backlog)
		}
	}
}

func TestAFirstLedgerCountsWhatPeersHold(t *testing.T) {
	held := spans{{From: 32, To: 64}}
	k := New(datadir.Dir{}, slog.Default())
	k.Size = 16
	k.copy = Copy{
		Report: replication.Report{Role: replication.Primary, History: replication.History{{Timeline: 1}, {Timeline: 2, Start: 100}}},
		Peers:  map[string]replication.Report{"b": {Archive: &replication.Archive{Timeline: 2, Held: held}}},
	}
	k.learn(t.Context(), listing{})
	if got := k.Done.gaps(k.inherited()); !slices.Equal(got, held) {
		t.Errorf("the backlog is %v, want %v", got, held)
	}
}
