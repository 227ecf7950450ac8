package upgrade

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// databaseFormat is that of the first release with PostgreSQL, VRRP and tie-breakers.
const databaseFormat = 16

const (
	vrrpAddress = "10.77.1.101"

	psql = `psql -qAt 'host=10.77.1.100 user=app password=secret connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1'`
	// writer notes each row whose commit was acknowledged.
	writer = `i=0; while sleep 0.2; do i=$((i+1)); ` + psql + ` -c "insert into rows values ($i)" && echo $i >>/tmp/acknowledged; done`
	// protected holds if either node may fail.
	protected = `ha status; ha status | grep 'database db: serving, 1 replica' && ha status --json | grep '"state": "ready"' && ha ready`
)

// twoNodes upgrades a database, a VRRP address and a tie-breaker while a client writes, and then
// crashes the primary's host.
func (r release) twoNodes(t *testing.T, old string) {
	labtest.NeedPrograms(t, "dpkg", "psql", "pg_ctlcluster", "curl")
	if err := lab.DiskStore.Check(); err != nil {
		t.Skip(err)
	}
	s := site{t, labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1, Tiebreaker: lab.DiskStore})}
	labtest.Share(t, s.lab, old)
	deb := labtest.Share(t, s.lab, labtest.Package(t, "deb"))
	s.formTwoNodes()
	labtest.Serve(t, s.lab, lab.Client, "sh", "-c", writer)
	s.serves()
	if r.format >= oldestRollingFormat {
		s.rollDatabase(deb)
	} else {
		s.upgradeStopped(r.format, "dpkg --no-triggers -i "+deb)
		s.until("host1", protected)
		s.serves()
	}

	for _, node := range s.lab.Nodes() {
		if strings.Contains(s.sh(node, "ip address"), "10.77.1.100") {
			if err := s.lab.Crash(node); err != nil {
				t.Fatal(err)
			}
			s.serves()
			if lost := s.sh(lab.Client, "sort /tmp/acknowledged >/tmp/want; "+psql+" -c 'table rows' | sort | comm -13 - /tmp/want"); lost != "" {
				t.Errorf("acknowledged rows are lost:\n%s", lost)
			}
			return
		}
	}
	t.Fatal("no node has the database's address")
}

// rollDatabase upgrades one node after the other, which must restart nothing and keep the recorded outages.
func (s site) rollDatabase(deb string) {
	before, outages := s.running(), s.outages("host1")
	if strings.Count(before, "postgres") < 2 {
		s.Fatalf("not all services run:\n%s", before)
	}
	for _, node := range s.lab.Nodes() {
		s.sh(node, "dpkg --no-triggers -i "+deb+"; ha upgrade wait")
		s.until(node, protected)
		s.serves()
	}
	for _, node := range s.lab.Nodes() {
		s.until(node, usesNewestFormat)
		if now := s.outages(node); !reflect.DeepEqual(now, outages) {
			s.Errorf("outages before the upgrade:\n%v\nafter it, on %s:\n%v", outages, node, now)
		}
	}
	s.sh("host1", "ha upgrade wait", "every node runs")
	if after := s.running(); after != before {
		s.Errorf("before the upgrade: %q\nafter it: %q", before, after)
	}
}

// formTwoNodes makes a cluster of the old version, with the outage of a switchover in its history.
func (s site) formTwoNodes() {
	for _, node := range s.lab.Nodes() {
		s.sh(node, put("old")+"rm -rf /etc/postgresql/*") // Debian's own database would claim the port
	}
	if err := s.lab.Form(s.Context(), "normal"); err != nil {
		s.Fatal(err)
	}
	labtest.Share(s.T, s.lab, "testdata/two-nodes.hcl")
	s.sh("host1", "ha config show | cat - two-nodes.hcl >all.hcl; ha apply --yes all.hcl")
	s.until("host1", protected)
	s.sh("host1", `ha postgres psql db -- -c "create user app password 'secret'" -c 'create database app owner app'`)
	s.sh(lab.Client, psql+" -c 'create table rows (n int)'; touch /tmp/acknowledged")
	s.sh("host1", "ha resource move db")
	s.until("host1", protected)
}

// serves waits for new commits, and for an answer at the VRRP address.
func (s site) serves() {
	s.Helper()
	const count = "wc -l </tmp/acknowledged"
	s.until(lab.Client, fmt.Sprintf("[ $(%s) -gt $((%s + 1)) ] && curl -fsS -m 2 --noproxy '*' http://%s", count, s.sh(lab.Client, count), vrrpAddress))
}

// outages returns the parts of 'ha availability --json' that the passing of time does not change.
func (s site) outages(node string) any {
	var report struct {
		Outages  []map[string]any
		Services []struct{ Service, Planned, Unplanned any }
	}
	printed := s.sh(node, "ha availability db --json")
	if err := json.Unmarshal([]byte(printed), &report); err != nil || len(report.Outages) == 0 || len(report.Services) == 0 {
		s.Fatalf("no outages (%v) in:\n%s", err, printed)
	}
	for _, outage := range report.Outages {
		delete(outage, "length") // It only words "took", and earlier releases lack it.
	}
	return report
}
