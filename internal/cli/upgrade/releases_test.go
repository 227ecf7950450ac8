package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

type release struct {
	version, commit string
	format          int
}

// releases are those from which a cluster can be upgraded. Each new one gets a row.
var releases = []release{
	{"0.1.0", "d3dbbd3", 1},
	{"0.2.0", "1cff03d", 4},
	{"0.3.0", "4da76b5", 5},
	{"0.4.0", "029015a", 6},
	{"0.5.0", "37c86c3d", 16},
	{"0.6.0", "8a799f64", 17},
	{"0.7.0", "efd52af7", 18},
	{"0.8.0", "d1f58fa8", 19},
}

func TestFromEachRelease(t *testing.T) {
	tier.CI(t)
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			if r != releases[len(releases)-1] {
				tier.Release(t)
			}
			source := r.build(t)
			old := filepath.Join(source, "old")
			t.Run("commands and flags", func(t *testing.T) { sameCommands(t, old) })
			t.Run("files", func(t *testing.T) { sameFiles(t, old, source) })
			if r.format >= oldestRollingFormat {
				t.Run("node by node", func(t *testing.T) { r.nodeByNode(t, old) })
				t.Run("during a rolling restart", func(t *testing.T) { duringRestart(t, old) })
			}
			if r.format >= databaseFormat {
				t.Run("two nodes with a database", func(t *testing.T) { r.twoNodes(t, old) })
			}
		})
	}
}

// build returns a directory with the release's source, and its program as "old".
func (r release) build(t *testing.T) string { return labtest.BuildRelease(t, r.version, r.commit) }

// site is a cluster with the programs "old" and "ha", the new one, on its shared disk,
// where scripts begin.
type site struct {
	*testing.T
	lab *lab.Lab
}

func (s site) sh(host, script string, says ...string) string {
	s.Helper()
	said := labtest.Shell(s.T, s.lab, host, "cd "+lab.SharedDisk+"; exec 2>&1; "+script)
	for _, part := range says {
		if !strings.Contains(said, part) {
			s.Fatalf("%s: %s: no %q in:\n%s", host, script, part, said)
		}
	}
	return said
}

func (s site) until(host, condition string) {
	s.Helper()
	s.sh(host, "i=0; until ("+condition+") >/tmp/said 2>&1; do [ $((i+=1)) -lt 400 ] || { cat /tmp/said; exit 1; }; sleep 0.2; done")
}

// bothTickets holds if nothing is lost of what was written before the upgrade, and during it.
const bothTickets = "ha ticket list; [ $(ha ticket list | grep -cE '^(here|mixed) +granted') = 2 ]"

// orderedByTarget holds if the drop-in of the running unit is converted: a restart of the daemon no
// longer waits for the unit, and a shutdown still stops the daemon first.
const orderedByTarget = `{ ! systemctl show -p After ha | grep shop.service &&
	systemctl show -p After linux-ha-units.target | grep shop.service && systemctl is-active linux-ha-units.target; }`

// atRest holds if nothing blocks an upgrade, except perhaps the age of the running version.
const atRest = `./ha upgrade check >said; cat said; grep -q '^upgrade to' said && ! grep '^blocker:' said | grep -v 'cannot run beside'`

var siteAnswers = fmt.Sprintf(`curl -fsS -m 2 --noproxy '*' http://%s | grep open`, lab.ServiceTarget)

func put(program string) string {
	return "install " + program + " /usr/sbin/ha.new; mv /usr/sbin/ha.new /usr/sbin/ha; "
}

// form makes a cluster of the old version, with a history.
func (s site) form() {
	for _, node := range s.lab.Nodes() {
		s.sh(node, put("old")+`printf '[Service]\nExecStart=/bin/sleep infinity\n' >/etc/systemd/system/shop.service`)
		if node == "host1" {
			s.sh(node, "ha init --name shop --link 10.77.1.1 --detection patient")
		} else {
			s.sh(node, s.sh("host1", "ha token | grep -o 'ha join [^ ]* --token [^ ]*'"))
		}
	}
	s.until("host1", atRest+" && [ $(ha status | grep -c '^host.*online') = 3 ]")
	s.sh("host1", "ha apply --yes cluster.hcl; ha resource stop spare; ha ticket grant here --yes")
	s.until("host1", atRest+" && "+siteAnswers)
	s.sh("host1", "ha config show >shown.hcl; ha simulate --save saved.json")
}

// newClient gives orders with the new program to the old daemons.
func (s site) newClient() {
	s.sh("host1", "./ha resource restart worker", "worker restarted")
	s.sh("host1", "./ha resource stop worker --dry-run", "stop  worker")
	s.sh("host1", "./ha node maintenance host2; ./ha node ready host2; ./ha resource cleanup; ./ha apply --yes shown.hcl; ha config show | cmp - shown.hcl")
}

