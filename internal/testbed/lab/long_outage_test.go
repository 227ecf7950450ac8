package lab_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// backendServer has the default timeouts and recovery. Its backend is down while /run/broken exists.
var backendServer = lab.ProcessServer + "  check { command = \"test ! -e /run/broken\" }\n"

// TestASiteRecoversFromALongOutage: its checks fail on all nodes for five minutes, and every output says so.
func TestASiteRecoversFromALongOutage(t *testing.T) {
	tier.Release(t)
	t.Parallel()
	upVRRP := func(t *testing.T) *front {
		f := upFront(t, lab.Spec{Nodes: 2, Links: 1}, 2, 1, front4)
		f.apply(lab.FrontConfig(backendServer, front4, ""))
		f.heldBy("host1", "host2")
		return f
	}
	t.Run("vrrp", func(t *testing.T) {
		t.Parallel()
		f := upVRRP(t)
		longOutage(t, f.lab, f.lab.Nodes(), 10*time.Second, lab.FrontClone, lab.FrontAddress)
	})
	t.Run("vrrp without quorum", func(t *testing.T) {
		t.Parallel()
		f := upVRRP(t)
		f.sh("host1", "ha wait")
		must(t, f.lab.Crash("host2"))
		f.heldBy("host1")
		longOutage(t, f.lab, []string{"host1"}, 35*time.Second, lab.FrontClone, lab.FrontAddress) // its restarts back off
	})
	t.Run("fence", func(t *testing.T) {
		t.Parallel()
		l := labtest.Up(t, threeNodes)
		must(t, l.Form(t.Context(), "normal"))
		must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(backendServer)))
		awaitWhole(t, l)
		longOutage(t, l, l.Nodes(), 10*time.Second, lab.ServiceGroup)
	})
}

func longOutage(t *testing.T, l *lab.Lab, hosts []string, recovery time.Duration, services ...string) {
	const length = 5 * time.Minute
	output := func(command string) string { return labtest.Shell(t, l, "host1", command+" 2>&1 || echo exit $?") }
	everywhere := func(command string) {
		for _, host := range hosts {
			labtest.Shell(t, l, host, command)
		}
	}
	up := func() bool { return !strings.Contains(output("ha metrics"), `ha_problem{code="service-down"`) }
	everywhere("touch /run/broken")
	labtest.Eventually(t, patience, "the outage is noticed", func() bool { return !up() })
	began := time.Now()
	for ; time.Since(began) < length; time.Sleep(3 * time.Second) {
		for command, want := range map[string][]string{
			"ha status --exit-code": {"exit 3"},
			"ha check --json":       {"exit 2", `"level": "failing"`},
			"ha ready":              {"exit 3", " down"},
			"ha metrics":            {`ha_health{level="failing"} 1`, `ha_problem{code="service-down"`},
		} {
			if out := output(command); slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) {
				t.Fatalf("after %v, %s does not show %q:\n%s\n%s", time.Since(began), command, want, out, output("ha status"))
			}
		}
	}

	everywhere("rm /run/broken")
	repaired := time.Now()
	labtest.Eventually(t, recovery, "the site recovers", func() bool { return up() && l.AskServer(t.Context(), front4) != "" })
	t.Log("recovered after", time.Since(repaired))

	var history struct{ Services []timeline.Availability }
	must(t, json.Unmarshal([]byte(labtest.Shell(t, l, "host1", "ha availability --json 2>/dev/null")), &history))
	for _, id := range services {
		i := slices.IndexFunc(history.Services, func(a timeline.Availability) bool { return a.Service == id })
		if i < 0 || history.Services[i].Unplanned.Total+history.Services[i].Unobserved < length-5*time.Second {
			t.Errorf("the outage of %s counts as served: %+v", id, history.Services)
		}
	}
	t.Log(output("ha status; ha ready || true; ha availability " + services[0]))
}
