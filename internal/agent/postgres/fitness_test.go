package postgres

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/tier"
)

// survey runs a step of the survey as if it were some time.
func (n *node) survey(now time.Time) {
	db, err := n.agent.instance(resource).database(n.f.Context(), n.op("start"))
	n.f.must(err)
	report := n.report()
	db.surveyStep(report.Role, db.peers()[report.Source].Changed, now)
}

func (n *node) hasFinding(kind replication.FindingKind, text string) bool {
	for _, f := range n.report().Findings {
		if f.Kind == kind && strings.Contains(f.Text, text) {
			return true
		}
	}
	return false
}

// surveyClock is ahead of every earlier visit.
type surveyClock struct{ ahead time.Duration }

func (c *surveyClock) await(n *node, want bool, kind replication.FindingKind, text string) {
	n.f.Helper()
	n.f.until(fmt.Sprintf("%q on %s is %t", text, n.name, want), func() bool {
		c.ahead += time.Minute
		n.survey(time.Now().Add(c.ahead))
		return n.hasFinding(kind, text) == want
	})
}

func (n *node) execIn(database string, statements ...string) {
	n.f.Helper()
	s, err := n.agent.instance(resource).connectIn(n.f.Context(), database)
	n.f.must(err)
	defer s.Close()
	for _, statement := range statements {
		n.f.must(s.Exec(n.f.Context(), statement))
	}
}

func TestSurveyFindsWhatAHostLacks(t *testing.T) {
	tier.Release(t)
	f, clock := newCluster(t), &surveyClock{}
	a, b := f.a, f.b
	const shop = `it's a "shop"`
	a.execIn("postgres", `create database "it's a ""shop"""`)
	a.execIn(shop, "create role clerk", "create extension citext schema public", "create collation public.own (locale = 'C.utf8')", "create table public.u (v text collate public.own)")
	a.execIn(shop, "create extension unaccent schema public", "create text search dictionary public.words (template = ispell, dictfile = ispell_sample, afffile = ispell_sample, stopwords = english)",
		"create text search dictionary public.syn (template = synonym, synonyms = synonym_sample)")
	// The nodes share one host, so the catalog is made to ask for what that lacks.
	for _, c := range []struct{ in, update, bad, good, text string }{
		{"postgres", "update pg_database set datcollate = '%s' where oid >= 16384", "xx_XX.utf8", "C.UTF-8", "xx_XX"},
		{shop, "update pg_collation set collcollate = '%s' where collname = 'own'", "yy_YY.utf8", "C.utf8", "yy_YY"},
		{shop, "update pg_proc set probin = '%s' where proname = 'citext_eq'", "$libdir/absent", "$libdir/citext", `library "absent"`},
		{shop, "update pg_ts_dict set dictinitoption = 'synonyms = ''%s''' where dictname = 'syn'", "shop", "synonym_sample", "shop.syn"},
		{shop, "alter role clerk set session_preload_libraries = plpgsql, '%s'", "unloadable", "$libdir/citext", `library "unloadable"`},
		{"postgres", `alter database "it's a ""shop""" set local_preload_libraries = %s`, "plug", "default", "plugins/plug"},
	} {
		a.execIn(c.in, fmt.Sprintf(c.update, c.bad))
		clock.await(a, true, replication.CannotServe, c.text)
		clock.await(b, true, replication.CannotServe, c.text)
		b.crash(cluster.CodeNotRunning)
		b.agent.Close()
		if b.open(); !b.hasFinding(replication.CannotServe, c.text) {
			t.Errorf("%s is forgotten after a restart", c.text)
		}
		b.seal()
		b.follow(a)
		a.execIn(c.in, fmt.Sprintf(c.update, c.good))
		clock.await(b, false, replication.CannotServe, "")
	}

	link := filepath.Join(b.params["data"], "pg_tblspc", "99999")
	f.must(os.Symlink(b.dir+"/unmounted", link))
	clock.await(b, true, replication.CannotServe, "unmounted")
	f.must(os.Remove(link))
	clock.await(b, false, replication.CannotServe, "")
}

