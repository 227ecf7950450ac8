package postgres

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func TestLifeCycle(t *testing.T) {
	tier.Quick(t)
	f := newCluster(t)
	a, b, c := f.a, f.b, f.c
	f.must(f.outcome(a.insert(1)))
	a.run("monitor", cluster.CodePromoted)
	b.run("monitor", cluster.CodeOK)

	t.Log("an administrator logs in from another node")
	psql, env, err := Psql(b.host.Run, resource, a.name, "127.0.0.11")
	f.must(err)
	cmd := exec.Command(psql, "-XAtc", "select current_user, ssl from pg_stat_ssl where pid = pg_backend_pid()")
	cmd.Env = env
	if output, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(output)) != a.params["user"]+"|t" {
		t.Fatalf("psql: %v: %s", err, output)
	}

	t.Log("a restarted daemon finds everything as it was")
	for _, n := range []*node{a, b} {
		before, pid := n.report(), n.postmaster()
		n.agent.Close()
		n.open()
		if after := n.report(); after.Role != before.Role || after.Source != before.Source || after.Enforced != before.Enforced || n.postmaster() != pid {
			t.Fatalf("%s reported %+v, and now %+v", n.name, before, after)
		}
	}

	t.Log("sealed replicas confirm nothing, and a crash acknowledges nothing")
	c.seal()
	f.must(f.outcome(a.insert(2)))
	furthest := b.seal()
	unconfirmed := a.stall(3)
	a.crash(cluster.CodeFailedPromoted)
	if f.outcome(unconfirmed) == nil {
		t.Fatal("a commit was acknowledged that no replica has")
	}

	t.Log("the replica that is behind fetches, and is promoted past a timeline that was handed out")
	f.must(c.try(replication.Order{Kind: replication.Fetch, Source: "b", Position: furthest.Position}))
	c.catchUp(b)
	c.seal()
	c.promote(4, 1, b)
	b.follow(c)
	f.must(f.outcome(c.insert(4)))

	t.Log("the former primary starts as a replica, and is rewound")
	if r := a.seal(); c.report().History.Includes(r.Position) {
		t.Fatalf("the former primary has not diverged: %+v", r)
	}
	a.id = 4
	a.job(replication.Order{Kind: replication.Rewind, Source: "c", Timeline: 4})
	a.follow(c)
	a.wantRows("1 2 4")
	if saved, _ := filepath.Glob(a.dir + "/data.ha/rewound/*/00000002????????????????"); len(saved) == 0 {
		t.Error("the WAL that was cut off is not saved")
	}

	t.Log("a switchover needs no rewind")
	c.require(1, a, b)
	c.run("demote", cluster.CodeOK)
	c.run("monitor", cluster.CodeOK)
	end := c.seal().Position
	a.seal()
	f.must(a.try(replication.Order{Kind: replication.Fetch, Source: "c", Position: end}))
	a.catchUp(c)
	a.seal()
	a.promote(5, 1, c)
	c.follow(a)
	f.must(f.outcome(a.insert(5)))
	c.catchUp(a)
	c.wantRows("1 2 4 5")
	for _, n := range []*node{a, b, c} {
		if len(n.notices) > 0 {
			t.Errorf("%s has reported a failure: %+v", n.name, <-n.notices)
		}
	}
}
