package alert

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// sitesConfig serves three files of the shared disk as three sites.
const sitesConfig = `
cluster "web" {
  fencing   = false
  detection = "patient"
}
resource "site" {
  agent  = "ha:process"
  params = { command = "/usr/bin/python3 -m http.server -d ` + lab.SharedDisk + ` 80" }
  check {
    http    = "http://127.0.0.1/blog"
    on_fail = "withdraw"
  }
  check {
    http    = "http://127.0.0.1/shop"
    on_fail = "withdraw"
  }
  check {
    http    = "http://127.0.0.1/wiki"
    on_fail = "withdraw"
  }
}
clone "site-clone" {
  resource = "site"
  meta     = { stateless = true }
}
alert "pager" {
  agent      = "ha:alertmanager"
  recipients = ["http://10.77.1.254:9093"]
  select     = ["services"]
  meta       = { timeout = "3s" }
}
`

// pagerProgram writes each notification of Alertmanager on a line.
const pagerProgram = `
import http.server
class Pager(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/tmp/pages", "ab") as pages:
            pages.write(self.rfile.read(int(self.headers["Content-Length"])).strip() + b"\n")
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8099), Pager).serve_forever()
`

// Version 0.8 opens an alert, both versions end and open one in turn, and the upgraded cluster pages
// for each further failure while its leader cannot reach Alertmanager.
func TestPagesThroughAnUpgrade(t *testing.T) {
	tier.Release(t)
	labtest.NeedPrograms(t, "prometheus-alertmanager", "curl", "python3")
	const patience = 2 * time.Minute
	source := labtest.BuildRelease(t, "0.8.0", "d1f58fa8")
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1})
	former, current := labtest.Share(t, l, filepath.Join(source, "old")), labtest.Share(t, l, labtest.Binary(t))
	sh := func(host, script string) string {
		t.Helper()
		return labtest.Shell(t, l, host, "cd "+lab.SharedDisk+"; "+script)
	}
	install := func(host, program string) {
		sh(host, "install "+program+" /usr/sbin/ha.new; mv /usr/sbin/ha.new /usr/sbin/ha")
	}
	upgrade := func(host string) {
		install(host, current)
		sh(host, "systemctl reload ha")
		_, err := l.Await(t.Context(), patience, host+" is upgraded", func(s *client.Status) bool {
			isUpgraded := func(n client.Node) bool { return n.Name == host && n.Version != "0.8.0" }
			return l.AllOnline(s) && slices.ContainsFunc(s.Nodes, isUpgraded)
		})
		must(t, err)
	}
	leader := func() string {
		status, err := l.ClusterStatus(t.Context())
		must(t, err)
		return status.Leader
	}
	var pages []string
	defer func() { t.Log("\n" + sh("host1", "ha alert list")) }()
	expect := func(want ...string) {
		t.Helper()
		pages = append(pages, want...)
		labtest.Eventually(t, patience, fmt.Sprintf("%q is open, after the pages %q", want, pages), func() bool {
			var open []postableAlert
			must(t, json.Unmarshal([]byte(sh(lab.Client, "curl -sf http://127.0.0.1:9093/api/v2/alerts")), &open))
			var got []string
			for line := range strings.Lines(sh(lab.Client, "cat /tmp/pages")) {
				var page struct{ Alerts []postableAlert }
				if json.Unmarshal([]byte(line), &page) == nil {
					got = append(got, describeAlerts(page.Alerts)...)
				}
			}
			return slices.Equal(describeAlerts(open), want) && slices.Equal(got, pages)
		})
	}

	must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/am.yml", fmt.Sprintf(alertmanagerConfig, "http://127.0.0.1:8099/")))
	sh(lab.Client, "touch /tmp/pages blog shop wiki")
	labtest.Serve(t, l, lab.Client, "python3", "-c", pagerProgram)
	labtest.Serve(t, l, lab.Client, "prometheus-alertmanager", "--config.file=/tmp/am.yml", "--storage.path=/tmp/am", "--cluster.listen-address=")
	for _, host := range l.Nodes() {
		install(host, former)
	}
	sh("host1", "ha init --name web --link 10.77.1.1 --detection patient")
	for _, host := range l.Nodes()[1:] {
		sh(host, sh("host1", "ha token | grep -o 'ha join [^ ]* --token [^ ]*'"))
	}
	must(t, l.WriteFile(t.Context(), "host1", "/tmp/cluster.hcl", sitesConfig))
	sh("host1", "ha apply --yes /tmp/cluster.hcl; ha wait site started; ha wait")

	sh(lab.Client, "rm blog")
	expect("critical")

	// An upgraded node delivers for a leader of the former version.
	upgrade("host3")
	first := leader()
	if first == "host3" {
		t.Fatal("the restarted node leads")
	}
	must(t, l.Cut(lab.Cut{Host: first, Peer: lab.Client, Direction: lab.Both}))
	sh(lab.Client, "touch blog")
	expect()
	sh(lab.Client, "rm blog")
	expect("critical")
	must(t, l.Heal(first))

	upgrade("host1")
	upgrade("host2")
	expect("critical at-risk /blog")

	must(t, l.Cut(lab.Cut{Host: leader(), Peer: lab.Client, Direction: lab.Both}))
	sh(lab.Client, "rm shop")
	expect("critical at-risk /blog, /shop")
	sh(lab.Client, "rm wiki")
	expect("critical down")
	sh(lab.Client, "touch blog shop wiki")
	expect()
}
