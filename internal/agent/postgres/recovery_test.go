package postgres

import (
	"syscall"
	"testing"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// The test suspends the startup process, and lets it replay a few of the 100 megabytes in between.
func TestTheReportShowsWhetherACrashRecoveryAdvances(t *testing.T) {
	tier.CI(t)
	f := newFixture(t)
	a := f.a
	a.job(replication.Order{Kind: replication.Create})
	f.system = a.seal().System
	a.promote(2, 0)
	a.sql("create table t (id int primary key, v text)")
	a.sql("checkpoint") // without one since the promotion, the server opens before it has replayed its WAL
	a.fill(100)
	a.crash(cluster.CodeFailedPromoted)

	db := a.configured()
	f.must(db.launch(t.Context(), conf.Sealed))
	startup := 0
	f.until("the recovery begins", func() bool {
		startup = db.Dir.Startup()
		return startup != 0
	})
	f.must(syscall.Kill(startup, syscall.SIGSTOP))
	defer syscall.Kill(startup, syscall.SIGCONT)
	awaitRecovers := func(want bool) {
		t.Helper()
		f.until("the report changes", func() bool {
			report := a.report()
			if report.Role != replication.Starting {
				t.Fatalf("the server is %s, so the test shows nothing", report.Role)
			}
			return report.Recovers == want
		})
	}
	awaitRecovers(true)
	awaitRecovers(false)

	before, _ := effortOf(startup)
	f.must(syscall.Kill(startup, syscall.SIGCONT))
	f.until("some WAL is replayed", func() bool {
		effort, _ := effortOf(startup)
		return effort > before+3
	})
	f.must(syscall.Kill(startup, syscall.SIGSTOP))
	awaitRecovers(true)
	awaitRecovers(false)
}
