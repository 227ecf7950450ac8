package postgres

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// dba returns the session of a superuser that the cluster does not know.
func (n *node) dba() *session.Session {
	n.sql("create role dba login superuser password 'x'")
	s := n.connect()
	defer s.Close()
	n.f.must(s.Exec(n.f.Context(), "create database app"))
	dba, err := session.Open(n.f.Context(), "user=dba password=x dbname=app host="+n.address.String()+" port="+n.params["port"])
	n.f.must(err)
	n.f.Cleanup(dba.Close)
	return dba
}

// monitorUntil runs monitors that must return a code, until a finding is there or gone.
func (n *node) monitorUntil(code int, kind replication.FindingKind, found bool) {
	n.f.Helper()
	n.f.until(n.name+" has "+string(kind)+": "+strconv.FormatBool(found), func() bool {
		n.run("monitor", code)
		return n.report().Found(kind) != nil == found
	})
}

// monitorLater runs a monitor as if the present faults had lasted for an hour.
func (n *node) monitorLater(want int) {
	n.f.Helper()
	n.run("monitor", cluster.CodePromoted)
	in := n.agent.instance(resource)
	in.mu.Lock()
	for _, s := range []*spell{&in.seen.badDisk, &in.seen.refusesAlone} {
		s.since = time.Now().Add(-time.Hour)
	}
	in.mu.Unlock()
	n.run("monitor", want)
}

func (n *node) rewriteHBA(rules string) {
	path := n.params["data"] + ".ha/pg_hba.conf"
	old, err := os.ReadFile(path)
	n.f.must(err)
	n.f.must(os.WriteFile(path, append([]byte(rules), old...), 0o600))
	n.f.must(syscall.Kill(n.postmaster(), syscall.SIGHUP))
}

func TestTheAgentFindsAnotherLogin(t *testing.T) {
	tier.CI(t)
	f := newCluster(t)
	a, b, dba, owner := f.a, f.b, f.a.dba(), f.a.params["user"]
	b.rewriteHBA("local all ha_admin reject\n") // as version 0.5 has it
	statements := []string{
		"alter role ha_admin nologin", "alter role ha_admin nosuperuser", "alter role ha_admin rename to former", "drop role ha_admin",
		"alter database postgres allow_connections false; alter database template1 allow_connections false",
		"alter role ha_replication nologin", "alter role " + owner + " nologin",
	}
	if a.sql("select current_setting('server_version_num') < '16'") == "t" { // later ones refuse it
		statements = append(statements, "alter role "+owner+" nosuperuser")
	}
	for _, statement := range append(statements, "alter role "+owner+" rename to retired") {
		t.Log(statement)
		f.must(dba.Exec(t.Context(), statement))
		a.agent.instance(resource).disconnect()
		a.run("monitor", cluster.CodePromoted)
		if r := a.report(); r.Role != replication.Primary || len(r.Streams) != 2 || r.Found(replication.RefusesAgent) != nil {
			t.Fatalf("the primary reports %+v", r)
		}
		psql, env, err := Psql(b.host.Run, resource, a.name, a.address.String())
		f.must(err)
		cmd := exec.Command(psql, "-XAtc", "show is_superuser")
		cmd.Env = env
		if output, _ := cmd.CombinedOutput(); string(output) != "on\n" {
			t.Fatalf("psql: %s", output)
		}
	}
	b.catchUp(a)
	b.agent.instance(resource).disconnect()

	t.Log("a crash is not blamed on those logins, and fails over")
	pid, _ := strconv.Atoi(a.sql("select pid from pg_stat_activity where backend_type = 'checkpointer'"))
	f.must(syscall.Kill(pid, syscall.SIGKILL))
	f.until("the end is noticed", func() bool { return len(a.notices) > 0 })
	if result := a.agent.Run(t.Context(), a.op("monitor")); !strings.Contains(result.Output, "terminated by signal 9") {
		t.Errorf("the monitor returns %+v", result)
	}
	f.c.seal()
	b.seal()
	b.promote(3, 0)
	f.must(f.outcome(b.insert(1)))
}

func TestOnlyALoneRefusalFailsThePrimary(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, dba := f.a, f.a.dba()
	await := func(refused bool) {
		a.monitorUntil(cluster.CodePromoted, replication.RefusesAgent, refused)
		f.b.monitorUntil(cluster.CodeOK, replication.RefusesAgent, refused)
		f.c.monitorUntil(cluster.CodeOK, replication.RefusesAgent, refused)
	}
	f.must(dba.Exec(t.Context(), "alter role ha_admin nosuperuser; alter role "+a.params["user"]+" nologin"))
	f.must(dba.Exec(t.Context(), "select pg_terminate_backend(pid, 5000) from pg_stat_activity where application_name = 'ha' and usename <> 'ha_admin'"))
	await(true)
	a.monitorLater(cluster.CodePromoted)
	if a.try(replication.Order{Kind: replication.Require, Set: f.set(1, []*node{f.b})}) == nil {
		t.Error("an order has succeeded that could not be verified")
	}
	f.must(dba.Exec(t.Context(), "alter role ha_admin login superuser"))
	await(false)

	a.rewriteHBA("local all all reject\nhost all ha_admin all reject\n")
	a.monitorUntil(cluster.CodePromoted, replication.RefusesAgent, true)
	f.until("a replica's disk is tested", func() bool { return f.b.report().DiskWorks })
	a.monitorLater(cluster.CodeFailedPromoted)
}

func TestALockedOutReplicaFollowsAfterARestart(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, b, dba := f.a, f.b, f.a.dba()
	f.must(dba.Exec(t.Context(), "alter role ha_admin nologin; alter role "+a.params["user"]+" nologin"))
	b.monitorUntil(cluster.CodeOK, replication.RefusesAgent, true)
	replayed := b.report().Position
	b.crash(cluster.CodeNotRunning)
	f.must(dba.Exec(t.Context(), "alter role ha_admin login"))

	f.until("the seal of a failover is refused", func() bool { return session.Refused(b.try(replication.Order{Kind: replication.Seal})) })
	if r := b.report(); r.Role != replication.Replica || r.Sealed {
		t.Fatalf("this report causes no seal: %+v", r)
	}
	f.must(b.agent.Execute(t.Context(), b.op("start"), replication.Order{Kind: replication.Seal, System: f.system}))
	if r := b.report(); !r.Sealed || r.Position.Offset < replayed.Offset {
		t.Fatalf("the replica had reached %s, and reports %+v", replayed, r)
	}
	b.follow(a)
	b.monitorUntil(cluster.CodeOK, replication.RefusesAgent, false)
}
