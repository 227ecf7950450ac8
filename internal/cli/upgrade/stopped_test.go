package upgrade

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/tier"
)

// interimFormats were in use between two releases.
var interimFormats = []release{
	{"0.1.0", "d5c0f64", 2},
	{"0.1.0", "91c15b8", 3},
}

// firstToCheckSuccessor is the format of the first release whose daemon can refuse a reload.
const firstToCheckSuccessor = 4

var usesNewestFormat = fmt.Sprintf("ha upgrade check | grep 'uses format %d'", cluster.Format)

// The release itself writes the state that this version then has to open.
func TestStoppedClusterOfEachFormat(t *testing.T) {
	tier.Release(t)
	for _, r := range slices.Concat(releases, interimFormats) {
		t.Run(fmt.Sprint(r.format), func(t *testing.T) {
			s, deb := formedSite(t, filepath.Join(r.build(t), "old"))
			answers := s.answers()
			if r.format < oldestRollingFormat {
				s.refusesRollingUpgrade(r, deb)
			}

			s.upgradeStopped(r.format, "dpkg --no-triggers -i "+deb)
			s.until("host1", siteAnswers)
			for _, node := range s.lab.Nodes() {
				s.sh(node, "ha upgrade wait", "every node runs")
				s.sh(node, "ha plan shown.hcl --json", `"moves": []`)
				s.sh(node, "ha ticket list | grep -E '^here +granted'; ha wait spare stopped")
			}
			s.sameFields(answers)
			s.sh("host2", "ha resource move site; ha wait")
			s.until("host1", siteAnswers)
		})
	}
}

// refusesRollingUpgrade tries each way to replace the daemon of host1, which must keep running.
func (s site) refusesRollingUpgrade(r release, deb string) {
	before := s.running()
	s.sh("host1", "./ha upgrade check || echo exit $?", "cannot run beside host1 ("+r.version+")", "0.8 first", "exit 3")
	s.sh("host1", "! dpkg --no-triggers -i "+deb, "a rolling upgrade starts from 0.7")
	s.sh("host1", "cmp old /usr/sbin/ha")
	if r.format >= firstToCheckSuccessor {
		s.sh("host1", put("ha")+"systemctl reload ha")
		s.until("host1", `journalctl -u ha -p err | grep "see 'ha upgrade check'"`)
		s.sh("host1", "ha version --json", fmt.Sprintf(`"format": %d`, cluster.Format))
		s.sh("host1", "cmp old /proc/$(systemctl show -P MainPID ha)/exe")
		s.sh("host1", put("old"))
	}
	if after := s.running(); after != before {
		s.Errorf("before the refusals:\n%s\nafter them:\n%s", before, after)
	}
}

// upgradeStopped follows the manual: it stops the cluster, runs install on every node, and starts them.
func (s site) upgradeStopped(format int, install string) {
	s.Helper()
	if format >= cluster.FormatClusterStop {
		s.sh("host1", "ha cluster stop --yes")
	}
	for _, node := range s.lab.Nodes() {
		if format < cluster.FormatClusterStop {
			s.sh(node, "systemctl stop ha")
		}
		s.until(node, `[ "$(systemctl is-active ha)" = inactive ]`)
	}
	for _, node := range s.lab.Nodes() {
		s.sh(node, install)
	}
	for _, node := range s.lab.Nodes() {
		s.sh(node, "systemctl start ha")
	}
	for _, node := range s.lab.Nodes() {
		s.until(node, usesNewestFormat+" && ha upgrade wait --timeout 1s")
	}
}
