package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
	"linuxha/internal/testbed/tier"
)

// archived is a primary a and its replica b, with a base backup and an archive that can be broken.
type archived struct {
	*fixture
	dir   string
	alive []*node
	rows  int
}

const refusingCommand = "archive_command = test ! -e DIR/down && test ! -f DIR/wal/%f && cp %p DIR/wal/%f"

// newArchived replaces DIR in the settings by the archive's directory, and DATA by the node's.
func newArchived(t *testing.T, settings ...string) *archived {
	return archiving(sharedTempDir(t), newFixture(t), settings...)
}

func archiving(dir string, t *fixture, settings ...string) *archived {
	f := &archived{fixture: t, dir: dir}
	f.must(os.Chmod(dir, 0o777))
	f.must(f.db(f.a).Dir.MakeDirectory(dir+"/wal", 0o755))
	f.alive = []*node{f.a, f.b}
	for _, n := range f.alive {
		n.configure("archive_mode = on", "wal_keep_size = 0", strings.NewReplacer("DIR", dir, "DATA", n.params["data"]).Replace(strings.Join(settings, "\n")))
	}
	f.a.job(replication.Order{Kind: replication.Create})
	f.system = f.a.seal().System
	f.a.promote(2, 0)
	f.a.sql("create table t (id int primary key, v text)")
	_, err := f.db(f.a).output(t.Context(), "pg_basebackup", "-D", dir+"/base", "--checkpoint=fast", "--no-sync", "-h", f.a.dir+"/data.ha", "-p", f.a.params["port"])
	f.must(err)
	f.b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	f.b.follow(f.a)
	f.await("the replica keeps WAL", func() bool { return f.b.sql("select count(*) from pg_replication_slots") == "1" })
	return f
}

func (f *archived) db(n *node) database {
	db, err := n.agent.instance(resource).database(f.Context(), n.op("start"))
	f.must(err)
	return db
}

// await inspects and monitors the nodes as the cluster does.
func (f *archived) await(what string, done func() bool) {
	f.Helper()
	defer f.explainFailure()
	pace := time.Tick(200 * time.Millisecond)
	f.until(what, func() bool {
		<-pace
		for _, n := range f.alive {
			if n.report().Role == replication.Primary {
				n.run("monitor", cluster.CodePromoted)
			}
		}
		return done()
	})
}

func (f *archived) explainFailure() {
	for _, n := range f.alive {
		if f.Failed() {
			r := n.report()
			f.Logf("%s: %d unarchived; findings %+v; archive %+v", n.name, r.Unarchived, r.Findings, r.Archive)
		}
	}
}

// write fills segments with a row each, and returns the last one.
func (f *archived) write(n *node, segments int) (last string) {
	for range segments {
		f.rows++
		n.sql(fmt.Sprintf("insert into t values (%d)", f.rows))
		last = n.sql("select pg_walfile_name(pg_switch_wal() - 1)")
	}
	n.sql("checkpoint")
	return last
}

// whole waits until all nodes know that everything is archived.
func (f *archived) whole(primary *node) {
	f.Helper()
	goal := primary.report().Position
	offset, err := strconv.ParseUint(primary.sql("select pg_current_wal_insert_lsn() - '0/0'"), 10, 64) // the report may be older
	f.must(err)
	goal.Offset = offset
	f.write(primary, 1)
	f.await("the archive is whole", func() bool {
		return !slices.ContainsFunc(f.alive, func(n *node) bool {
			r := n.report()
			return r.Archive == nil || len(r.Archive.Done) != 1 || r.Archive.Done[0].To <= goal.Offset || r.Archive.Histories != goal.Timeline ||
				r.Unarchived != 0 || r.Found(replication.ArchiveFails, replication.ArchiveGap) != nil
		})
	})
}

func (f *archived) breakArchive() (repair func()) {
	f.whole(f.a)
	f.must(os.WriteFile(f.dir+"/down", nil, 0o644))
	return func() { f.must(os.Remove(f.dir + "/down")) }
}

