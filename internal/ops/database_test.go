package ops

import (
	"slices"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/config"
)

func at(offset uint64) replication.Position { return replication.Position{Timeline: 2, Offset: offset} }

// withDatabase adds the database pg, whose primary is on a and whose commits these nodes confirm.
func withDatabase(t *testing.T, confirming ...string) *world {
	return withBlock(t, "", confirming...)
}

func withBlock(t *testing.T, options string, confirming ...string) *world {
	w := newWorld(t, cluster.Format, `postgres "pg" {`+options+`}`)
	w.result("a", "pg-server", "monitor", cluster.CodePromoted)
	w.result("b", "pg-server", "monitor", cluster.CodeOK)
	r := replication.Record{
		System: "1", Epoch: 2, Phase: replication.Serving, Primary: replication.Member{Node: "a", Copy: 1}, Serial: 3, LastTimeline: 2,
		History: replication.History{{Timeline: 1}, {Timeline: 2, Start: 10}}, Floor: at(100), Sets: []replication.Set{{Serial: 3, K: len(confirming)}},
		Copies: map[string]replication.Copy{"a": {ID: 1, Flushed: at(100 + 2048)}, "b": {ID: 2, Flushed: at(100)}},
	}
	for _, node := range confirming {
		r.Sets[0].Members = append(r.Sets[0].Members, r.Member(node))
	}
	w.s.Databases = []cluster.Database{{Resource: "pg-server", Record: r}}
	w.s.Grants = []cluster.Grant{{Resource: "pg-server", Instance: "pg-server:0", Role: cluster.GrantPromoted, Holders: []cluster.Incarnation{w.s.Member("a").Incarnation}}}
	return w
}

// losePrimary switches a off, and has b answer.
func (w *world) losePrimary() {
	a, r := w.s.Member("a"), &w.s.Databases[0].Record
	a.State, a.History, w.s.Grants = cluster.NodeFenced, nil, nil
	r.Phase, r.Answers = replication.Closed, map[string]replication.Answer{"b": {Data: replication.Present, Copy: 2, Position: at(100), History: r.History}}
}

func TestSwitchoverNeedsAReplicaThatConfirms(t *testing.T) {
	w := withDatabase(t)
	w.refused(client.Order{Do: "move", Resource: "pg", Node: "b"}, client.RefusedConflict, "b has no replica of pg that confirms")
	w.refused(client.Order{Do: "move", Resource: "pg"}, client.RefusedConflict, "no replica of pg confirms")

	w = withDatabase(t, "b")
	w.give(client.Order{Do: "ban", Resource: "pg", Node: "b", Promoted: true})
	w.refused(client.Order{Do: "move", Resource: "pg", Node: "b"}, client.RefusedConflict, "pg cannot move: on b it is not promoted")
	w.give(client.Order{Do: "clear", Resource: "pg"})
	w.give(client.Order{Do: "move", Resource: "pg", Node: "b"})
}

func TestForcedPromotionTellsItsLoss(t *testing.T) {
	force := client.Order{Do: "promote-with-loss", Resource: "pg", Node: "b"}
	w := withDatabase(t, "b")
	w.refused(force, client.RefusedConflict, "a is the primary")
	w.losePrimary()
	w.refused(force, client.RefusedConflict, "no loss needs to be accepted")

	w = withDatabase(t)
	w.losePrimary()
	if loss := w.give(force).Loss; !strings.Contains(loss, "after WAL position 0/64 on timeline 2 (at least 2.0 KiB") || !strings.Contains(loss, "removed from a") {
		t.Errorf("the loss is %q", loss)
	}
}

func TestRebuildIsOnlyForReplicas(t *testing.T) {
	w := withDatabase(t, "b")
	w.refused(client.Order{Do: "rebuild", Resource: "pg", Node: "a"}, client.RefusedConflict, "primary")
	w.refused(client.Order{Do: "rebuild", Resource: "dbs", Node: "b"}, client.RefusedInvalid, "not a database")
}

func TestRestartOfADatabaseEndsWithThePrimary(t *testing.T) {
	w := withDatabase(t, "b")
	if order := w.give(client.Order{Do: "restart", Resource: "pg"}).Rolling; !slices.Equal(order, []string{"b", "a"}) {
		t.Fatalf("the order is %v", order)
	}
	w.result("b", "pg-server", "stop", cluster.CodeOK)
	w.s.Databases[0].Record.Sets = []replication.Set{{Serial: 4}}
	w.result("b", "pg-server", "start", cluster.CodeOK)
	if x := w.s.Restarts[0]; x.Node != "b" || x.Step != cluster.RestartStarting {
		t.Errorf("before b confirms again, the restart is %+v", x)
	}
}

