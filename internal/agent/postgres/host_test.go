package postgres

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

func (f *fixture) lonePrimary() *node {
	f.a.job(replication.Order{Kind: replication.Create})
	f.system = f.a.seal().System
	f.a.promote(2, 0)
	return f.a
}

// wantCannotRecover waits for such a finding, or with "" for its end.
func (n *node) wantCannotRecover(text string) {
	n.f.Helper()
	n.f.until(fmt.Sprintf("the finding is %q", text), func() bool {
		found := n.report().Found(replication.CannotRecover)
		return found == nil && text == "" || found != nil && text != "" && strings.Contains(found.Text, text)
	})
}

func TestAKeyThatWouldFailTheNextStartIsReported(t *testing.T) {
	tier.Release(t)
	f := newFixture(t)
	a := f.lonePrimary()
	dir := a.agent.instance(resource).state().Dir
	authority, err := certs.Derive(f.secrets)
	f.must(err)
	key, err := authority.Server("own", nil)
	f.must(err)
	path := dir.Aside() + "/own.pem"
	f.must(dir.Write(path, key))
	a.configure("ssl_cert_file = "+path, "ssl_key_file = "+path)
	for _, mode := range []os.FileMode{0, 0o644} {
		f.must(os.Chmod(path, mode))
		a.wantCannotRecover("own.pem")
		f.must(os.Chmod(path, 0o600))
		a.wantCannotRecover("")
	}
}

func TestARewindFromAnUnreadableSourceErasesNothing(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a, b := f.lonePrimary(), f.b
	b.job(rebuildFromA)
	a.sql("create table t as select 1 as id")
	a.crash(cluster.CodeFailedPromoted)
	b.promote(3, 0)
	saved := b.dir + "/data/postgresql.conf.saved"
	f.must(os.WriteFile(saved, []byte("text"), 0))
	b.wantCannotRecover(saved)
	rewind := replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3}
	a.failJob(rewind, "postgresql.conf.saved")
	a.seal()
	a.wantRows("1")

	f.must(os.Remove(saved))
	b.sql(openAllFiles)
	a.job(rewind)

	deep := b.dir + "/data/base/1/saved"
	f.must(os.WriteFile(deep, nil, 0))
	if got := b.agent.instance(resource).state().Dir.Unreadable(t.Context(), true); got != deep {
		t.Errorf("the search of all files finds %q", got)
	}
	dir := a.agent.instance(resource).state().Dir
	f.must(dir.Mark()) // as after a rewind that has failed
	a.failJob(replication.Order{Kind: replication.Rebuild, Source: "b", Timeline: 3}, "saved")
	if !dir.Exists("global/pg_control") {
		t.Error("the old files are gone")
	}
}

func TestAWritableServerStartedByHandIsRemembered(t *testing.T) {
	dir := datadir.Dir{Path: t.TempDir(), UID: os.Geteuid(), GID: os.Getegid()}
	f := &fixture{T: t}
	f.must(os.Mkdir(dir.Path+"/pg_wal", 0o700))
	after := func(server, options string, writable, want bool) {
		f.must(os.WriteFile(dir.Path+"/postmaster.opts", []byte("postgres "+options), 0o600))
		if writable {
			f.must(dir.EndStandby())
		}
		f.must(dir.PrepareStart())
		if got := dir.WrittenByHand(); got != want {
			t.Errorf("after %s: got %t", server, got)
		}
	}
	own := conf.FileArgument(dir.Aside())
	after("the cluster's primary", own, true, false)
	after("a replica that was started by hand", "", false, false)
	after("a primary that was started by hand", "", true, true)
	after("a seal", own, false, true)
	f.must(dir.ForgetByHand())
	after("it has followed", own, false, false)
	f.must(os.Remove(dir.Path + "/standby.signal"))
	after("'pg_ctl restart' and a promotion by hand", own, false, true)
}

func TestSlotsAreReadAndDroppedWithoutAServer(t *testing.T) {
	tier.Release(t)
	f := newFixture(t)
	a := f.lonePrimary()
	want := a.sql("select lsn from pg_create_physical_replication_slot('vault', true)")
	a.run("demote", cluster.CodeOK)
	dir := a.agent.instance(resource).state().Dir
	if got, err := dir.SlotRestart("vault"); datadir.LSN(got) != want {
		t.Errorf("got %s, %v, want %s", datadir.LSN(got), err, want)
	}
	f.must(dir.DropSlot("vault"))
	a.seal()
	if got := a.sql("select slot_name from pg_replication_slots"); got != "" {
		t.Errorf("the server has the slot %s", got)
	}
}

func TestTheServerGetsTheSurroundingsOfItsUnit(t *testing.T) {
	tier.Release(t)
	f := newFixture(t)
	f.a.agent.oomScore = 300 // only a privileged test could lower it
	log := f.a.agent.servers.Log(resource).Path
	f.must(os.WriteFile(log, nil, 0o600))
	unlabelled := unix.Setxattr(log, selinuxLabel, []byte("system_u:object_r:var_run_t:s0"), 0)
	a := f.lonePrimary()
	for pid, want := range map[string]string{fmt.Sprint(a.postmaster()): "300\n", "self": "0\n"} {
		if got := a.sql("select pg_read_file('/proc/" + pid + "/oom_score_adj')"); got != want {
			t.Errorf("process %s has the OOM score %q, want %q", pid, got, want)
		}
	}
	if unlabelled != nil {
		t.Logf("the label is not tested: %v", unlabelled)
		return
	}
	label := make([]byte, 100)
	if _, err := unix.Getxattr(log, selinuxLabel, label); !strings.HasPrefix(string(label), "system_u:object_r:postgresql_log_t:s0") {
		t.Errorf("the log has the label %q: %v", label, err)
	}
}