// failOver loses a permanently, after a restartpoint at which b would recycle its WAL.
func (f *archived) failOver() {
	f.b.catchUp(f.a)
	f.b.sql("checkpoint")
	f.a.crash(cluster.CodeFailedPromoted)
	f.mu.Lock()
	delete(f.reports, "a")
	f.mu.Unlock()
	f.alive = []*node{f.b}
	f.b.seal()
	f.b.promote(3, 0)
}

func (f *archived) finds(n *node, kind replication.FindingKind, text string) {
	f.Helper()
	f.await(n.name+" reports "+text, func() bool {
		found := n.report().Found(kind)
		if found != nil && strings.Contains(found.Text+found.Hint, f.dir) {
			f.Fatalf("the finding shows the command: %+v", found)
		}
		return found != nil && strings.Contains(found.Text, text)
	})
}

func (f *archived) restores(command string) {
	f.Helper()
	db, base := f.db(f.a), f.dir+"/base"
	f.must(db.Dir.Write(base+"/recovery.signal", nil))
	server := db.command(f.Context(), "postgres", "-D", base, "-F", "--listen_addresses=", "-k", base, "--hot_standby=off",
		"--restore_command="+strings.NewReplacer("DIR", f.dir, "DATA", base).Replace(command))
	f.must(server.Start())
	defer server.Wait()
	defer server.Process.Signal(os.Interrupt)
	f.until("the recovery has ended", func() bool {
		rows, err := db.output(f.Context(), "psql", "-XAt", "-h", base, "-d", "postgres", "-c", "select count(*) from t")
		if err == nil && rows != fmt.Sprintln(f.rows) {
			f.Errorf("the restored database has %q of %d rows", rows, f.rows)
		}
		return err == nil
	})
}

const copyBack = "cp DIR/wal/%f %p"

func TestArchiveIsSuppliedByTheSuccessor(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, refusingCommand)
	repair := f.breakArchive()
	duplicate, torn := f.write(f.a, 1), f.write(f.a, 1)
	f.write(f.a, 2)
	f.finds(f.a, replication.ArchiveFails, duplicate)
	dir := f.db(f.a).Dir
	f.must(dir.Copy(dir.Path+"/pg_wal/"+duplicate, f.dir+"/wal/"+duplicate))
	f.must(dir.Write(f.dir+"/wal/"+torn, []byte("half")))
	f.failOver()
	f.write(f.b, 2)

	// A whole timeline passes without an archive, and the daemon restarts.
	f.b.crash(cluster.CodeFailedPromoted)
	f.b.agent.Close()
	f.b.open()
	f.b.seal()
	f.b.promote(4, 0)
	repair()
	f.await("only the torn file is left", func() bool { return f.b.report().Unarchived == 1 })
	f.finds(f.b, replication.ArchiveFails, torn)
	f.must(os.Remove(f.dir + "/wal/" + torn))
	f.whole(f.b)
	f.restores(copyBack)
}

func TestArchiveBacklogOfAPrimaryWithoutALedger(t *testing.T) {
	tier.Release(t)
	dir, hosts := sharedTempDir(t), newFixture(t)
	daemon := hosts.b.host.Daemon.(withReplicas)
	hosts.b.host.Daemon = withReplicas{daemon.Node, func() []event.Replica {
		all := daemon.replicas()
		for i := range all {
			all[i].Report.Archive = nil
		}
		return all
	}}
	hosts.b.agent.Close()
	hosts.b.open()
	f := archiving(dir, hosts, refusingCommand+"; test $? = 0") // no duplicate is recognised
	f.write(f.a, 2)
	goal := f.a.report().Position.Offset &^ (16<<20 - 1)
	f.await("the replica knows what is archived", func() bool {
		a := f.b.report().Archive
		return a != nil && len(a.Done) == 1 && a.Done[0].To == goal
	})
	f.must(os.WriteFile(f.dir+"/down", nil, 0o644))
	f.finds(f.a, replication.ArchiveFails, f.write(f.a, 1))
	f.failOver()
	f.must(os.Remove(f.dir + "/down"))
	f.whole(f.b)
	f.restores(copyBack)
}

