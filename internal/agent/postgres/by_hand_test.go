package postgres

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// byHand runs one of PostgreSQL's programs as an administrator does.
func (db database) byHand(f *fixture, input, program string, args ...string) {
	f.Helper()
	cmd := exec.Command(db.Program(program), args...)
	cmd.Dir, cmd.Stdin = "/", strings.NewReader(input+"\n")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: db.account.Credential}
	if out, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(out), "ERROR") {
		f.Fatalf("%s: %v\n%s", program, err, out)
	}
}

func TestAFormerPrimaryThatWasRunByHandIsNoticed(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a := f.lonePrimary()
	db, err := a.agent.instance(resource).database(t.Context(), a.op("start"))
	f.must(err)
	data, options := db.Dir.Path, conf.FileArgument(db.Dir.Aside())

	stop := func() { a.run("stop", cluster.CodeOK) }
	crash := func() {
		f.must(syscall.Kill(a.postmaster(), syscall.SIGKILL))
		f.until("the end is noticed", func() bool { return len(a.notices) > 0 })
		<-a.notices
		stop()
	}
	singleUser := func() { db.byHand(f, "create temporary table t ()", "postgres", "--single", "-D", data, "postgres") }
	withOwnOptions := func() {
		db.byHand(f, "", "pg_ctl", "start", "-D", data, "-l", db.Dir.Aside()+"/by-hand.log", "-o", options)
		db.byHand(f, "", "pg_ctl", "stop", "-D", data)
	}
	makeStandby := func() { f.must(db.Dir.Write(data+"/standby.signal", nil)) }
	upgrade := func() { // version 0.6 has left no notes
		f.must(os.Remove(data + "/ha_primary"))
		f.must(os.Remove(data + "/pg_replslot/ha_promoted.tmp"))
		a.run("monitor", cluster.CodePromoted)
	}
	for _, test := range []struct {
		name  string
		steps []func()
		want  bool
	}{
		{"a stop", []func(){stop}, false},
		{"the cluster's options", []func(){stop, withOwnOptions}, true},
		{"a crash", []func(){crash}, false},
		{"single-user mode", []func(){stop, singleUser}, true},
		{"a writable and a read-only server", []func(){stop, withOwnOptions, makeStandby, withOwnOptions}, true},
		{"a crash and single-user mode", []func(){crash, singleUser}, true},
		{"a writable server and standby.signal", []func(){stop, withOwnOptions, makeStandby}, true},
		{"an upgrade and single-user mode", []func(){upgrade, stop, singleUser}, true},
	} {
		for _, step := range test.steps {
			step()
		}
		a.run("start", cluster.CodeOK)
		report := a.seal()
		if report.ByHand != test.want {
			t.Errorf("after %s: got %t", test.name, report.ByHand)
		}
		a.promote(report.Position.Timeline+1, 0)
	}

	f.b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: a.report().Position.Timeline})
	if f.b.seal().ByHand {
		t.Error("a new copy has inherited its source's note")
	}
	f.b.run("stop", cluster.CodeOK)
	b, err := f.b.agent.instance(resource).database(t.Context(), f.b.op("start"))
	f.must(err)
	f.must(os.Rename(b.Dir.Path+"/ha_replica", b.Dir.Path+"/ha_primary")) // as if version 0.6 had started that copy
	f.b.run("start", cluster.CodeOK)
	if f.b.seal().ByHand {
		t.Error("a copy that has run has inherited its source's note")
	}
}