func TestRestartSparesTheOnlyRunningCopy(t *testing.T) {
	w := withDatabase(t)
	w.result("b", "pg-server", "stop", cluster.CodeOK)
	w.refused(client.Order{Do: "restart", Resource: "pg"}, client.RefusedConflict, "no replica of pg runs")
	w.result("b", "pg-server", "start", 1)
	w.refused(client.Order{Do: "restart", Resource: "pg"}, client.RefusedConflict, "pg has failed on b")
}

func TestStopOfADatabaseIncludesItsAddress(t *testing.T) {
	w := newWorld(t, cluster.Format, `postgres "pg" { address = "10.0.0.9/24" }`)
	for _, c := range []struct {
		do      string
		stopped bool
	}{{"stop", true}, {"start", false}} {
		if w.give(client.Order{Do: c.do, Resource: "pg"}); w.s.Agreed().ServiceOf("pg-address").Stopped != c.stopped {
			t.Errorf("the address does not follow %s", c.do)
		}
	}
}

func TestChecksOfDatabases(t *testing.T) {
	w := newWorld(t, cluster.Format, "")
	for text, want := range map[string]string{
		`postgres "pg" {}`: "remark: a new, empty database",
		"postgres \"pg\" { data = \"/d\" }\npostgres \"x\" {\ndata = \"/d/\"\nport = 1\n}": "error: pg-server has data /d on a too",
		"postgres \"pg\" {\nadopt = \"a\"\nnodes = [\"b\"]\n}":                             "error: a keeps no copy",
		`postgres "pg" { never_primary = ["a", "b"] }`:                                     "error: no member of the cluster may be the primary",
		`postgres "pg" { adopt = "a" }`:                                                    "remark: with synchronous_min = 0",
		"postgres \"pg\" {\nadopt = \"a\"\nsynchronous_min = 1\n}":                         "",
		`postgres "pg" { synchronous = 2 }`:                                                "remark: only 1 of the replicas can confirm",
		"postgres \"pg\" {}\npostgres \"x\" {}":                                            "error: pg-server has port 5432 on a too",
		"postgres \"pg\" { nodes = [\"a\"] }\npostgres \"x\" { nodes = [\"b\"] }":          "remark: a new",
		"postgres \"pg\" {\nsynchronous_min = 1\nnever_primary = [\"b\"]\n}":               "error: every commit would wait: no replica can",
		`postgres "pg" { nodes = ["a"] }`:                                                  "remark: no replica can confirm commits",
		`postgres "pg" { nodes = ["A", "b"] }`:                                             "error: node names are case-sensitive here",
	} {
		cfg, err := config.Parse(config.Source{Name: "site.hcl", Text: []byte(text)})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, p := range config.CheckDatabases(cfg, w.s) {
			got += map[bool]string{true: "remark: ", false: "error: "}[p.Remark] + p.Text + "\n"
		}
		if !strings.Contains(got, want) || !strings.HasPrefix(want, "error") && strings.Contains(got, "error") || want == "" && got != "" {
			t.Errorf("%s:\ngot %swant %s", text, got, want)
		}
	}
}

func TestASafeStandbyKeepsTheReplicasThatCommitsNeed(t *testing.T) {
	w := withBlock(t, "synchronous_min = 1", "b")
	for _, node := range []string{"a", "b"} {
		w.refused(client.Order{Do: "standby", Node: node, IfSafe: true}, cluster.RefusedUnsafe, "pg would be down: commits would wait")
		w.refused(client.Order{Do: "ban", Resource: "pg", Node: node}, cluster.RefusedUnsafe, "pg would be down: commits would wait")
	}
	withDatabase(t, "b").give(client.Order{Do: "standby", Node: "b", IfSafe: true})
}

func TestRequestsForACopyAreRefusedInMaintenance(t *testing.T) {
	for _, hold := range []client.Order{{Do: "maintenance", Resource: "pg"}, {Do: "maintenance", Node: "b"}, {Do: "maintenance"}, {Do: "unmanage", Resource: "pg"}} {
		w := withDatabase(t)
		w.give(hold)
		w.refused(client.Order{Do: "rebuild", Resource: "pg", Node: "b"}, client.RefusedConflict, "in maintenance on b")
		w.losePrimary()
		w.refused(client.Order{Do: "promote-with-loss", Resource: "pg", Node: "b"}, client.RefusedConflict, "in maintenance on b")
	}
}