func TestALibraryThatCannotBeLoadedMakesACopyUnfit(t *testing.T) {
	tier.CI(t)
	f, clock := newFixture(t), &surveyClock{}
	a := f.lonePrimary()
	dir := a.agent.instance(resource).state().Dir
	a.execIn("postgres", "create extension citext schema public", "create extension pg_trgm schema public")
	good, err := os.ReadFile(a.sql("select setting || '/citext.so' from pg_config() where name = 'PKGLIBDIR'"))
	f.must(err)
	file := dir.Aside() + "/own.so"
	lacksDependency := bytes.Replace(good, []byte("libc.so.6"), []byte("libX.so.6"), 1)
	f.must(dir.Write(file, lacksDependency))
	a.execIn("postgres", "update pg_proc set probin = '"+file+"' where proname = 'citext_eq'")
	clock.await(a, true, replication.CannotServe, "libX.so.6")
	f.must(dir.Write(file, good))
	clock.await(a, false, replication.CannotServe, "")
}

func TestARefusedLoginOfARewindIsReported(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	reports := func(want bool) {
		t.Helper()
		db, err := f.b.agent.instance(resource).database(f.Context(), f.b.op("start"))
		f.must(err)
		f.until(fmt.Sprint("the refusal is reported: ", want), func() bool {
			db.ports.mu.Lock()
			db.ports.login.next = time.Unix(1, 0)
			db.tryOriginLogin("a")
			db.ports.mu.Unlock()
			return f.b.hasFinding(replication.CannotRecover, `a refuses the login that a rewind or rebuild needs: could not access file "absent"`) == want
		})
	}
	f.a.sql("alter role " + conf.ReplicationRole + " set session_preload_libraries = absent")
	reports(true)
	f.a.sql("alter role " + conf.ReplicationRole + " reset all")
	reports(false)
}

func TestAnotherCollationVersionNeedsAReindex(t *testing.T) {
	tier.Release(t)
	f, clock := newCluster(t), &surveyClock{}
	a, b := f.a, f.b
	a.sql("create collation own (provider = icu, locale = 'de', version = '1.0'); create index sorted on t (v collate own)")
	clock.await(b, true, replication.CollationDiffers, `"1.0"`)
	clock.await(a, true, replication.NeedsReindex, "REINDEX")
	clock.await(f.c, true, replication.NeedsReindex, "REINDEX") // which is never the primary

	a.run("demote", cluster.CodeOK)
	a.seal()
	b.seal()
	b.promote(3, 0)
	a.follow(b)
	clock.await(b, true, replication.NeedsReindex, "REINDEX")
	clock.await(a, true, replication.NeedsReindex, "REINDEX") // a switchover repairs nothing
	b.sql("reindex index sorted")
	clock.await(a, false, replication.NeedsReindex, "")
	b.sql("alter collation own refresh version")
	clock.await(b, false, replication.NeedsReindex, "")
	clock.await(a, false, replication.CollationDiffers, "")
}

func TestStuckReplayIsReportedAndSealed(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	a, b, c := f.a, f.b, f.c
	a.require(2, b, c)
	b.params["max_lag"], c.params["max_lag"] = "2s", "2s"
	f.must(f.outcome(a.insert(100))) // the startup process has started the receiver
	b.catchUp(a)
	defer b.freeze("startup")()
	f.must(f.outcome(a.insert(1)))
	f.until("it is reported", func() bool {
		a.report()
		c.report()
		return b.hasFinding(replication.ReplayStuck, "stuck") && b.hasFinding(replication.Lags, "2s")
	})
	if streams := a.report().Streams; !streams[0].SlowToSeal || streams[1].SlowToSeal {
		t.Errorf("the streams are %+v", streams)
	}
	b.seal()
	b.wantRows("1")
	b.follow(a)
	f.until("it is fit", func() bool { return !b.report().SlowToSeal() })
}

func TestASilentIdleReplicaIsStalled(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	f.must(f.outcome(f.a.insert(1)))
	f.b.catchUp(f.a)
	f.c.catchUp(f.a)
	defer f.b.freeze("walreceiver")()
	f.until("only that one is", func() bool {
		streams := f.a.report().Streams
		return len(streams) == 2 && streams[0].Stalled && !streams[1].Stalled
	})
}

func TestDataThatVanishesWithItsMount(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	b, data := f.b, f.b.params["data"]
	f.must(os.Rename(data, data+".hidden"))
	b.run("monitor", cluster.CodeError)
	b.run("stop", cluster.CodeOK)
	b.run("start", cluster.CodeOK)
	if b.report().Vanished {
		t.Error("only the data directory is gone")
	}
	b.run("stop", cluster.CodeOK)
	f.must(os.RemoveAll(data + ".ha"))
	b.run("start", cluster.CodeOK)
	if r := b.report(); !r.Vanished {
		t.Errorf("without its disk the copy reports %+v", r)
	}
	b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
}