// running tells each start of a service from any other, and each boot of a host. It omits the VRRP
// address, which a restarting daemon hands over.
func (s site) running() (all string) {
	for _, node := range s.lab.Nodes() {
		all += s.sh(node, `hostname; cat /proc/sys/kernel/random/boot_id; pgrep -af 'sleep infinit[y]|agent-we[b]' || true
			find /var/lib/postgresql -name postmaster.pid -exec head -n 3 {} + 2>/dev/null || true
			find /run/script.state /run/resource-agents -name '*.state' -printf '%p %i\n' 2>/dev/null || true
			ip -4 -o address show link1 | grep -o 'inet [^ ]*' | grep -vF `+vrrpAddress) + "\n"
	}
	return all
}

// formedSite returns three nodes that run the old program, and the path of the new package.
func formedSite(t *testing.T, old string) (s site, deb string) {
	labtest.NeedPrograms(t, "dpkg", "curl", "/usr/lib/ocf/resource.d/heartbeat/Dummy")
	s = site{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 3, Links: 1})}
	labtest.Share(t, s.lab, old)
	labtest.Share(t, s.lab, "testdata/cluster.hcl")
	deb = labtest.Share(t, s.lab, labtest.Package(t, "deb"))
	s.sh("host1", "dpkg-deb -x "+deb+" new; cp new/usr/sbin/ha .")
	s.form()
	return s, deb
}

func (r release) nodeByNode(t *testing.T, old string) {
	s, deb := formedSite(t, old)
	s.newClient()
	answers, before := s.answers(), s.running()
	if strings.Count(before, "infinity") != 2 || !strings.Contains(before, "agent-web") || !strings.Contains(before, "script.state") {
		t.Fatalf("not all services run:\n%s", before)
	}
	client, err := s.lab.StartProbe(t.Context(), lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Stop()

	// Each daemon that starts anew hands the lead on, so both versions get to lead the other.
	forward := "dpkg --no-triggers -i " + deb + "; ha upgrade wait; [ ! -e /etc/systemd/system/ha.service ]; systemctl is-enabled ha"
	s.sh("host1", forward, "one at a time: host2, host3")
	s.sh("host2", forward, "one at a time: host3")
	s.sh("host2", "ha ticket grant mixed --yes")
	s.sh("host2", "ha resource restart worker --dry-run", "restart  worker")
	for _, node := range []string{"host2", "host1"} {
		s.sh(node, put("old")+"systemctl reload ha")
		s.until(node, "./ha upgrade check >said && grep '"+node+" *online *"+r.version+"' said")
		s.sh(node, bothTickets)
	}
	for _, node := range []string{"host3", "host1", "host2"} {
		s.sh(node, forward)
	}
	s.until("host1", usesNewestFormat)
	s.until("host2", "ha availability site | grep '^site .* none  *none ' && ha ready --json | grep worst_if") // the chronicle begins with what runs
	for _, node := range s.lab.Nodes() {
		s.until(node, "! systemctl is-active shop || "+orderedByTarget)
	}
	if r.format < cluster.Format {
		s.sh("host1", put("old")+"systemctl reload ha")
		s.until("host1", "journalctl -u ha -p err | grep 'cannot read this cluster'")
		s.sh("host1", put("ha"))
	}
	// A package that knows less does not get so far.
	s.sh("host1", "dpkg-deb -e "+deb+" control; sed 's/-gt [0-9]*/-gt 1/' control/preinst | sh -s upgrade || echo refused", "cannot go back", "refused")
	s.sh("host1", "ha upgrade wait; "+bothTickets, "every node runs")

	if after := s.running(); after != before {
		t.Errorf("before the upgrade:\n%s\nafter it:\n%s", before, after)
	}
	seen, err := client.Stop()
	if err != nil || seen.Succeeded == 0 {
		t.Errorf("the client saw %+v (%v)", seen, err)
	}
	t.Logf("%d of %d requests were answered, the longest gap was %.0f ms", seen.Succeeded, seen.Sent, 1000*seen.LongestGap)
	s.sameFields(answers)
	s.sameOrders()
}

// sameOrders gives the upgraded cluster the old version's files and commands, by either program.
func (s site) sameOrders() {
	s.sh("host1", "ha simulate saved.json; ha plan shown.hcl --json", `"moves": []`)
	for _, program := range []string{"./old", "ha"} {
		for _, command := range []string{
			"status", "explain site", "events", "token", "apply --yes shown.hcl", "resource move site", "resource restart worker",
			"resource restart script", "resource start spare", "resource stop spare", "resource cleanup", "node standby host2",
			"node online host2", "node maintenance host3", "node ready host3", "ticket revoke here", "ticket grant here --yes",
		} {
			s.sh("host1", program+" "+command+"; ha upgrade wait")
		}
	}
	// The new version has stopped what the old one had started.
	if now := s.running(); strings.Count(now, "10.77.1.100") != 1 || strings.Count(now, "agent-web") != 1 || strings.Count(now, "infinity") != 2 {
		s.Errorf("want each service once:\n%s", now)
	}
}
