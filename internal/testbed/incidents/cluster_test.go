package incidents

import (
	"slices"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

const (
	patience      = 2 * time.Minute
	dataDirectory = "/var/lib/postgresql/*/ha-db"
)

// pager appends the body of each request to a file.
const pager = `import http.server
class Pager(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open('/tmp/pages', 'ab') as pages:
            pages.write(self.rfile.read(int(self.headers['content-length'])) + b'\n')
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(('', 8099), Pager).serve_forever()`

const alertBlock = `
alert "on-call" {
  agent      = "ha:webhook"
  recipients = ["http://10.77.1.254:8099/"]
  select     = ["services", "troubles"]
}
`

const postgresBlock = `
postgres "db" {
  address         = "10.77.1.101/24"
  clients         = ["10.77.1.0/24"]
  promote_after   = "sealing"
  synchronous_min = 1
}
`

// prepareHost gives PostgreSQL an empty disk that can be filled, and that outlasts a crash of the host.
const prepareHost = `rm -rf /etc/postgresql/*
truncate -s 600M /srv/postgresql.img
mkfs.ext4 -q -m 0 /srv/postgresql.img
printf '[Mount]\nWhat=/srv/postgresql.img\nWhere=/var/lib/postgresql\n[Install]\nWantedBy=sysinit.target\n' \
	>/etc/systemd/system/var-lib-postgresql.mount
systemctl enable --quiet --now var-lib-postgresql.mount
chown postgres: /var/lib/postgresql
hostname >/var/www/html/index.html
systemctl enable --quiet --now nginx`

// cluster is a lab whose client receives the alerts.
type cluster struct {
	t    *testing.T
	lab  *lab.Lab
	read int // how many alerts the incidents so far have accounted for
}

// startReadmeCluster sets up nginx and PostgreSQL on three hosts without a fence device.
func startReadmeCluster(t *testing.T) *cluster {
	labtest.NeedPrograms(t, "nginx", "pg_createcluster", "/sbin/mkfs.ext4")
	c := &cluster{t: t, lab: labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 2, Gateway: true, NoFenceDevice: true})}
	onAllHosts(prepareHost)(c, "")
	c.must(c.lab.Form(t.Context(), "normal"))
	c.shell("host1", "ha protect nginx --address 10.77.1.100 --takeover vrrp --yes")
	c.configure(postgresBlock)
	c.startPager()
	return c
}

// startPair sets up an exclusive service on two hosts with a fence device.
func startPair(t *testing.T) *cluster {
	c := &cluster{t: t, lab: labtest.Up(t, lab.Spec{Nodes: 2, Links: 1, FenceTime: time.Second})}
	c.must(c.lab.Form(t.Context(), "normal"))
	c.configure(lab.ServiceConfig(lab.WebServer))
	c.startPager()
	return c
}

func (c *cluster) startPager() {
	labtest.NeedPrograms(c.t, "/usr/bin/python3")
	labtest.Serve(c.t, c.lab, lab.Client, "/usr/bin/python3", "-c", pager)
	c.awaitAllUp()
	c.configure(alertBlock)
	labtest.Eventually(c.t, patience, "the pager gets a test message", func() bool {
		_, err := c.lab.HA(c.t.Context(), "host1", "alert", "test")
		return err == nil
	})
	labtest.Eventually(c.t, patience, "the leader has recorded the state of the services", func() bool {
		_, err := c.lab.Shell(c.t.Context(), "host1", `ha alert list --json | grep -q '"state": *"up"'`)
		return err == nil
	})
}

func (c *cluster) configure(blocks string) {
	c.shell("host1", "{ ha config show; cat <<'END'\n"+blocks+"END\n} >/tmp/cluster.hcl; ha apply --yes /tmp/cluster.hcl")
}

func (c *cluster) awaitAllUp() *client.Status {
	c.t.Helper()
	isNotUp := func(x client.NamedService) bool { return x.State != client.StateUp }
	s, err := c.lab.Await(c.t.Context(), patience, "all services are up", func(s *client.Status) bool {
		return c.lab.AllOnline(s) && s.NamedServices != nil && !slices.ContainsFunc(s.NamedServices, isNotUp)
	})
	c.must(err)
	return s
}

// gatherServices moves the database to the host of the first service, and returns that.
func (c *cluster) gatherServices() string {
	s := c.awaitAllUp()
	host := s.NamedServices[0].On[0]
	if db := s.Database("db"); db != nil && db.Primary != host {
		before := c.unplannedOutages()["db"]
		c.shell(host, "ha postgres switchover db "+host)
		labtest.Eventually(c.t, patience, "the switchover is reported", func() bool {
			return slices.ContainsFunc(c.unreadAlerts(), func(a alert) bool { return a.State == "up" && slices.Contains(a.On, host) })
		})
		if c.unplannedOutages()["db"] != before {
			c.t.Errorf("a switchover counts as a failure:\n%s", c.shell(host, "ha availability db"))
		}
	}
	c.read += len(c.unreadAlerts())
	return host
}

func (c *cluster) othersThan(host string) []string {
	return slices.DeleteFunc(c.lab.Nodes(), func(other string) bool { return other == host })
}

func (c *cluster) shell(host, script string) string {
	c.t.Helper()
	return labtest.Shell(c.t, c.lab, host, script)
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
