package acceptance

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// The full disk is that of a tablespace, so that no server ends by itself for want of WAL.
func TestBuiltinPostgresYieldsToAReplicaWithRoom(t *testing.T) {
	tier.Release(t)
	const fill = "cat /dev/zero >/srv/space/filler || true"
	d := newDatabase(t, threeHosts, "")
	for _, node := range d.copies {
		d.types(node, "mkdir /srv/space; mount -t tmpfs -o size=100M,mode=700,uid=$(id -u postgres) disk /srv/space; install -d -o postgres /srv/space/db")
	}
	first := d.settle()
	full := d.replicaOf(first)
	roomy := d.replicaOf(full)
	d.must(d.onPrimary(first, "create tablespace space location '/srv/space/db'"))
	d.checkCopies()
	d.types(full, fill)
	d.awaitStatus(first, "^! .*"+full+".* full")
	d.awaitStatus(first, "^  "+full+" +streaming +no")
	d.types(first, fill)
	d.awaitStatus(roomy, "^  "+roomy+" +primary")
	d.awaitStatus(roomy, "^  "+full+" +streaming +yes") // no replica has room now
	d.checkCopies()

	d.types(roomy, fill)
	d.awaitStatus(roomy, "^database db: waiting.* full")
	for _, node := range []string{roomy, first, full} {
		d.types(node, "rm /srv/space/filler")
	}
	if now := d.settle(); now != roomy {
		t.Errorf("the primary has moved to %s, which had no room either", now)
	}
	d.checkIntegrity()
}

func TestBuiltinPostgresOnDisksWithoutAFreeByte(t *testing.T) {
	tier.Release(t)
	var (
		disk  = labtest.PostgresClusters
		fill  = "cat /dev/zero >" + disk + "/filler || true"
		mount = "mv " + disk + " /srv/saved; mkdir " + disk + "; mount -t tmpfs -o size=300M,mode=755,uid=$(id -u postgres) disk " + disk + "; cp -a /srv/saved/. " + disk
	)
	d := newDatabase(t, twoHosts, "synchronous_min = 1")
	for _, node := range d.copies {
		d.settle()
		d.must(d.offline(node, mount))
	}
	primary := d.settle()
	replica := d.replicaOf(primary)

	// Commits need this replica, so it goes on confirming them while it is nearly full.
	d.types(replica, fill+"; truncate -s -20M "+disk+"/filler")
	d.awaitStatus(primary, "^! .*"+replica+".* full")
	d.settle()
	d.checkCopies()
	d.types(replica, "rm "+disk+"/filler")

	d.types(primary, fill)
	d.awaitStatus(replica, "^  "+replica+" +primary")
	d.types(primary, "rm "+disk+"/filler")
	primary, replica = d.settle(), primary
	d.checkCopies()

	// A replica that has ended for want of room still names its disk.
	d.types(replica, fill)
	d.must(d.onPrimary(primary, "set synchronous_commit = local; create table bulk as select generate_series(1, 500000)"))
	d.awaitStatus(primary, "^! .*crashed repeatedly on "+replica+".* disk .* full")
	d.types(replica, "rm "+disk+"/filler; ha resource cleanup db-server")
	d.settle()
	d.checkCopies() // the replay needs room too

	// A promotion needs room, so the only replica takes over when it has some again.
	d.types(replica, fill)
	d.must(d.lab.Crash(primary))
	d.awaitStatus(replica, "^"+primary+" +offline")
	d.awaitStatus(replica, "^database db: promoting: promotions have failed repeatedly")
	d.awaitStatus(replica, "^! .*"+replica+".* full")
	d.types(replica, "rm "+disk+"/filler")
	d.awaitStatus(replica, "^  "+replica+" +primary")
	d.configure("")
	d.awaitWrites()
	d.copies = []string{replica}
	d.checkCopies()
}

// addTablespace puts a table of some size into a location that holds other files too.
func (d *database) addTablespace() {
	for _, node := range d.copies {
		d.types(node, "install -d -o postgres /srv/space /srv/space/PG_14_202107181; mkdir -m 700 /srv/space/lost+found")
	}
	primary := d.settle()
	d.must(d.onPrimary(primary, "create tablespace space location '/srv/space'"))
	_, err := d.query(writeAddress, "create table ballast tablespace space as select i, repeat('x', 1000) from generate_series(1, 20000) i")
	d.must(err)
	d.checkCopies()
}

// duringCopy runs a fault while a rebuild has written a part of the tablespace.
func duringCopy(fault func(d *database, replica string) error) func(*database, string, string) error {
	return func(d *database, primary, replica string) error {
		d.types(replica, `ha postgres rebuild --yes db `+replica+` >/dev/null 2>&1 &
			timeout 60 bash -c 'until compgen -G "/srv/space/ha_staging/*/*/*"; do :; done'; kill -STOP $(pidof pg_basebackup)`)
		return fault(d, replica)
	}
}

func (d *database) checkTablespace() {
	d.checkIntegrity()
	for _, node := range d.copies {
		d.types(node, "cd /srv/space; test -d PG_14_202107181; test -d lost+found; test ! -e ha_staging; test $(readlink "+dataDirectory+"/pg_tblspc/*) = /srv/space")
		if got, err := d.query(addressOf(node), "select count(*) from ballast"); got != "20000" {
			d.t.Errorf("%s has %s rows in the tablespace: %v", node, got, err)
		}
	}
}

func TestBuiltinPostgresCopiesTablespaces(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, twoHosts, "")
	d.addTablespace()
	d.survive(mishap{name: "the daemon is killed during a copy", repair: powerOn,
		inject: duringCopy(func(d *database, replica string) error {
			defer d.run(replica, "kill -CONT $(pidof pg_basebackup)") // the next daemon waits for it
			return d.run(replica, killDaemon)
		})})
	d.survive(mishap{name: "only the data directory is emptied", inject: func(d *database, _, replica string) error {
		return d.offline(replica, "rm -r "+dataDirectory)
	}})
	d.types(d.replicaOf(d.settle()), "ls -d /srv/space/PG_15_*.old-*")
	d.checkTablespace()
}

func TestBuiltinPostgresLosesPowerAroundACopy(t *testing.T) {
	tier.Release(t)
	d := newDatabase(t, lab.Spec{Nodes: 2, Links: 2, Kernel: labtest.Kernel(t)}, "")
	d.addTablespace()
	d.survive(mishap{name: "power fails during a copy", repair: powerOn,
		inject: duringCopy(func(d *database, replica string) error { return d.lab.Crash(replica) })})
	d.survive(replicaCrashes) // the new copy is recent
	d.checkTablespace()
}
