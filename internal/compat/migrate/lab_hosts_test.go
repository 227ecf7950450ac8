package migrate

import (
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// shop's agent needs a variable and a limit to start, but not to monitor.
var shop = workload{
	cib: "shop.xml", links: 2, processes: "pidof nginx || true", request: nginx.request, redundant: "true", prepare: nginx.prepare,
	customize: `systemctl disable corosync pacemaker
		printf '%s\n' SHOP_HOME=/etc/nginx PCMK_logpriority=notice >>/etc/default/pacemaker
		cd /etc/systemd/system
		mkdir -p pacemaker.service.d corosync.service.d ha.service.d /usr/lib/ocf/resource.d/test /run/shop-cache
		printf '%s\n' [Service] LimitSTACK=16M >pacemaker.service.d/limits.conf
		printf '%s\n' [Unit] After=srv.mount [Service] ExecStartPre=/bin/true >corosync.service.d/delay.conf
		printf '%s\n' [Unit] Before=pacemaker.service [Service] ExecStart=/bin/true [Install] WantedBy=pacemaker.service >keys.service
		systemctl enable keys
		cat >/usr/lib/ocf/resource.d/test/shop <<-'END'
		#!/bin/sh
		case $1 in
		meta-data) echo '<resource-agent name="shop"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
		start) [ $(ulimit -s) = 16384 ] && nginx -c "$SHOP_HOME/nginx.conf" </dev/null >/dev/null 2>&1 ;;
		stop) nginx -s stop; while pidof nginx; do sleep 0.1; done ;;
		monitor) pidof nginx || exit 7 ;;
		esac
		END
		chmod +x /usr/lib/ocf/resource.d/test/shop`,
}

// The test follows the advice of each difference.
func TestMigrateComparesTheHosts(t *testing.T) {
	tier.Release(t)
	s := newSite(t, 2, shop)
	s.sh("host1", "crm_attribute --name dc-deadtime --delete")
	s.undisturbed(func() {
		const addLink = "ha link add host1=10.77.2.1 host2=10.77.2.2"
		s.expect("ha migrate start --yes", 1, "nothing was changed", addLink, "host1, host2: ha starts at boot", "of SHOP_HOME (from /etc/default/pacemaker",
			"pacemaker.service in After=keys.service, LimitSTACK, Wants=keys.service;", "corosync.service in After=srv.mount, ExecStartPre;")
		s.sh("host1", addLink+" --yes")
		s.everywhere(`printf '%s\n' [Unit] 'After=srv.mount keys.service' Wants=keys.service \
			[Service] Environment=SHOP_HOME=/etc/nginx LimitSTACK=16777216 ExecStartPre=/bin/true >/etc/systemd/system/ha.service.d/override.conf
			systemctl disable ha`)
		s.sh("host2", "touch -r /etc/default/pacemaker /tmp/then; touch /etc/default/pacemaker")
		s.expect("ha migrate check", 3, "SHOP_HOME", "override.conf has changed since ha started", "host2: /etc/default/pacemaker has changed")
		s.sh("host2", "touch -r /tmp/then /etc/default/pacemaker")
		for _, node := range s.lab.Nodes() {
			s.sh(node, "systemctl restart ha")
			s.awaitNodes()
		}
		s.expect("ha migrate start --yes", 0, "force_unmount", "cli-prefer-site: it is left", "ha manages the services.")
		s.everywhere("! systemctl is-enabled ha")
	})
	s.expect("ha wait; ha resource move site host1", 0, "replaces the location cli-prefer-site", "moved from host2 to host1")
	s.await(lab.Client, s.request)
	s.undisturbed(func() {
		s.expect(back, 0, "Pacemaker manages the services.")
		s.sh("host1", "crm_resource --wait; ! cibadmin --query | grep cli-prefer")
		s.everywhere("! systemctl is-enabled ha pacemaker")
	})
}

var paf = workload{
	cib: "paf.xml", processes: pgsql.processes, request: pgsql.request,
	customize: "systemctl disable corosync pacemaker",
	redundant: `cibadmin --query | grep 'name="master-pg" value="1000"'`,
	rejoin:    `systemctl is-system-running --wait | grep -E 'running|degraded'`,
	prepare: func(s *site) {
		labtest.NeedPrograms(s, "/usr/lib/ocf/resource.d/heartbeat/pgsqlms")
		pgsql.prepare(s)
		s.everywhere(pgEnvironment + `echo "primary_conninfo = 'host=10.77.1.100 application_name=$(hostname)'" >>$PGDATA/postgresql.conf`)
		s.sh("host2", pgEnvironment+"pg touch $PGDATA/standby.signal")
	},
}

// The manual says to leave the packages installed and masked, and what happens otherwise.
func TestPacemakersPackagesAfterAMigration(t *testing.T) {
	tier.Release(t)
	s := newSite(t, 2, paf)
	s.sh("host1", "crm_attribute --name dc-deadtime --delete")
	s.expect("ha migrate check", 3, "ha starts at boot", "pgsqlms cannot stop a crashed primary")
	s.everywhere("systemctl disable ha")
	s.undisturbed(func() {
		s.expect("ha migrate start --yes", 0, "ha manages the services.")
		s.everywhere(`rm -f /usr/sbin/policy-rc.d
			dpkg-reconfigure --frontend noninteractive corosync pacemaker # the scripts of an upgrade
			[ "$(echo $(systemctl is-enabled corosync pacemaker ha))" = "masked masked disabled" ]`)
		s.await("host1", "ha check")

		s.everywhere(`dpkg --listfiles resource-agents-paf | grep /ocf/ | tar --no-recursion -cf /var/tmp/paf.tar -T -
			apt-get purge --yes pacemaker corosync`)
		for _, node := range s.lab.Nodes() {
			s.await("host1", "ha status | grep 'cannot be monitored or stopped on "+node+"'")
		}
		s.expect("ha status --json | grep agent-missing; ha check", 2, "agent-missing", "CRITICAL")
		s.expect(back, 1, "Pacemaker is not installed", "nothing was changed")
		s.everywhere("tar -xf /var/tmp/paf.tar -C /")
		s.await("host1", "ha check")
	})
	crashed := s.holder()
	s.failOver()
	s.sh(crashed, "! pidof postgres && ! systemctl is-active ha")
}
