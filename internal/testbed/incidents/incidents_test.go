package incidents

import (
	"os"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

// incident is one fault and its repair. Both get the host that serves.
type incident struct {
	name          string // of its file in testdata
	cause, repair func(c *cluster, victim string)
}

func script(text string) func(*cluster, string) {
	return func(c *cluster, victim string) { c.shell(victim, text) }
}

func onAllHosts(text string) func(*cluster, string) {
	return func(c *cluster, _ string) {
		for _, host := range c.lab.Nodes() {
			c.shell(host, text)
		}
	}
}

func crash(c *cluster, victim string)   { c.must(c.lab.Crash(victim)) }
func powerOn(c *cluster, victim string) { c.must(c.lab.Start(victim)) }

const (
	postmaster = "$(head -1 " + dataDirectory + "/postmaster.pid)"
	// useUpWAL makes the primary need new WAL segments. It fails once the disk has no room for one.
	useUpWAL = `for round in $(seq 20); do
		ha postgres psql db -- -qAtc "select pg_logical_emit_message(true, '', ''), pg_switch_wal()" || break
	done`
)

var (
	nginxKilled = incident{name: "nginx-killed", cause: script("systemctl kill --signal KILL nginx")}
	hostDead    = incident{name: "host-dead", cause: crash, repair: powerOn}
)

var otherIncidents = []incident{
	{name: "postmaster-killed", cause: script("kill -KILL " + postmaster)},
	{name: "postgres-hung", cause: script("kill -STOP $(pgrep -P " + postmaster + ") " + postmaster)},
	{
		name: "link-cut",
		cause: func(c *cluster, victim string) {
			c.must(c.lab.Cut(lab.Cut{Host: victim, Link: 2, Direction: lab.Both}))
		},
		repair: func(c *cluster, victim string) { c.must(c.lab.Heal(victim)) },
	},
	{
		name:   "broken-nginx-configuration",
		cause:  script("echo 'bogus;' >/etc/nginx/conf.d/bogus.conf; ! systemctl restart nginx"),
		repair: script("rm /etc/nginx/conf.d/bogus.conf; ha resource cleanup nginx"),
	},
	{
		name:   "status-403-on-all-hosts",
		cause:  onAllHosts("chmod 0 /var/www/html"),
		repair: onAllHosts("chmod 755 /var/www/html"),
	},
	{
		name: "two-of-three-hosts-dead",
		cause: func(c *cluster, victim string) {
			crash(c, victim)
			crash(c, c.othersThan(victim)[0])
		},
		repair: func(c *cluster, victim string) {
			powerOn(c, victim)
			powerOn(c, c.othersThan(victim)[0])
		},
	},
	{
		name:   "database-disk-full",
		cause:  script("! cat /dev/zero >/var/lib/postgresql/filler\n" + useUpWAL),
		repair: script("rm /var/lib/postgresql/filler; ha resource cleanup db"),
	},
}

func TestCommonIncidents(t *testing.T) {
	tier.CI(t)
	startReadmeCluster(t).play(nginxKilled, hostDead)
}

func TestOtherIncidents(t *testing.T) {
	tier.Release(t)
	startReadmeCluster(t).play(otherIncidents...)
}

func TestIncidentOfAPair(t *testing.T) {
	tier.CI(t)
	startPair(t).play(incident{
		name:   "host-and-bmc-dead",
		cause:  func(c *cluster, victim string) { c.must(c.lab.Blackout(victim)) },
		repair: powerOn,
	})
}
