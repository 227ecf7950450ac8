package alert

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
	"linuxha/internal/view/health"
)

// alertmanagerConfig notifies at once of each new alert, and of no old one. It takes the receiver's URL.
const alertmanagerConfig = `
route: {receiver: pager, group_by: ["..."], group_wait: 0s, group_interval: 1s, repeat_interval: 4h}
receivers: [{name: pager, webhook_configs: [{url: %q, send_resolved: false}]}]
`

// describeAlerts words alerts by those labels that tell them apart, in sorted order.
func describeAlerts(alerts []postableAlert) (words []string) {
	for _, a := range alerts {
		values := a.Labels["severity"] + " " + a.Labels["state"] + " " + a.Labels["sites"] + " " + a.Labels["seen_from"]
		words = append(words, strings.Join(strings.Fields(values), " "))
	}
	slices.Sort(words)
	return words
}

// manager is a real Alertmanager, which is the only recipient of a world of five nodes.
type manager struct {
	*circle
	url   string
	pages []string // guarded by mu
}

func startManager(t *testing.T) *manager {
	m := &manager{circle: newCircle(t)}
	pager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct{ Alerts []postableAlert }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.pages = append(m.pages, describeAlerts(body.Alerts)...)
	}))
	t.Cleanup(pager.Close)

	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, free.Close())
	dir := t.TempDir()
	config := filepath.Join(dir, "config.yml")
	must(t, os.WriteFile(config, fmt.Appendf(nil, alertmanagerConfig, pager.URL), 0o600))
	server := exec.CommandContext(t.Context(), "prometheus-alertmanager",
		"--config.file="+config, "--storage.path="+dir, "--cluster.listen-address=", "--web.listen-address="+free.Addr().String())
	must(t, server.Start())
	t.Cleanup(func() { server.Wait() })
	m.url = "http://" + free.Addr().String()
	labtest.Eventually(t, time.Minute, "Alertmanager answers", func() bool { _, err := m.active(); return err == nil })

	m.now = m.now.Add(-time.Hour) // no alert ends in Alertmanager's future
	m.state.Format = cluster.Format
	hook := &m.state.Config.Alerts[0]
	hook.Path, hook.Select, hook.Recipients[0].Value = cluster.Alertmanager, []string{cluster.TopicServices}, m.url
	return m
}

func (m *manager) active() (alerts []postableAlert, err error) {
	response, err := http.Get(m.url + "/api/v2/alerts")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return alerts, json.NewDecoder(response.Body).Decode(&alerts)
}

// report commits the next state of a service as the leader does. Any state but up needs action.
func (m *manager) report(state client.ClientState, sites ...string) {
	alert := health.ServiceAlert{
		NamedService: client.NamedService{Name: "web", State: state, NeedsAction: state != client.StateUp, SitesDown: sites},
		HasLabels:    m.state.FormatInUse() >= cluster.FormatAlertLabels,
	}
	changes := serviceNews(&m.state.Outbox, []serviceState{{ServiceAlert: alert, since: m.now}}, m.now)
	if len(changes) != 1 || !m.couriers[0].commit(m.t.Context(), changes...) {
		m.t.Fatalf("%s %v is not reported: %+v", state, sites, changes)
	}
}

// expectOpen waits until Alertmanager has only that alert, and has sent that many notifications in all.
func (m *manager) expectOpen(want string, pages int) {
	m.t.Helper()
	labtest.Eventually(m.t, time.Minute, fmt.Sprintf("only %q is open, after %d pages", want, pages), func() bool {
		alerts, err := m.active()
		must(m.t, err)
		m.mu.Lock()
		defer m.mu.Unlock()
		return strings.Join(describeAlerts(alerts), "; ") == want && len(m.pages) == pages
	})
}

// forget ends all alerts behind the cluster's back, as a restart of Alertmanager does.
func (m *manager) forget() {
	alerts, err := m.active()
	must(m.t, err)
	for i := range alerts {
		alerts[i].EndsAt = time.Now()
	}
	must(m.t, post(m.t.Context(), m.url+"/api/v2/alerts", nil, "", alerts))
}

func (m *manager) remainingLifetime() time.Duration {
	alerts, err := m.active()
	if err != nil || len(alerts) != 1 {
		m.t.Fatalf("%+v, %v", alerts, err)
	}
	return time.Until(alerts[0].EndsAt)
}

func TestRealAlertmanager(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, "prometheus-alertmanager")
	for name, play := range map[string]func(*manager){
		"a further site and an outage page at once": func(m *manager) {
			m.report(client.StateAtRisk, "blog")
			m.pass(time.Second)
			m.expectOpen("critical at-risk blog", 1)
			m.report(client.StateAtRisk, "blog", "shop")
			m.pass(time.Second)
			m.expectOpen("critical at-risk blog, shop", 2)
			m.report(client.StateDown)
			m.pass(5 * time.Minute)
			m.expectOpen("critical down", 3)
			m.report(client.StateUp)
			m.pass(5 * time.Minute)
			m.expectOpen("", 3)
		},
		"an alert of an older format keeps its labels until it ends": func(m *manager) {
			m.state.Format = cluster.FormatAlertLabels - 1
			m.report(client.StateDown)
			m.pass(time.Second)
			m.expectOpen("critical", 1)
			m.state.Format = cluster.Format
			m.pass(5 * time.Minute)
			m.expectOpen("critical", 1)
			m.report(client.StateUp)
			m.pass(time.Second)
			m.expectOpen("", 1)
		},
		"any node repeats an alert, which outlasts the death of all": func(m *manager) {
			m.cutOff = []string{"a", "b", "c", "d"}
			m.report(client.StateDown)
			m.pass(10 * time.Second)
			m.expectOpen("critical down", 1)
			m.forget()
			before := m.state.Index
			m.pass(repeatPause)
			if left := m.remainingLifetime(); left < 12*time.Hour || m.state.Index != before {
				m.t.Errorf("it expires in %s, and %d commits were made", left, m.state.Index-before)
			}
		},
		"a node that lags behind ends what it has revived": func(m *manager) {
			m.report(client.StateDown)
			m.pass(time.Second)
			stale := m.state
			m.report(client.StateUp)
			m.pass(time.Second)
			current := m.state
			m.state, m.now = stale, m.now.Add(repeatPause)
			m.couriers[1].step(m.t.Context(), localNews{}, m.now)
			m.remainingLifetime()
			m.state = current
			m.pass(catchUpTime + time.Second)
			if alerts, err := m.active(); err != nil || len(alerts) > 0 {
				m.t.Errorf("%+v, %v", alerts, err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play(startManager(t))
		})
	}
}
