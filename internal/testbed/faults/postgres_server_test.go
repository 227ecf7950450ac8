package faults_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

var postgresBin = labtest.PostgresPrograms + "/bin"

var postgresFunctions = `
cd /
MAJOR=` + labtest.PostgresVersion + `
PATH=` + postgresBin + `:$PATH DATA=/var/lib/postgresql/$MAJOR/main ETC=/etc/postgresql/$MAJOR/main
export PGPASSWORD=secret PGSSLMODE=disable
sql() { timeout ${WITHIN:-0} psql -XqAt -h ${2:-$ADDRESS} -U dba postgres -c "$1"; }
local_sql() { sql "$1" 127.0.0.1; }
# Completes some WAL segments, and prints their names.
segments() { for i in 1 2 3 4; do sql "select pg_walfile_name(pg_switch_wal()) from pg_logical_emit_message(true, '', '')"; done; }
unit() { $CLUSTERED || systemctl $1 postgresql@$MAJOR-main; }
`

// preparePostgres gives a host all that the databases need, and no data.
const preparePostgres = `
rm -rf /etc/postgresql/* /var/lib/postgresql/*/* /srv/tablespace
cp -rT /usr/lib/locale/C.utf8 /usr/lib/locale/xx_XX.utf8
install -d -o postgres -g postgres -m 700 /srv/tablespace /srv/wal
install -d -o postgres -g postgres /run/postgresql
`

// createDatabases makes the image of a Debian server, with segments of 1 MB to keep trials cheap.
const createDatabases = `
pg_createcluster $MAJOR main --start-conf manual --locale C.UTF-8 -o listen_addresses='*' -o ssl=off \
  -o shared_buffers=8MB -o wal_level=logical -o wal_keep_size=128MB -o wal_recycle=off \
  -- --wal-segsize 1 --data-checksums --no-sync
printf 'local all all peer\nhost all all all md5\n' >$ETC/pg_hba.conf
pg_ctlcluster --skip-systemctl-redirect $MAJOR main start
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'END'
set password_encryption = md5; -- SCRAM would starve the one process that is the client of all trials
create user dba superuser password 'secret';
create user app password 'secret' in role pg_read_all_data, pg_write_all_data;
create database shop template template0 locale 'xx_XX.utf8' strategy file_copy;
create database vault strategy file_copy;
create tablespace cold location '/srv/tablespace';
create table history tablespace cold as select 1 as n;
vacuum freeze history;
create table writes (serial int primary key, value text not null);
\c shop
create table writes (serial int primary key, value text not null);
\c vault
create table writes (serial int primary key, value text not null);
create extension pgcrypto;
END
pg_ctlcluster --skip-systemctl-redirect $MAJOR main stop
printf "archive_mode = on\narchive_command = '/usr/local/bin/archive %%p %%f'\n" >>$ETC/postgresql.conf
tar -cPf /srv/shared/image.tar /etc/postgresql $DATA /srv/tablespace
`

// installPostgres puts the image on the first node and the reference host. The nodes share an archive.
const installPostgres = `
if $CLUSTERED; then archive=/srv/shared/archive; else archive=/srv/own-archive; fi
install -d -o postgres $archive
ln -s $archive /srv/archive
cat >/usr/local/bin/archive <<'END'
#!/bin/sh -e
[ ! -e /srv/archive/$2 ] || exec cmp "$1" /srv/archive/$2
new=$(mktemp -p /srv/archive)
cp "$1" $new
mv $new /srv/archive/$2
END
chmod 755 /usr/local/bin/archive
ln -s $SELF /usr/local/bin/capture-changes
ln -s $SELF /usr/local/bin/leak-connections
if [ $(hostname) = host1 ] || ! $CLUSTERED; then tar -xPf /srv/shared/image.tar; fi
`

const adoptPostgres = `
cat >>/root/cluster.hcl <<END
postgres "db" {
  address = "$ADDRESS/24"
  hba     = ["host all app,dba all md5", "host replication dba all md5"]
  adopt   = "host1"
  data    = "$DATA"
}
END
ha apply --yes /root/cluster.hcl
until pg_isready -qh $ADDRESS; do sleep 1; done
pg_basebackup -h $ADDRESS -U dba -D /srv/shared/backup --format tar --wal-method none --checkpoint fast --no-manifest
`

// labsInMemory puts the test's labs on a tmpfs, which it returns. On one disk, the copies of one
// trial would stall the commits of the others.
func labsInMemory(t *testing.T) string {
	dir, err := os.MkdirTemp("/var/tmp", "ha-faults-")
	must(t, err)
	t.Cleanup(func() { must(t, os.Remove(dir)) })
	must(t, unix.Mount("labs", dir, "tmpfs", 0, "mode=755"))
	t.Cleanup(func() { must(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	t.Setenv("HA_LAB_DIR", dir)
	return dir
}

func postgres(t *testing.T) faults.Service {
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	labtest.NeedPrograms(t, postgresBin+"/postgres", lab.NftProgram, "/sbin/mkfs.ext4", "/sbin/fsfreeze")
	self, err := os.Executable()
	must(t, err)
	image := filepath.Join(labsInMemory(t), "image.tar")
	builder := labtest.Up(t, lab.Spec{Nodes: 1, Links: 1})
	labtest.Output(t, builder, lab.NodeName(1), "sh", "-ec", postgresFunctions+preparePostgres+createDatabases)
	must(t, os.Rename(filepath.Join(builder.SharedDir(), "image.tar"), image))
	requests := map[string]faults.Request{}
	for database, value := range databases {
		requests[database] = commit(database, value)
	}
	return faults.Service{
		Name: "db", Detection: failedMonitor,
		Functions: postgresFunctions,
		Install: func(t *testing.T, l *lab.Lab) string {
			must(t, os.Link(image, filepath.Join(l.SharedDir(), "image.tar")))
			return "SELF=" + labtest.Share(t, l, self) + preparePostgres + installPostgres
		},
		Start: "unit start", Protect: adoptPostgres,
		Requests: requests,
		Audit:    auditPostgres,
	}
}
