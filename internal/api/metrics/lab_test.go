package metrics

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

const contrib = "../../../contrib/prometheus/"

var ruleFiles = []string{"rules", "services"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func TestRules(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "promtool")
	for _, name := range ruleFiles {
		for _, args := range [][]string{{"check", "rules", "--lint-fatal", contrib + name + ".yml"}, {"test", "rules", contrib + name + "_test.yml"}} {
			if out, err := exec.Command("promtool", args...).CombinedOutput(); err != nil {
				t.Errorf("promtool %s: %v\n%s", args, err, out)
			}
		}
	}
}

// Prometheus is set up as the manual says, and runs the rules and the dashboard's queries as they are shipped.
func TestPrometheusScrapesALab(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "prometheus", "promtool", "curl")
	l := labtest.Up(t, lab.Spec{Nodes: 3, Links: 2})
	must(t, l.Form(t.Context(), "normal"))
	must(t, l.Apply(t.Context(), l.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer)+`
location "first" {
  resource = "site"
  node     = "host1"
  score    = infinity
}`))
	manual := read(t, "../../../docs/reference/alerts-and-metrics.md")
	_, setup, _ := strings.Cut(read(t, "../../../docs/operate/monitoring.md"), "```yaml\n")
	setup, _, _ = strings.Cut(setup, "```")
	must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/prometheus.yml", "global: {scrape_interval: 2s, evaluation_interval: 1s}\n"+strings.ReplaceAll(setup, "192.0.2.", "10.77.1.")))
	for _, name := range ruleFiles {
		must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/"+name+".yml", read(t, contrib+name+".yml")))
	}
	must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/authority.crt", labtest.Output(t, l, "host1", "cat", "/etc/ha/authority.crt")))
	must(t, l.WriteFile(t.Context(), lab.Client, "/tmp/ha.token", labtest.Output(t, l, "host1", "ha", "access", "grant", "prometheus", "--token")))
	labtest.Serve(t, l, lab.Client, "prometheus", "--config.file=/tmp/prometheus.yml", "--storage.tsdb.path=/tmp/data")
	holds := func(query string) {
		t.Helper()
		labtest.Eventually(t, 2*time.Minute, query, func() bool {
			out, _, _ := l.Output(t.Context(), lab.Client, "curl", "-s", "--data-urlencode", "query="+query, "http://127.0.0.1:9090/api/v1/query")
			time.Sleep(200 * time.Millisecond) // leaves the processor to the hosts
			return strings.Contains(out, `"value":`)
		})
	}
	holds(`sum(ha_cluster_pacemaker_resources{resource="site-web",node="host1",role="started",status="active",group="site"}) == 3`)
	holds(`sum(ha_cluster_pacemaker_nodes{status="dc"}) == 3 and min(ha_spare_nodes) == 2 and min(ha_voters{state="heard"}) == 3`)
	holds(`ha_cluster_pacemaker_location_constraints{constraint="first"} == +Inf`)
	holds(`sum(ha_service_ready{service="site"}) == 3`)
	holds(`absent(ALERTS{alertstate="firing"})`)

	text := labtest.Output(t, l, "host1", "ha", "metrics")
	lint := exec.Command("promtool", "check", "metrics")
	lint.Stdin = strings.NewReader(text)
	complaints, _ := lint.CombinedOutput()
	for line := range strings.Lines(string(complaints)) {
		if !strings.HasPrefix(line, "ha_cluster_") { // those names are not ours to choose
			t.Errorf("promtool: %s", line)
		}
	}
	for _, name := range regexp.MustCompile(`# TYPE (\w+)`).FindAllStringSubmatch(text, -1) {
		if !strings.HasPrefix(name[1], "ha_cluster_") && !strings.Contains(manual, "`"+name[1]+"`") {
			t.Errorf("the manual lacks %s", name[1])
		}
	}

	must(t, l.Crash("host1"))
	holds(`ALERTS{alertname="HANodeFenced",node="host1",alertstate="firing"}`)
	holds(`ha_failover_duration_seconds_count{stage="fence"} == 1`)
	holds(`sum(ha_voters{state="heard"}) == 9 and sum(ha_node_state{state="online"}) == 9`)
	labtest.Output(t, l, "host3", "ha", "node", "standby", "host1")
	labtest.Output(t, l, "host3", "ha", "node", "standby", "host2")
	holds(`ALERTS{alertname="HANoSpare"}`)
	holds(`ALERTS{alertname="HAServiceAtRisk",name="site"}`)
	holds(`ALERTS{alertname="HANotReady",service="site"}`)
	holds(`min(ha_service_outages_total{service="site",kind="unplanned"}) >= 1`)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(t, json.Unmarshal([]byte(read(t, "../../../contrib/grafana/dashboard.json")), &dashboard))
	for _, p := range dashboard.Panels {
		holds(strings.NewReplacer("$job", "web", "$__range", "10m").Replace(p.Targets[0].Expr))
	}

	must(t, l.Pause("host1"))
	must(t, l.Pause("host2"))
	holds(`ALERTS{alertname="HANoQuorum"} and on (instance) sum by (instance) (ha_node_state{state="unclean"}) == 2`)
	holds(`ALERTS{alertname="HADaemonDown"}`)
	holds(`absent(ha_cluster_corosync_quorate == 1)`)
	if out, _, err := l.Output(t.Context(), lab.Client, "ha", "metrics"); err == nil || out != Down {
		t.Errorf("without a daemon: %v, %s", err, out)
	}
}
