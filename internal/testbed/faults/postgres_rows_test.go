package faults_test

import (
	"time"

	"linuxha/internal/testbed/faults"
)

const (
	// hangTimeout is the default both of the primary's monitor and of disk_timeout.
	hangTimeout = 20 * time.Second

	switchover = "\nha resource move db $SPARE\n"
	pgcrypto   = "/usr/lib/postgresql/$MAJOR/lib/pgcrypto.so"
	locale     = "/usr/lib/locale/xx_XX.utf8"
	archive    = "/srv/archive"
	createSlot = `sql "select pg_create_logical_replication_slot('feed', 'test_decoding')"` + "\n"
	dropSlot   = `local_sql "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name = 'feed'"`
)

// walDisk moves the WAL of an existing server to a file system of its own.
const walDisk = `
[ -d $DATA ] || exit 0
truncate -s 300M /srv/wal.img
mkfs.ext4 -q -m 0 /srv/wal.img
printf '[Mount]\nWhat=/srv/wal.img\nWhere=/srv/wal\n[Install]\nWantedBy=sysinit.target\n' >/etc/systemd/system/srv-wal.mount
systemctl enable --quiet --now srv-wal.mount
chown postgres: /srv/wal
mv $DATA/pg_wal /srv/wal
ln -s /srv/wal/pg_wal $DATA`

const smallDisk = `
cp -a /var/lib/postgresql /srv/moved
mount -t tmpfs -o size=250m data /var/lib/postgresql
cp -aT /srv/moved /var/lib/postgresql
rm -r /srv/moved`

func remove(path string) string  { return "mv " + path + " " + path + ".removed\n" }
func putBack(path string) string { return "mv " + path + ".removed " + path + "\n" }

// suspend stops the process whose PID a command prints. The cluster may replace it before resume.
func suspend(command string) string {
	return command + " >/run/suspended; kill -STOP $(cat /run/suspended)"
}

const resume = "kill -CONT $(cat /run/suspended) || true"

// onNodes is for what has no counterpart on an unclustered server.
func onNodes(script string) string { return "$CLUSTERED || exit 0\n" + script }

func whileStopped(script string) string {
	return "if $CLUSTERED; then ha node standby $(hostname); else unit stop; fi\n" + script +
		"\nif $CLUSTERED; then ha node online $(hostname); else unit start || true; fi"
}