// outrun leaves segments that are not archived on a alone.
func (f *archived) outrun() (first string) {
	for _, n := range f.alive {
		n.params["max_wal_kept"] = "64MB"
		n.configure()
	}
	first = f.write(f.a, 1)
	f.await("the replica has recycled the segment", func() bool {
		f.a.sql("select pg_logical_emit_message(true, '', ''), pg_switch_wal()")
		f.b.catchUp(f.a)
		f.a.sql("checkpoint")
		f.b.sql("checkpoint")
		_, err := os.Stat(f.b.dir + "/data/pg_wal/" + first)
		return err != nil
	})
	return first
}

func TestArchiveIsSuppliedByTheFormerPrimary(t *testing.T) {
	tier.Release(t)
	for _, kind := range []replication.OrderKind{replication.Follow, replication.Rewind, replication.Rebuild} {
		t.Run(string(kind), func(t *testing.T) {
			f := newArchived(t, refusingCommand)
			a, b := f.a, f.b
			repair := f.breakArchive()
			first := f.outrun()
			if b.catchUp(a); kind == replication.Follow {
				a.run("demote", cluster.CodeOK)
				a.seal()
				b.seal()
				b.promote(3, 0)
			} else {
				b.seal()
				a.sql("insert into t values (-1)")
				diverged := a.sql("select pg_walfile_name(pg_switch_wal() - 1)")
				defer func() {
					if _, err := os.Stat(f.dir + "/wal/" + diverged); err == nil {
						t.Error("diverged WAL was archived")
					}
				}()
				a.crash(cluster.CodeFailedPromoted)
				b.promote(3, 0)
				a.job(replication.Order{Kind: kind, Source: "b", Timeline: 3})
			}
			a.follow(b)
			b.sql("checkpoint")
			a.catchUp(b)
			a.sql("checkpoint")
			f.finds(a, replication.ArchiveFails, first)
			repair()
			f.whole(b)
			f.restores(copyBack)
			if left, _ := filepath.Glob(a.dir + "/data.ha/unarchived/*/" + first); left != nil || f.db(a).Dir.Archiving() {
				t.Errorf("status files or %v are left", left)
			}
		})
	}
}

func TestArchiveGapIsReportedUntilItIsWaived(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, refusingCommand)
	repair := f.breakArchive()
	first := f.outrun()
	f.b.params["max_wal_kept"] = "1GB" // or a later checkpoint could cause a second gap
	f.b.configure()
	f.failOver()
	repair()
	f.finds(f.b, replication.ArchiveGap, "no reachable node has the WAL")
	// The range begins earlier if b has not heard of the last segment that a has archived.
	gap := f.b.report().Found(replication.ArchiveGap).Text
	if ends := regexp.MustCompile(`[0-9A-F]{24}`).FindAllString(gap, -1); first < ends[0] || first > ends[len(ends)-1] {
		t.Errorf("%s is not in the gap: %s", first, gap)
	}
	f.must(os.WriteFile(f.b.dir+"/data.ha/archive-waive", nil, 0o644))
	f.whole(f.b)
}

func TestArchiveGapIsReportedByACopyThatHeardNothing(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, refusingCommand)
	repair := f.breakArchive()
	f.write(f.a, 3)
	f.mu.Lock()
	clear(f.reports)
	f.mu.Unlock()
	f.c.configure("archive_mode = on", strings.ReplaceAll(refusingCommand, "DIR", f.dir))
	f.alive = []*node{f.c}
	f.c.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	f.c.seal()
	f.c.promote(3, 0)
	repair()
	f.finds(f.c, replication.ArchiveGap, "not known to be archived")
}

func TestArchiveByALibrary(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, "archive_library = basic_archive", "basic_archive.archive_directory = DIR/wal")
	f.whole(f.a)
	f.must(os.Chmod(f.dir+"/wal", 0o555))
	f.write(f.a, 3)
	f.failOver()
	f.must(os.Chmod(f.dir+"/wal", 0o755))
	f.whole(f.b)
	f.restores(copyBack)
}

