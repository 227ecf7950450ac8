package acceptance

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

const (
	drbdIsPrimary = `exec grep ro:Primary/ /proc/drbd`
	// The copies are equal, and DRBD's handler no longer forbids the other one.
	drbdRedundant = `grep 'cs:Connected.*ds:UpToDate/UpToDate' /proc/drbd
		config=$(ha config show --json); [[ $config != *drbd-fence-by-handler* ]]
		status=$(ha status); [[ $status != *"no usable second copy"* ]]`
)

// onDRBD returns two hosts that have followed drbd.md.
func onDRBD(t *testing.T, spec lab.Spec, packages ...string) *lab.Lab {
	t.Helper()
	Need(t, append(packages, "drbd-utils", "resource-agents", "psmisc")...)
	spec.Nodes, spec.Links, spec.Kernel = 2, 2, labtest.Kernel(t)
	l := labtest.Up(t, spec)
	Follow(t, l, "drbd.md")
	return l
}

func TestDRBDStack(t *testing.T) {
	tier.Release(t)
	psql := labtest.PostgresPrograms + "/bin/psql -XqtA 'host=10.77.1.100 user=app password=APP-PASSWORD sslmode=disable' -c "
	Run(t, onDRBD(t, lab.Spec{}, labtest.PostgresPackage), Service{
		Page:      "drbd-postgresql.md",
		Logs:      []string{"/proc/drbd", "/var/log/postgresql/ha.log"},
		Prepare:   psql + `"create table if not exists numbers (n int)"`,
		Write:     psql + `"insert into numbers values ($1)"`,
		Read:      psql + `"select n from numbers"`,
		IsPrimary: drbdIsPrimary,
		Redundant: drbdRedundant,
		Kill:      `kill -KILL $(head -1 /srv/data/pg/postmaster.pid)`,
		Move:      `ha resource move --wait 4m db`,
	})
}

func TestNFS(t *testing.T) {
	tier.Release(t)
	Run(t, onDRBD(t, lab.Spec{KernelClient: true}, "nfs-kernel-server"), Service{
		Page: "nfs.md",
		Logs: []string{"/proc/drbd"},
		// One file stays open and locked. Writes to it fail once the lock is lost.
		Prepare: `exec 9>/mnt/locked; flock 9
			{ while dd if=/dev/zero count=1 conv=fsync >&9; do sleep 5; done; touch /run/lock-lost; } &`,
		// Both go past the client's cache, which would hide a loss.
		Write: `echo $1 | dd of=/mnt/numbers bs=16 seek=$1 conv=notrunc,sync oflag=direct,sync`,
		Read: `[ ! -e /run/lock-lost ] || { echo the lock is lost; exit 1; }
			set -o pipefail; dd if=/mnt/numbers bs=1M iflag=direct | tr -d '\0'`,
		IsPrimary: drbdIsPrimary,
		Redundant: drbdRedundant,
		Kill:      `echo 0 >/proc/fs/nfsd/threads`, // The kernel's threads take no signal.
		Move:      `ha resource move --wait 4m nfs`,
	})
}

// Only DRBD's link breaks, so the cluster sees two healthy nodes while one copy falls
// behind. That copy must not be served, whatever happens to the other.
func TestDRBDStaleCopy(t *testing.T) {
	tier.Release(t)
	l := onDRBD(t, lab.Spec{})
	r := &trial{t: t, lab: l, Service: Service{IsPrimary: drbdIsPrimary, Redundant: drbdRedundant, Logs: []string{"/proc/drbd"}}}
	defer r.explainFailure()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	on := func(host, commands string) string {
		t.Helper()
		said, err := shell(t.Context(), l, host, commands)
		must(err)
		return said
	}
	if primary := r.awaitRedundancy(); primary != "host1" {
		t.Fatalf("the file system was mounted on host1, and the cluster has moved it to %s", primary)
	}
	must(l.Cut(lab.Cut{Host: "host1", Link: 2, Direction: lab.Both}))
	on("host1", `echo newest >/srv/data/file; sync -f /srv/data; ha apply --yes /root/cluster.d`)
	must(l.Cut(lab.Cut{Host: "host1", Direction: lab.Both})) // It boots when it is fenced, and is to stay away.
	must(l.Crash("host1"))
	_, err := l.Await(t.Context(), patience, "host1 is fenced", func(s *client.Status) bool { return s.Nodes[0].State == "offline" })
	must(err)
	labtest.Holds(t, 30*time.Second, "the stale copy is not promoted", func() bool { return !r.isPrimary(t.Context(), "host2") })
	said := on("host2", `ha status; ha explain mirror --scores; ha explain data`)
	if t.Log(said); !strings.Contains(said, "drbd-fence-by-handler") {
		t.Error("nobody is told which constraint holds the copy back")
	}

	must(l.Heal(""))
	must(l.Start("host1"))
	primary := r.awaitRedundancy() // host2, if its resync has ended before the promotion
	_, err = l.Await(t.Context(), patience, primary+" serves its copy", func(s *client.Status) bool { return lab.PlaceOf(s, "data") == primary })
	must(err)
	if primary != "host2" {
		on("host2", `ha resource move --wait 4m data host2`)
	}
	if got := on("host2", `cat /srv/data/file`); got != "newest\n" {
		t.Errorf("host2 has %q", got)
	}
}
