package acceptance

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

const fillDisk = "cat /dev/zero >>/var/lib/postgresql/filler || true"

var survivors = []string{"host1", "host2"}

// besideADeadReplica returns a database whose primary host1 and replica host2 have small disks.
func besideADeadReplica(t *testing.T, settings string) *database {
	d := unfencedOn(t, threePlainHosts, "sealing")
	for _, node := range survivors {
		d.types(node, "mount -t tmpfs -o size=600M,mode=755,uid=$(id -u postgres) disk /var/lib/postgresql")
	}
	d.create("synchronous_min = 1\n" + `settings = { max_wal_size = "64MB", min_wal_size = "32MB"` + settings + " }")
	if d.settle() != "host1" {
		d.types("host1", "ha postgres switchover db host1")
		d.settle()
	}
	d.awaitSlots()
	d.must(d.lab.Crash("host3"))
	d.lose("host3")
	return d
}

func (d *database) awaitSlots() {
	for _, node := range d.copies {
		d.awaitOn(node, "ls -d "+dataDirectory+"/pg_replslot/ha_keep_*")
	}
}

func (d *database) awaitOn(node, commands string) {
	d.t.Helper()
	d.await(commands+" on "+node, func() error { return d.run(node, commands) })
}

func (d *database) sql(statement string) string {
	d.t.Helper()
	result, err := d.query(writeAddress, statement)
	d.must(err)
	return result
}

// writeWAL completes segments of 16 MB.
func (d *database) writeWAL(segments int) {
	for range segments {
		d.awaitWrites()
		d.sql("select pg_switch_wal(), pg_sleep(0.5)")
	}
}

func TestBuiltinPostgresGivesUpRetainedWAL(t *testing.T) {
	tier.Release(t)
	d := besideADeadReplica(t, "")
	d.sql("select pg_create_physical_replication_slot('vault', true)")
	started := d.sql("select pg_postmaster_start_time()")
	d.writeWAL(17)
	d.awaitStatus("host1", "on host2: the WAL that is kept for host3 will be given up")
	d.awaitStatus("host1", "slot vault will be given up")
	d.awaitOn("host1", "cd "+dataDirectory+"/pg_replslot; ls vault ha_keep_host3")
	d.writeWAL(23)
	d.awaitStatus("host1", "on host2: the WAL for host3 was given up")
	d.awaitStatus("host1", "slot vault was dropped")
	t.Log(d.types("host1", "ha status; df -m /var/lib/postgresql"))
	if got := d.sql("select string_agg(slot_name, ' ') from pg_replication_slots"); got != "ha_keep_host2" {
		t.Errorf("the slots are %s", got)
	}
	d.must(d.lab.Start("host3"))
	d.regain()
	d.awaitOn("host1", "rm -f "+dataDirectory+".ha/given-up-slots; ha check")
	d.awaitOn("host2", "ls "+dataDirectory+"/pg_replslot/ha_keep_host3")
	if d.sql("select pg_postmaster_start_time()") != started {
		t.Error("the primary has restarted")
	}
}

func TestBuiltinPostgresKeepsUnarchivedWALOnAShortDisk(t *testing.T) {
	tier.Release(t)
	const archive = lab.SharedDisk + "/archive"
	d := besideADeadReplica(t, `, archive_mode = "on", archive_command = "cd `+archive+` && test -s $OLDPWD/%p && touch %f"`)
	first := d.sql("select pg_walfile_name(pg_current_wal_lsn())")
	d.writeWAL(17)
	d.types("host1", "cd /var/lib/postgresql; fallocate -l $(($(df -m --output=avail . | tail -1) - 110))M filler")
	d.writeWAL(3)
	d.awaitStatus("host1", "^! .*archiv")
	d.types("host1", fmt.Sprintf("cd %s; ls pg_wal/%s pg_replslot/ha_keep_host3", dataDirectory, first))
	d.types("host1", "chmod a+x "+lab.SharedDisk+"; install -d -o postgres "+archive)
	d.awaitStatus("host1", "on host1: the WAL for host3 was given up")
	d.types("host1", "ls "+archive+"/"+first)
}

func TestBuiltinPostgresRecoversFromFullDisks(t *testing.T) {
	tier.Release(t)
	d := besideADeadReplica(t, "")
	d.await("host3 has left the set, so that its WAL may be given up", func() error {
		s, err := d.lab.ClusterStatus(t.Context())
		if err != nil {
			return err
		}
		confirms := slices.ContainsFunc(s.Databases[0].Copies, func(c client.Copy) bool { return c.Node == "host3" && c.Confirms })
		if confirms || !s.Databases[0].Protected {
			return errors.New(lab.Describe(s))
		}
		return nil
	})
	// The WAL is written at once, so that the recorded positions of both copies lie before it.
	d.sql("select pg_logical_emit_message(false, 'test', ''), pg_switch_wal() from generate_series(1, 14)")
	d.types("host1", "ha resource stop db; ha wait || true")
	for _, node := range survivors {
		d.awaitOn(node, "! pidof postgres")
		d.types(node, fillDisk)
	}
	d.types("host1", "timeout 5 ha resource start db || true")
	timeline := func() int {
		n, _ := strconv.ParseInt(d.sql("select left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16, 0)
		return int(n)
	}
	d.checkCopies()
	d.awaitStatus("host1", "the WAL for host3 was given up")

	// Now there is no WAL left to give up.
	before := timeline()
	for _, node := range survivors {
		d.types(node, `setsid sh -c 'while test ! -e /run/enough; do `+fillDisk+`; truncate -s -4M /var/lib/postgresql/filler; sleep 1; done
			rm /var/lib/postgresql/filler' >/dev/null 2>&1 </dev/null &`)
	}
	d.await("promotions keep failing", func() error {
		d.query(writeAddress, "select pg_switch_wal()") // until the recycled segments are used up
		return d.run("host1", "ha status | grep 'promotions have failed'")
	})
	t.Log(d.types("host1", "sleep 15; ha status"))
	for _, node := range survivors {
		d.types(node, "touch /run/enough")
	}
	d.settle()
	d.checkIntegrity()
	if used := timeline() - before; used > 20 {
		t.Errorf("%d timelines were used", used)
	}
}

// The disk is full before anything was announced.
func TestBuiltinPostgresAnnouncesALossBeforeAStart(t *testing.T) {
	tier.Release(t)
	d := besideADeadReplica(t, "")
	d.sql("select pg_create_physical_replication_slot('vault', true)")
	d.writeWAL(8)
	d.types("host1", "ha resource stop db; ha wait || true")
	d.awaitOn("host1", "! pidof postgres")
	d.types("host1", fillDisk+"; setsid ha resource start db >/dev/null 2>&1 </dev/null &")
	d.awaitStatus("host1", "slot vault was dropped")
	d.awaitOn("host1", `logged() { date +%s -d "$(grep -m1 "$1.*slot=vault" /var/log/ha.log | cut -d' ' -f1 | cut -d= -f2)"; }
		notice=$(($(logged 'gave up') - $(logged 'will be given up')))
		grep 'will be given up.*slot=vault' /var/log/ha.log && test $notice -ge 2`)
	d.checkCopies()
}
