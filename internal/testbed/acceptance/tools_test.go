package acceptance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// TestTimesOfTheTools logs how long the calls take that agents make most, on a node that
// does not lead, beside a running database. It fails only if a call does.
func TestTimesOfTheTools(t *testing.T) {
	tier.Release(t)
	a := &admin{trial{Service: postgreSQL(t), t: t, lab: labtest.Up(t, twoHosts)}}
	Follow(t, a.lab, a.Page, a.Sections...)
	a.awaitRedundancy()
	follower := strings.TrimSpace(a.types("host1", `crmadmin -qN | grep -vx "$(crmadmin -qD)"`))
	table := "| call | median | 95th percentile | its own processor time |\n|---|---|---|---|\n"
	for _, call := range []string{
		"crm_node -n", "crm_attribute -l reboot -n pg-status -G", "crm_mon -1 --output-as=xml", "cibadmin -Q", "crm_resource --locate -r db",
		"attrd_updater -n a -U $i", "crm_attribute -N host1 -l forever -n b -v $i",
	} {
		var times, work []float64
		for line := range strings.Lines(a.types(follower, "TIMEFORMAT='%R %U %S'; for i in {1..60}; do time "+call+" >/dev/null; done")) {
			var elapsed, user, system float64
			if _, err := fmt.Sscan(line, &elapsed, &user, &system); err != nil {
				t.Fatalf("%s prints %q: %v", call, line, err)
			}
			times, work = append(times, elapsed*1000), append(work, (user+system)*1000)
		}
		slices.Sort(times)
		table += fmt.Sprintf("| `%s` | %.0f ms | %.0f ms | %.0f ms |\n", call, median(times), times[len(times)*95/100], median(work))
	}
	t.Logf("load %s%s", a.types(follower, "cat /proc/loadavg"), table)
}