func TestArchiveByPgBackRest(t *testing.T) {
	tier.Release(t)
	if _, err := exec.LookPath("pgbackrest"); err != nil {
		t.Skip("pgBackRest is not installed")
	} else if os.Getenv("HA_POSTGRES_BIN") != "" {
		t.Skip("Debian's pgBackRest needs Debian's PostgreSQL")
	}
	const tool = "pgbackrest --no-config --stanza=db --pg1-path=DATA --repo1-path=DIR/wal --lock-path=DATA.ha --log-level-file=off "
	for name, options := range map[string]string{"plain": "", "asynchronous": "--archive-async --spool-path=DATA.ha/spool "} {
		t.Run(name, func(t *testing.T) {
			f := newArchived(t, "archive_command = test -e DIR/wal/backup && test ! -e DIR/down && "+tool+options+"--compress-type=lz4 archive-push %p")
			create := strings.NewReplacer("DIR", f.dir, "DATA", f.a.params["data"]).Replace(tool + "--no-online stanza-create")
			output := &spawn.Head{Limit: 4096}
			job := f.db(f.a).shell(create)
			job.Stdout, job.Stderr = output, output
			if err := spawn.Run(t.Context(), job); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			repair := f.breakArchive()
			f.write(f.a, 3)
			f.failOver()
			repair()
			f.whole(f.b)
			f.restores(tool + "archive-get %f %p")
		})
	}
}

func TestArchiveThatHangsIsReported(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, "archive_command = while test -e DIR/down; do sleep 1; done; cp %p DIR/wal/%f")
	repair := f.breakArchive()
	segment := f.write(f.a, 1)
	f.failOver()
	f.finds(f.b, replication.ArchiveFails, "hangs at "+segment)
	f.b.crash(cluster.CodeFailedPromoted) // its stop does not wait for the command
	repair()
	f.b.seal()
	f.b.promote(4, 0)
	f.whole(f.b)
	f.restores(copyBack)
}

func TestArchiveThatHasFilledTheDisk(t *testing.T) {
	tier.Release(t)
	dir, hosts := sharedTempDir(t), newHosts(t)
	a, b := hosts.a, hosts.b
	disk := sharedTempDir(t)
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=300m"); err != nil {
		t.Skip("needs root")
	}
	defer syscall.Unmount(disk, syscall.MNT_DETACH)
	defer a.run("stop", cluster.CodeOK)
	a.params["data"] = disk + "/data"
	hosts.must(os.Symlink(disk+"/data.ha", a.dir+"/data.ha")) // for the socket
	a.run("start", cluster.CodeOK)
	b.run("start", cluster.CodeOK)
	b.params["max_wal_kept"] = "64MB"
	f := archiving(dir, hosts, refusingCommand, "min_wal_size = 32MB", "max_wal_size = 32MB")
	repair := f.breakArchive()
	for f.db(a).Dir.Room() > 20<<20 {
		f.write(a, 1)
		b.catchUp(a)
		b.sql("checkpoint")
	}
	f.finds(a, replication.DiskFills, disk)
	b.seal()
	a.sql("insert into t values (-1)")
	os.WriteFile(disk+"/filler", make([]byte, f.db(a).Dir.Room()-1<<20), 0o600)
	a.crash(cluster.CodeFailedPromoted)
	b.promote(3, 0)
	a.failJob(replication.Order{Kind: replication.Rewind, Source: "b", Timeline: 3}, "no space left")
	rebuild := replication.Order{Kind: replication.Rebuild, Source: "b", Timeline: 3}
	f.must(a.try(rebuild))
	f.await("the rebuild has ended", func() bool { return a.report().Job == nil })
	repair()
	f.whole(b)
	f.restores(copyBack)
	a.agent.instance(resource).forgetFailure()
	a.job(rebuild)
}

func TestArchiveGetsNothingFromAReplicaPromotedByHand(t *testing.T) {
	tier.Release(t)
	f := newArchived(t, refusingCommand)
	f.b.sql("select pg_promote()")
	poisoned := func() bool {
		files, _ := filepath.Glob(f.dir + "/wal/00000003*")
		return files != nil
	}
	f.until("its archiver has tried", func() bool {
		log, _ := os.ReadFile(f.b.agent.servers.Log(resource).Path)
		return poisoned() || strings.Contains(string(log), "archiving is not configured")
	})
	if poisoned() {
		t.Error("the archive has the replica's timeline")
	}
}
