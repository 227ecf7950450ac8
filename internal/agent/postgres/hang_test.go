package postgres

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"linuxha/internal/agent/postgres/disktest"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
	"linuxha/internal/testbed/tier"
)

func (n *node) inDirectory(script string) {
	n.f.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = n.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		n.f.Fatalf("%s: %v: %s", script, err, output)
	}
}

// newPairOnDisks returns a primary a and its replica b, each on its own file system.
func newPairOnDisks(t *testing.T) *fixture {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	f := newHosts(t)
	for _, n := range []*node{f.a, f.b} {
		n.inDirectory("chmod 755 .; truncate -s 400M image; mkfs.ext4 -q image; mkdir disk; mount -o loop image disk")
		t.Cleanup(func() {
			n.agent.Run(context.Background(), n.op("stop"))
			cadence.Poll(context.Background(), func() (bool, error) { return n.agent.instance(resource).testDisks().Waiting == 0, nil })
			n.inDirectory("umount disk || { umount -l disk; false; }")
		})
		n.params["data"] = n.dir + "/disk/data"
		n.params["settings"] = strings.Replace(n.params["settings"], "/data.ha", "/disk/data.ha", 1)
		n.run("start", cluster.CodeOK)
	}
	f.a.job(replication.Order{Kind: replication.Create})
	f.system = f.a.seal().System
	f.a.promote(2, 0)
	f.a.sql("create table t (id int)")
	f.b.job(replication.Order{Kind: replication.Rebuild, Source: "a", Timeline: 2})
	f.b.follow(f.a)
	f.a.require(1, f.b)
	return f
}

// hangDisk freezes the node's file system. That also ends if the test is killed.
func (n *node) hangDisk() (thaw func()) {
	cmd := exec.Command("sh", "-c", `trap '' INT TERM; read _; fsfreeze -u "$0"`, n.dir+"/disk")
	hold, err := cmd.StdinPipe()
	n.f.must(err)
	n.f.must(cmd.Start())
	thaw = func() { hold.Close(); cmd.Wait() }
	n.f.Cleanup(thaw)
	n.inDirectory("fsfreeze -f disk")
	return thaw
}

func TestHungDisks(t *testing.T) {
	tier.Release(t)
	f := newPairOnDisks(t)
	a, b := f.a, f.b
	client := a.connect()
	thawA, thawB := a.hangDisk(), b.hangDisk()
	go client.Exec(t.Context(), "insert into public.t values (1)")

	t.Log("if all disks hang, nothing stops, and no call hangs")
	if err := b.try(replication.Order{Kind: replication.Follow, Source: "a", Name: replication.Member{Copy: b.id}.Name(f.epoch)}); err != errAbandoned {
		t.Fatalf("an order returns %v", err)
	}
	f.until("both report it", func() bool {
		return a.report().Found(replication.DiskHangs) != nil && b.report().Found(replication.DiskHangs) != nil
	})
	b.run("monitor", cluster.CodeOK)
	a.monitorLater(cluster.CodePromoted)

	t.Log("the monitor still logs in")
	in := a.agent.instance(resource)
	in.noteAccess(func(a *access) { a.refusal = session.ErrNoSuperuser })
	a.monitorUntil(cluster.CodePromoted, replication.RefusesAgent, false)

	t.Log("the primary fails once the replica's disk works, and cannot be stopped")
	thawB()
	b.monitorUntil(cluster.CodeOK, replication.DiskHangs, false)
	f.until("the abandoned order has taken effect", func() bool { return b.report().Source == "a" })
	a.monitorLater(cluster.CodeFailedPromoted)
	for _, action := range []string{"demote", "stop"} {
		op := a.op(action)
		op.Timeout = time.Hour
		if result := a.agent.Run(t.Context(), op); !strings.Contains(result.Reason, "its disk hangs") {
			t.Fatalf("%s returns %+v", action, result)
		}
	}
	thawA()
	f.until("it stops", func() bool { return a.agent.Run(t.Context(), a.op("stop")).Code == cluster.CodeOK })
	a.run("start", cluster.CodeOK)
	if a.report().Found(replication.DiskHangs) == nil {
		t.Error("the copy is fit again at once")
	}
}

func TestReadOnlyTablespaceFailsThePrimary(t *testing.T) {
	tier.Release(t)
	f := newPairOnDisks(t)
	a := f.a
	a.inDirectory(`mkdir space; mount -t tmpfs -o ro none space; ln -s "$PWD/space" disk/data/pg_tblspc/99999`)
	defer a.inDirectory("umount -l space")
	a.monitorUntil(cluster.CodePromoted, replication.DiskHangs, true)
	f.until("the replica's disk is tested", func() bool { return f.b.report().DiskWorks })
	a.monitorLater(cluster.CodeFailedPromoted)
	a.run("demote", cluster.CodeOK)
}

func TestStallsAreReported(t *testing.T) {
	tier.Release(t)
	f := newCluster(t)
	defer f.c.freeze("walreceiver")()
	f.must(f.outcome(f.a.insert(1)))
	f.until("the stream to c stalls", func() bool {
		streams := f.a.report().Streams
		return len(streams) == 2 && !streams[0].Stalled && streams[1].Stalled
	})
	f.must(syscall.Kill(f.a.postmaster(), syscall.SIGSTOP))
	code := make(chan int)
	go func() { code <- f.a.agent.Run(t.Context(), f.a.op("monitor")).Code }()
	f.until("the primary is unresponsive", func() bool { return f.a.report().Unresponsive })
	f.must(syscall.Kill(f.a.postmaster(), syscall.SIGCONT))
	if <-code != cluster.CodePromoted || f.a.report().Unresponsive {
		t.Error("the primary has not recovered")
	}
}

func TestAnAbandonedCallOutlastsItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var left abandoned
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := abandonable(ctx, &left, func(time.Duration) bool { return true }, func(ctx context.Context) (any, error) { return <-ctx.Done(), nil })
		cancel()
		if synctest.Wait(); err != errAbandoned || !left.pending() {
			t.Fatalf("the call has ended with its caller, which got %v", err)
		}
		left.cancel()
		if synctest.Wait(); left.pending() {
			t.Error("the call cannot be cancelled")
		}
	})
}

func TestDiskDown(t *testing.T) {
	for status, want := range map[disktest.Status]bool{
		{Waiting: 6 * time.Second, Dir: "/data"}:                            false,
		{Waiting: time.Minute, Dir: "/data/pg_wal"}:                         true,
		{Waiting: time.Minute, Dir: "/data/pg_tblspc/1"}:                    false,
		{Failure: "read-only", FailedIn: "/data"}:                           true,
		{Failure: "read-only", FailedIn: "/data/pg_tblspc/1", Dir: "/data"}: false,
	} {
		if got := diskDown(status, "/data", 20*time.Second); got != want {
			t.Errorf("%+v: got %t", status, got)
		}
	}
}
