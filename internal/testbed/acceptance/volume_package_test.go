package acceptance

import (
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// MariaDB's package creates a database wherever it finds none, and so also in the mount point of a spare.

const (
	smallMariaDB = `printf '[mysqld]\ninnodb_log_file_size = 16M\n' >/etc/mysql/mariadb.conf.d/60-site.cnf
		rm -r /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql; sync`
	mariaDBResource = `resource "mariadb" {
  agent = "systemd:mariadb"
  meta  = { data = "/var/lib/mysql" }
}`
)

var packageFaults = []volumeCase{
	{"MariaDB's package is upgraded on the spare", func(v volumeLab, primary, spare string) {
		v.on(primary, "mariadb -e 'create database shop; create table shop.orders (n int); insert into shop.orders values (7)'")
		v.eventually(spare, "ls /etc/systemd/system/mariadb.service.d/50-linux-ha-volume-data.conf")
		v.on(spare, "package=mariadb-server; "+repack)
		v.on(spare, reinstall+"; test -s /var/lib/mysql/ibdata1; sync")

		v.must(v.lab.Crash(primary))
		v.awaitFailover(spare)
		v.expect(spare, "mariadb --skip-column-names -e 'select n from shop.orders'", "7")
		v.expect(spare, "ls -d /var/lib/mysql.*/ibdata1", "/var/lib/mysql.before-ha/ibdata1")
		v.on(spare, "ha events | grep 'moves the files in the mount point /var/lib/mysql to /var/lib/mysql.before-ha'")
		v.restore()
		v.awaitMirror()
		v.eventually(spare, "ha "+labtest.Check)
	}},
	{"a program writes to the mount point of the spare", func(v volumeLab, primary, spare string) {
		v.on(spare, "systemd-run --unit writer sh -c 'exec >/var/lib/mysql/stray; echo written; exec sleep infinity'")
		v.eventually(spare, `ha status | grep 'mount point /var/lib/mysql is in use by "sleep"'`)
		v.refuses(primary, "ha resource move cache "+spare, "cannot-start")
		v.on(spare, "systemctl stop writer")
		v.eventually(spare, "ha resource move --wait 4m cache "+spare)
		v.awaitFailover(spare)
		v.eventually(spare, "ha status | grep 'set aside in /var/lib/mysql.set-aside'")
		v.expect(spare, "cat /var/lib/mysql.set-aside/stray; rm -r /var/lib/mysql.set-aside", "written")
	}},
}

func TestVolumeFaultsInTheMountPointOfTheSpare(t *testing.T) {
	tier.Release(t)
	Need(t, "mariadb-server")
	config := strings.Replace(volumeConfig, `["/var/lib/redis"]`, `["/var/lib/redis", "/var/lib/mysql"]`, 1)
	v := newVolumeLab(t, lab.Spec{Nodes: 3, Witness: true}, config)
	v.on("host1", smallMariaDB)
	v.on("host2", smallMariaDB)
	v.create()
	primary, _ := v.awaitMirror()
	v.on(primary, "mariadb-install-db --user=mysql --skip-test-db")
	v.apply(strings.Replace(config, `"redis", "address"`, `"redis", "mariadb", "address"`, 1) + mariaDBResource)
	v.eventually(primary, "ha wait --timeout 5s; mariadb-admin ping")
	v.runCases(packageFaults)
}
