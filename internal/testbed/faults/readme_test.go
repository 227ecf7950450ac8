package faults_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/observer"
)

// This file has the clusters of the README, on hosts that survive a reboot.

const databaseAddress = "10.77.1.101"

// installPlainSite sets up a site of static files, and a shop behind a proxy.
const installPlainSite = `
rm -rf /etc/nginx/sites-enabled/* /etc/postgresql/* /var/lib/postgresql/*/*
mkdir -p /srv/site /srv/sessions
printf front >/srv/site/front
printf files >/srv/site/index.html
cat >/etc/nginx/sites-enabled/sites <<END
server {
  listen 80;
  server_name ` + filesHost + `;
  root /srv/site;
  if (-f /run/maintenance) { return 503; }
}
server {
  listen 80;
  server_name ` + shopHost + `;
  location / { proxy_pass http://127.0.0.1:9000; }
}
END
printf '[Service]\nExecStart=/usr/local/bin/backend 127.0.0.1:9000\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/backend.service
systemctl enable --quiet --now backend nginx
curl --noproxy '*' -fsS --retry 20 --retry-delay 1 --retry-connrefused http://127.0.0.1:9000/
`

const addDatabase = `
{ ha config show; cat <<END; } >/root/cluster.hcl
postgres "db" {
  address         = "` + databaseAddress + `/24"
  clients         = ["10.77.1.0/24"]
  promote_after   = "sealing"
  synchronous_min = 1
  hba             = ["host all app 10.77.1.254/32 md5"]
}
END
ha apply --yes /root/cluster.hcl
until ha postgres psql db -- -c 'select 1'; do sleep 0.5; done
ha postgres psql db -- -v ON_ERROR_STOP=1 -c "set password_encryption = md5; -- SCRAM would starve the client
	create user app password 'secret';
	create table writes (serial int primary key);
	grant all on writes to app"
`

// webPair is nginx with VRRP on two hosts.
func webPair(t *testing.T) faults.Service {
	if err := lab.CheckSystemd(); err != nil {
		t.Skip(err)
	}
	labtest.NeedPrograms(t, lab.NginxProgram, lab.NftProgram, "curl")
	self, err := os.Executable()
	must(t, err)
	return faults.Service{
		Name: "nginx", Nodes: 2, NoReference: true, Stateless: true, Detection: failedPage(2),
		Install: func(t *testing.T, l *lab.Lab) string {
			return "ln -s " + labtest.Share(t, l, self) + " /usr/local/bin/backend" + installPlainSite
		},
		Protect: protectUnit("nginx"),
		Requests: map[string]faults.Request{
			"files": get(nil, "http://"+filesHost+"/", "files"),
			"shop":  get(nil, "http://"+shopHost+"/", "front"),
		},
		Sites: map[string]string{"files": filesHost, "shop": shopHost},
	}
}

// readmeCluster is that site and PostgreSQL on three hosts.
func readmeCluster(t *testing.T) faults.Service {
	s := webPair(t)
	labtest.NeedPrograms(t, postgresBin+"/postgres")
	s.Nodes = 3
	s.Protect += addDatabase
	s.Beside = []observer.Target{{Service: "db", Address: databaseAddress, Requests: map[string]faults.Request{"commit": insertRow}}}
	s.Audit = auditRows
	return s
}

func insertRow(ctx context.Context, dial faults.Dial, serial int) error {
	_, err := query(ctx, dial, "app", "postgres", fmt.Sprintf("insert into writes values (%d)", serial))
	return err
}

// auditRows reads what the database has. The site stores nothing, and there is no backup.
func auditRows(s faults.Survivors) faults.Audit {
	ctx, cancel := context.WithTimeout(s.T.Context(), time.Minute)
	defer cancel()
	rows, err := query(ctx, s.DialTo(databaseAddress), "app", "postgres", "select serial from writes")
	stored := faults.Writes{}
	for _, row := range rows {
		serial, _ := strconv.Atoi(row) // the column is an integer
		stored["commit"] = append(stored["commit"], serial)
	}
	return faults.Audit{Err: err, Stored: stored, Restored: stored}
}
