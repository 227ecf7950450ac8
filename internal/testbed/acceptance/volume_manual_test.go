package acceptance

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// This file follows the pages of the manual that use a volume.

const applicationQuickStart = "start/application.md"

func TestVolumeQuickStart(t *testing.T) {
	tier.Release(t)
	Need(t, "mariadb-server", "python3-aiosmtpd")
	v := newBareHosts(t, lab.Spec{Nodes: 4, Links: 1}, "/var/lib/mysql")
	follow := func(sections ...string) {
		t.Helper()
		FollowQuickStart(t, v.lab, applicationQuickStart, sections...)
	}
	// host2 serves from the drill on.
	const countOrders = "mariadb --skip-column-names -e 'select count(*) from shop.orders'"
	labtest.Serve(t, v.lab, lab.Client, "aiosmtpd", "-n", "-l", mailServer, "-c", "aiosmtpd.handlers.Mailbox", "/tmp/mail")

	follow("1. Packages and ports", "2. The database", "3. The cluster", "4. Protect it", "5. Test a failover")
	v.on("host3", "cd /root; test -s acknowledged; ! grep -vxFf stored acknowledged")
	orders := v.on("host2", countOrders)
	v.awaitCopy("host1", client.VolumeCopyCurrent)
	follow("6. Get alerts")

	v.must(v.lab.FailDataDisk(t.Context(), "host1"))
	v.eventually(lab.Client, "grep -r 'Subject:.*mariadb is at risk' /tmp/mail")
	v.must(v.lab.RepairDataDisk(t.Context(), "host1"))
	v.on("host1", "dd if=/dev/zero bs=1M count=256 oflag=direct status=none of="+lab.DataDisk)
	follow("A disk has failed")

	v.on("host1", "systemctl stop ha")
	v.must(v.lab.Blackout("host1"))
	v.on("host4", "printf '[mysqld]\\nbind-address = 0.0.0.0\\n' >/etc/mysql/mariadb.conf.d/60-site.cnf")
	follow("A new host")

	v.must(v.lab.ResizeDataDisk(t.Context(), "host2", 320<<20))
	v.must(v.lab.ResizeDataDisk(t.Context(), "host4", 320<<20))
	follow("More space")
	v.on("host2", "test $(stat -f -c %b /var/lib/mysql) -gt $((256 * 256))")

	v.must(v.lab.Blackout("host2"))
	v.must(v.lab.Blackout("host4"))
	v.must(v.lab.Start("host2"))
	v.eventually("host2", "ha status | grep -- 'ha volume promote mariadb-data host2 --accept-loss'")
	follow("After a blackout")
	v.must(v.lab.Start("host4"))
	v.eventually("host2", "ha volume rebuild mariadb-data host4 --yes")

	follow("Reading the data without `ha`")
	v.eventually("host2", "ha is host4 online; ha wait")
	follow("Leaving")
	v.expect("host2", "grep -c drbd /proc/mounts || true", "0")
	v.expect("host2", countOrders, orders)
}

// uploadSite stores the body of a request as a file, and counts the requests of a session.
const uploadSite = `mkdir -p /var/www/site; chown www-data /var/www/site
	cat >/etc/nginx/sites-available/default <<'END'
server {
  listen 80 default_server;
  root /var/www/site;
  index index.php;
  location ~ \.php$ { include fastcgi.conf; fastcgi_pass unix:/run/php/php-fpm.sock; }
}
END
	echo '<?php session_start(); echo ++$_SESSION["n"]; if ($_POST) file_put_contents("upload", $_POST["text"]);' >/var/www/site/index.php`

func TestVolumeForUploads(t *testing.T) {
	tier.Release(t)
	Need(t, "php-fpm")
	v := newBareHosts(t, lab.Spec{Nodes: 3, Links: 1}, "/var/lib/php/sessions")
	FollowQuickStart(t, v.lab, applicationQuickStart, "3. The cluster")
	v.on("host1", uploadSite)
	v.on("host2", uploadSite)
	v.on("host1", "systemctl start $(basename /lib/systemd/system/php*-fpm.service) nginx")
	const browser = "curl --silent --fail --cookie /tmp/cookies --cookie-jar /tmp/cookies "
	v.expect(lab.Client, browser+"--data text=early 10.77.1.1", "1")
	v.on(lab.Client, "sed -i s/10.77.1.1/10.77.1.100/ /tmp/cookies")

	FollowQuickStart(t, v.lab, "recipes/uploads.md")
	v.expect("host2", "grep -c /var/www/site /proc/mounts", "1")
	v.expect(lab.Client, browser+"10.77.1.100/upload 10.77.1.100", "early2")
}