// cpuTime returns what this process and the server, with its present and former children, have used.
func (n *node) cpuTime() time.Duration {
	var own syscall.Rusage
	n.f.must(syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	sum := time.Duration(own.Utime.Nano() + own.Stime.Nano())
	for _, pid := range append(strings.Fields(n.sql("select string_agg(pid::text, ' ') from pg_stat_activity")), strconv.Itoa(n.postmaster())) {
		if stat, err := os.ReadFile("/proc/" + pid + "/stat"); err == nil {
			for _, field := range strings.Fields(string(stat))[13:17] {
				ticks, _ := strconv.Atoi(field)
				sum += time.Duration(ticks) * 10 * time.Millisecond
			}
		}
	}
	return sum
}

func TestSurveyOfManyDatabases(t *testing.T) {
	tier.Release(t)
	f := newFixture(t)
	a, now := f.a, time.Now()
	a.params["settings"] += "autovacuum = off\n"
	a.run("reload-agent", cluster.CodeOK)
	a.job(replication.Order{Kind: replication.Create})
	f.system = a.seal().System
	a.promote(2, 0)
	a.agent.instance(resource).surveyor.next = never // the test's steps would be skipped during one in the background
	steps := func(n int) {
		for range n {
			now = now.Add(surveyInterval)
			a.survey(now)
		}
	}
	steps(1)
	for i := range 200 {
		a.execIn("postgres", fmt.Sprintf("create database d%d strategy file_copy", i))
	}
	before := a.cpuTime()
	steps(100) // the worst case: all are urgent, and a first login builds caches
	share := 100 * float64(a.cpuTime()-before) / float64(100*surveyInterval)
	t.Logf("the survey takes %.2f %% of a core", share) // meaningful only on an idle machine
	steps(130)
	a.execIn("d3", "create extension citext schema public", "update pg_proc set probin = 'absent' where proname = 'citext_eq'")
	f.until("no session is left", func() bool { return a.sql("select count(*) from pg_stat_activity where datname <> 'postgres'") == "0" })
	if steps(12); !a.hasFinding(replication.CannotServe, "absent") {
		t.Error("a new extension waits for its database's turn")
	}
	a.execIn("postgres", "drop database d3")
	if steps(2); a.hasFinding(replication.CannotServe, "") {
		t.Error("the fault has outlasted its database")
	}
}

func TestLag(t *testing.T) {
	var l lag
	now, written, replayed := time.Unix(1, 0), uint64(100), uint64(100)
	for _, phase := range []struct {
		name            string
		seconds         int
		writes, replays uint64
		want            bool
	}{
		{"idle", 600, 0, 0, false},
		{"within the limit", 9, 1, 0, false},
		{"steadily behind", 60, 1, 1, false},
		{"beyond the limit", 4, 1, 0, true},
		{"just within it again", 1, 1, 6, true},
		{"staying there", 60, 1, 1, true},
		{"caught up for a moment", 2, 0, 4, true},
		{"caught up", 10, 1, 1, false},
		{"one commit", 1, 1, 0, false},
		{"which is not replayed", 11, 0, 0, true},
	} {
		for range phase.seconds {
			now, written, replayed = now.Add(time.Second), written+phase.writes, replayed+phase.replays
			l.observe(written, replayed, 10*time.Second, now)
		}
		if l.exceeded != phase.want {
			t.Fatalf("%s: exceeded is %t", phase.name, l.exceeded)
		}
	}
}

func TestASealLeavesABusyReplicaAlone(t *testing.T) {
	var w replayWatch
	busy, now := replay{pid: os.Getpid(), replayed: 1}, time.Now()
	for range 3 {
		if now = now.Add(time.Hour); w.sealIsStuck(busy, now) {
			t.Fatal("a process that works on one record is restarted")
		}
		for before, _ := effortOf(busy.pid); ; {
			if effort, _ := effortOf(busy.pid); effort > before+1 {
				break
			}
		}
	}
	for i, want := range []bool{true, false} { // the second server gets twice the time
		idle := replay{pid: -1 - i, replayed: 1}
		if w.sealIsStuck(idle, now); w.sealIsStuck(idle, now.Add(restartAfter+time.Second)) != want {
			t.Errorf("server %d: want %t", i, want)
		}
	}
}