// databaseFaults is the table. A statement runs once, on the serving node, and replicates from there.
var databaseFaults = []faults.Row{
	// Roles and sessions
	{
		Name: "nologin", On: serving, Harmless: true, Timeout: hangTimeout,
		Do:   "sql 'alter role postgres nologin'",
		Undo: "sql 'alter role postgres login'",
	},
	{
		Name: "nosuperuser", On: serving, Harmless: true,
		Do:   "sql 'alter role postgres nosuperuser'",
		Undo: "sql 'alter role postgres superuser'",
	},
	{
		Name: "read-only-default", On: serving,
		Do:   "sql 'alter role all set default_transaction_read_only = on'",
		Undo: "sql 'begin read write; alter role all reset default_transaction_read_only; commit'",
	},
	{
		Name: "connections-exhausted", On: serving, InDoubt: true,
		Do: `systemd-run --quiet --unit leak leak-connections $ADDRESS
			while psql -X -h $ADDRESS -U app shop -c ''; do sleep 1; done`,
		Undo: "systemctl stop leak",
	},

	// Processes
	{
		Name: "backend-killed", On: serving, Harmless: true,
		Do: `printf '%s\n' 'select pg_backend_pid() \g /run/backend' '\! kill -KILL $(cat /run/backend) && touch /run/killed' |
				psql -XAt -h $ADDRESS -U app shop
			test -e /run/killed`,
	},
	{
		Name: "postmaster-hangs", On: serving, Timeout: hangTimeout, Detection: hungPrimary, FailsOver: true,
		Report: "https://github.com/patroni/patroni/issues/1371",
		Do:     suspend("head -1 $DATA/postmaster.pid"),
		Undo:   resume,
	},
	{
		Name: "replay-stuck", On: spare, Harmless: true,
		Do:   onNodes(suspend(`local_sql "select pid from pg_stat_activity where backend_type = 'startup'"`)),
		Undo: onNodes(resume),
	},
	{
		Name: "replay-paused", On: spare, Harmless: true,
		Do:   onNodes("local_sql 'select pg_wal_replay_pause()'"),
		Undo: "local_sql 'select pg_wal_replay_resume() where pg_is_in_recovery()'",
	},

	// What the data needs from its host
	{Name: "locale-missing", On: spare, Do: remove(locale), Undo: putBack(locale)},
	{Name: "library-missing", On: []faults.Place{faults.Serving, faults.Spare}, Do: remove(pgcrypto), Undo: putBack(pgcrypto)},
	{
		Name: "tablespace-unmounted", On: spare,
		Prepare: "mv /srv/tablespace /srv/volume; mkdir /srv/tablespace; mount --bind /srv/volume /srv/tablespace",
		Do:      "umount --lazy /srv/tablespace",
		Undo:    "mount --bind /srv/volume /srv/tablespace",
	},

	// Disks
	{
		Name: "wal-disk-hangs", On: serving, Timeout: hangTimeout, Detection: hungDisk, FailsOver: true, Freezes: "/srv/wal", NeedsFirstHost: true,
		Prepare: walDisk,
		Do:      "fsfreeze --freeze /srv/wal; touch /run/frozen",
		Undo:    "[ ! -e /run/frozen ] || fsfreeze --unfreeze /srv/wal",
	},
	{
		Name: "disk-full", On: serving, Detection: fullDisk, FailsOver: true,
		Report:  "https://github.com/patroni/patroni/issues/1732",
		Prepare: smallDisk,
		Do: fill("/var/lib/postgresql") + `
			systemd-run --quiet --unit filler sh -c 'while sleep 0.5; do cat /dev/zero >>/var/lib/postgresql/filler; done'
			WITHIN=3 # Beside a dead host, the successor has no replica, and so its commits wait.
			for round in $(seq 10); do segments || break; done # uses up the preallocated ones`,
		Undo: "systemctl stop filler; rm /var/lib/postgresql/filler; unit restart",
	},
	{
		// The disks have less room than max_wal_kept, and than is written.
		Name: "replica-absent-and-wal-grows", On: spare, Harmless: true,
		Prepare: smallDisk + `
			mount -o remount,size=400m /var/lib/postgresql
			[ ! -d $ETC ] || printf 'max_wal_size = 32MB\nmin_wal_size = 8MB\n' >>$ETC/postgresql.conf`,
		Do: onNodes("ha node standby $(hostname)"),
		Then: `for round in $(seq 48); do
				last=$(sql "select pg_walfile_name(pg_logical_emit_message(true, '', repeat('x', 8 << 20)) - (2 << 20))")
				until [ -e ` + archive + `/$last ]; do sleep 0.2; done
			done`,
		Undo: onNodes("ha node online $(hostname)"),
	},
	{
		Name: "volume-mounted-late", On: spare, Spoils: true, Harmless: true,
		Do: onNodes(`until cp -aT /var/lib/postgresql /srv/volume; do :; done # files come and go
			mount --bind /srv/volume /var/lib/postgresql`),
	},
	{
		Name: "volume-missing", On: spare,
		Do:   whileStopped("mount -t tmpfs -o uid=postgres,mode=755 empty /var/lib/postgresql"),
		Undo: "umount /var/lib/postgresql; unit start",
	},
	{
		// A new disk looks like a missing volume, so the procedure includes the rebuild.
		Name: "disk-replaced", On: spare, Harmless: true,
		Do:   onNodes(whileStopped("rm -r $DATA $DATA.ha /srv/tablespace/*")),
		Then: "ha postgres rebuild db $SPARE --yes",
	},

	// Network
	{Name: "port-closed", On: spare, Detection: closedPort, Do: drop("iifname link1 tcp dport 5432"), Undo: openFirewall},
	{Name: "replication-blocked", On: spare, Harmless: true, Do: drop("iifname link1 tcp sport 5432"), Undo: openFirewall},

	// The archive
	{Name: "archive-fails", On: all, Harmless: true, Do: remove(archive), Then: "segments", Undo: putBack(archive)},
	{
		Name: "archive-fails-and-switchover", On: all, Harmless: true,
		Report: "https://github.com/cloudnative-pg/cloudnative-pg/pull/6141",
		Do:     remove(archive), Then: "segments" + switchover, Undo: putBack(archive),
	},
	{
		Name: "archive-fails-and-crash", On: all, PowerCut: true, FailsOver: true,
		Report: "https://github.com/cloudnative-pg/cloudnative-pg/issues/5969",
		Do:     remove(archive), Then: "segments", Undo: putBack(archive) + "unit start",
	},
	{
		Name: "archive-fails-and-rebuild", On: all, Harmless: true,
		Do: remove(archive), Then: "segments" + switchover + "ha postgres rebuild db $SERVING --yes", Undo: putBack(archive),
	},
	{
		// Only the primary keeps one segment, so its loss leaves a hole that must be reported.
		Name: "archive-fails-and-wal-deleted", On: all, Spoils: true, Harmless: true,
		Do: remove(archive) + onNodes(`if [ $(local_sql 'select pg_is_in_recovery()') = f ]; then
				segments >/srv/shared/unarchived
				sql 'create table marker (); checkpoint'
			else
				until local_sql 'table marker'; do sleep 0.5; done
				local_sql checkpoint
				find $DATA $DATA.ha -ignore_readdir_race -name $(head -1 /srv/shared/unarchived) -delete
			fi`),
		Undo: putBack(archive),
	},

	// Slots
	{
		Name: "cdc-client-and-switchover", On: serving, Harmless: true,
		Report: "https://github.com/patroni/patroni/issues/3022",
		Do: createSlot + `systemd-run --quiet --unit feed capture-changes $ADDRESS
			until sql "select active from pg_replication_slots where slot_name = 'feed'" | grep -q t; do sleep 0.5; done`,
		Then: "sql 'create table change ()'" + switchover,
		Undo: "systemctl stop feed || true\nuntil " + dropSlot + "; do sleep 0.5; done",
	},
	{
		Name: "slot-and-switchback", On: serving, Harmless: true,
		Report: "https://github.com/patroni/patroni/issues/1749",
		Do:     createSlot,
		Then: `until ha ready | grep -q 'lacks slot feed'; do sleep 1; done
			if ! ha status | grep -q ' is lost'; then # else there is neither a failover nor a drill
				until ha ready | grep -q 'can lose slot feed'; do sleep 1; done
				ha drill db --dry-run | grep -q 'slot feed'
			fi
			ha postgres switchover db $SPARE
			until ha postgres switchover db $SERVING; do sleep 1; done
			until ha status | grep -q 'slot feed is stale'; do sleep 1; done`,
		Undo: dropSlot,
	},
	{
		Name: "subscription-unconfirmed", On: serving, Spoils: true, Harmless: true,
		Do: `sql "create subscription erp connection 'host=/nonexistent' publication p with (connect = false)"
			sql 'alter subscription erp enable'`,
		Then: "until ha status | grep -q 'subscription erp'; do sleep 1; done",
		Undo: "sql 'alter subscription erp set (synchronous_commit = on)'",
	},
	{Name: "slot-abandoned", On: serving, Harmless: true, Do: createSlot + "segments", Undo: dropSlot},

	// Routine commands
	{
		Name: "hba-invalid", On: serving, Harmless: true, NeedsFirstHost: true,
		Do: `line='hostssl all app 10.77.0.0/16 md5 clientcert=1'
			if $CLUSTERED; then
				sed "/hba/s|\[|[\"$line\", |" /root/cluster.hcl >/root/new.hcl
				! ha apply --yes /root/new.hcl
			else
				cp $ETC/pg_hba.conf /root; echo "$line" >>$ETC/pg_hba.conf; unit reload
			fi`,
		Undo: "$CLUSTERED || cp /root/pg_hba.conf $ETC; unit reload",
	},
	{
		Name: "package-upgraded", On: all, Harmless: true,
		Do: "systemctl daemon-reload; systemctl stop postgresql postgresql@$MAJOR-'*'; systemctl start postgresql; unit start",
	},
	commitsInMaintenance,
	{Name: "restart-by-hand", On: serving, Harmless: true, Do: "pg_ctlcluster $MAJOR main restart || $CLUSTERED"},
}
