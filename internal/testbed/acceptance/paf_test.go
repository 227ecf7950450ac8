package acceptance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// PAF does not rejoin a former primary, so the administrator rebuilds it. Pacemaker's tools
// drive the rest, as its users' scripts would.
func TestPAF(t *testing.T) {
	tier.Release(t)
	Need(t, "resource-agents-paf")
	s := postgreSQL(t)
	s.Logs = []string{"/var/lib/postgresql/ha/data/log/*"}
	a := &admin{trial{Service: s, t: t, lab: labtest.UpWithSystemd(t, twoHosts)}}
	defer a.explainFailure()
	succeeds := func(host, commands string) {
		a.await(commands, func() error {
			_, err := shell(t.Context(), a.lab, host, "PATH=/run/ha/sbin:$PATH; "+commands)
			return err
		})
	}
	number := 0
	writesOn := func(primary, replica string) {
		number++
		succeeds(primary, s.IsPrimary)
		succeeds(lab.Client, fmt.Sprintf("set -- %d; %s; %s", number, s.Prepare, s.Write))
		a.writes.answered(number, time.Now(), true)
		if replica != "" {
			succeeds(replica, fmt.Sprintf(`setpriv --reuid postgres psql -XtA app -c "select n from numbers" | grep -x %d`, number))
			succeeds(replica, "crm_master -r pg -l forever -Gq | grep -x 1000")
		}
		a.checkWrites()
	}
	Follow(t, a.lab, s.Page, "The database", "With PAF")
	writesOn("host1", "host2")

	a.types("host1", "crm_resource --move -r db --promoted -N host2")
	if state := a.types("host1", `crmadmin -qS "$(crmadmin -qD)"`); !strings.Contains(state, "S_TRANSITION_ENGINE") {
		t.Errorf("during a switchover the leader is in %s", state)
	}
	a.types("host1", "crm_resource --wait --timeout 120s; crm_resource --clear -r db")
	if where := a.types("host1", "crm_resource -W -r pg"); !strings.Contains(where, "on: host2 Promoted\n") || !strings.Contains(where, "on: host1\n") {
		t.Errorf("after the switchover:\n%s", where)
	}
	writesOn("host2", "host1")
	succeeds("host1", `crmadmin -qS "$(crmadmin -qD)" | grep -x S_IDLE`)
	a.types("host1", "crm_resource --restart -r address; crm_resource --why -r address | grep host2; ha events | grep -i 'restart.*address\\|address.*restart'")

	if err := a.lab.Crash("host2"); err != nil {
		t.Fatal(err)
	}
	writesOn("host1", "")

	succeeds("host2", "systemctl is-active multi-user.target && ! systemctl is-active ha")
	a.types("host2", "su - postgres -c 'rm -r ha/data && pg_basebackup -h 10.77.1.1 -U replicator -c fast -D ha/data && touch ha/data/standby.signal'")
	a.types("host2", "systemctl start ha")
	writesOn("host1", "host2")
}
