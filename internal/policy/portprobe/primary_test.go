package portprobe

import (
	"net/netip"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

func databaseWorld(t *testing.T, nodes ...string) *world {
	w := newWorld(t, nodes...)
	w.configure(`postgres "db" { address = "10.0.0.101/24" }`)
	for _, node := range nodes {
		w.found(node, "db-server", cluster.CodeOK)
		w.hosts[node].Listeners = []netip.AddrPort{netip.MustParseAddrPort("0.0.0.0:5432")}
	}
	w.found("a", "db-server", cluster.CodePromoted)
	w.found("a", "db-address", cluster.CodeOK)
	w.s.Grants = []cluster.Grant{{Instance: "db-server", Resource: "db-server", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{w.s.Members[0].Incarnation}}}
	w.beginEpoch(1)
	return w
}

func (w *world) beginEpoch(epoch uint64) {
	record := replication.Record{System: "1", Epoch: epoch, Phase: replication.Serving, Primary: replication.Member{Node: "a"}}
	record.Copies = map[string]replication.Copy{"b": {ID: 2}, "c": {ID: 3}}
	record.Sets = []replication.Set{{K: 1, Members: []replication.Member{record.Member("b"), record.Member("c")}}}
	w.s.Databases = []cluster.Database{{Resource: "db-server", Record: record}}
}

func (w *world) wantDeposed(want bool, when string) {
	w.Helper()
	w.rounds(8)
	if got := Deposes(w.s, w.s.Agreed().ServiceOf("db"), "a", w.s.Replicated("db-server").Epoch); got != want {
		w.Fatalf("%s: deposed is %t", when, got)
	}
}

func TestAClosedPortDeposesOnceInTenMinutes(t *testing.T) {
	w := databaseWorld(t, "a", "b", "c")
	w.faults["a"] = NoAnswer
	w.wantDeposed(false, "it has never been open")
	for _, keys := range [][]string{{"a own"}, {"from b"}, {"a", "b", "c"}, {"a"}} {
		clear(w.faults)
		w.wantDeposed(false, "it is open")
		for _, key := range keys {
			w.faults[key] = NoAnswer
		}
		w.wantDeposed(len(keys) == 1 && keys[0] == "a", "with a fault of "+keys[len(keys)-1])
	}
	w.beginEpoch(2)
	w.wantDeposed(false, "it was promoted again")
	w.now = w.now.Add(divertPause)
	w.wantDeposed(true, "after the pause")
}

func TestOnePeerDeposesNoPrimary(t *testing.T) {
	w := databaseWorld(t, "a", "b")
	w.rounds(4)
	w.faults["a"] = NoAnswer
	w.wantDeposed(false, "with two nodes")
}
