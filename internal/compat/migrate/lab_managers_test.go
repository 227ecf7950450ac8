package migrate

import (
	"os"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestNoticesKeepalivedAndPatroni(t *testing.T) {
	tier.Release(t)
	for _, dir := range []string{"/opt/ha-lab-peers", "/opt/ha-lab-patroni"} {
		if _, err := os.Stat(dir); err != nil {
			t.Skip("scripts/lab-peers fetches keepalived and Patroni")
		}
	}
	t.Parallel()
	s := &site{T: t, began: time.Now(), lab: labtest.UpWithSystemd(t, lab.Spec{Nodes: 1, Links: 1})}
	s.sh("host1", `systemctl is-system-running --wait || true
		cp -rs --remove-destination /opt/ha-lab-peers/usr /opt/ha-lab-patroni/usr /
		ldconfig -X
		mkdir -p /etc/keepalived /etc/patroni
		printf '%s\n' 'vrrp_instance a {' 'interface link1' 'virtual_router_id 1' 'virtual_ipaddress {' 10.77.1.100/24 } } >/etc/keepalived/keepalived.conf
		echo '{scope: db, name: a, etcd: {host: "127.0.0.1:2379"}, postgresql: {data_dir: /srv/db}}' >/etc/patroni/config.yml
		printf '%s\n' 'resource "ip" {' 'agent = "ha:ip"' 'params = { address = "10.77.1.100/24" }' } \
			'resource "db" {' 'agent = "ocf:heartbeat:pgsql"' 'params = { pgdata = "/srv/db" }' } >/tmp/c.hcl
		ha init --name web --link 10.77.1.1
		systemctl enable --now keepalived patroni
		ha maintenance on
		ha apply --yes /tmp/c.hcl`)
	s.await("host1", "ha status | grep 'keepalived is running.*10.77.1.100.*Patroni is running.*/srv/db'")
	s.expect("ha maintenance off", 2, "keepalived is running", "Patroni is running")
	s.sh("host1", "systemctl kill --signal KILL patroni; systemctl stop keepalived patroni")
	s.await("host1", "ha status | grep 'keepalived starts at boot.*Patroni starts at boot'")
	s.sh("host1", "systemctl disable keepalived patroni")
	s.await("host1", "ha status >/tmp/status; ! grep 'also manage' /tmp/status")
}
