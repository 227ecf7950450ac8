package top

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/health"
)

// afterAFailover is the README's cluster after the loss of the node c, which was serving.
func afterAFailover() *model {
	m := example("a", 0)
	s := m.status
	s.Nodes = []client.Node{{Name: "a", State: "online"}, {Name: "b", State: "online"}, {Name: "c", State: "unclean", Bypassed: true}}
	nginx := client.Resource{ID: "nginx", State: "started", Managed: true, On: []client.Instance{{Node: "a"}, {Node: "b"}, {Node: "c", Unknown: true}}}
	server := client.Resource{ID: "db-server", State: "promoted", Managed: true, On: []client.Instance{{Node: "a", Role: "unpromoted"}, {Node: "b", Role: "promoted"}}}
	s.Resources = []client.Resource{
		{ID: "nginx-clone", Members: []client.Resource{nginx}},
		{ID: "db", Members: []client.Resource{server}},
		{ID: "nginx-ip", State: "started", Managed: true, Takeover: "vrrp", On: []client.Instance{{Node: "a"}}, Backups: []string{"b"}},
	}
	s.Services = []client.ServiceStatus{{ID: "nginx-clone", Members: []string{"nginx"}, Stateless: true}}
	s.Databases = []client.Database{{ID: "db", Resource: "db-server"}}
	s.Headline = "All services are up. db is at risk, because c is lost."
	s.NamedServices = []client.NamedService{
		{Name: "nginx", Resources: []string{"nginx-clone", "nginx-ip"}, State: client.StateUp, On: []string{"a"}},
		{Name: "db", Resources: []string{"db"}, State: client.StateAtRisk, On: []string{"b"}, Summary: "db is at risk, because c is lost.", Remedy: "start c"},
	}
	m.events = []cluster.Event{
		{Kind: "config", Severity: "info", Text: "configuration changed by root on a: resource nginx added, clone nginx-clone added"},
		{Kind: "resource", Severity: "warning", Stage: "revoke", Text: "db-server is revoked from c"},
		{Kind: "resource", Severity: "info", Details: map[string]string{"operation": "promote"}, Text: "db-server:0 promoted on b"},
		{Kind: "service", Severity: "info", Text: "db has moved from c to b"},
	}
	// These must not hide the move.
	m.events = append(m.events, slices.Repeat([]cluster.Event{{Kind: "resource", Severity: "info", Text: "a check passes again"}}, 3)...)
	m.ready.set(&client.Readiness{Report: report.Report{
		Services: []report.Service{{ID: "nginx", Next: "b"}},
		Singles:  []report.Scenario{{Faults: []report.Fault{"node:a"}, Effects: []report.Effect{{Service: "nginx", Outcome: report.Moves, Outage: time.Second}}}},
	}}, 1, nil)
	return m
}

// screen returns the words of a frame, with one space between two of a line.
func screen(m *model) string {
	var lines []string
	for _, l := range m.frame() {
		lines = append(lines, strings.Join(strings.Fields(l.String()), " "))
	}
	return strings.Join(lines, "\n")
}

func TestTheMapShowsServicesAboveTheirParts(t *testing.T) {
	m := afterAFailover()
	first := screen(m)
	for _, want := range []string{"\n▲ All services are up. db is at risk, because c is lost.\n", "db has moved from c to b", `
> nginx up ● serves → next down 1.0 s
nginx started ● runs ● runs
nginx-ip started ● holds ○ backup
db at risk ● serves
db-server started ○ replica ● primary
`} {
		if !strings.Contains(first, want) {
			t.Errorf("the first screen lacks %q:\n%s", want, first)
		}
	}
	if word := regexp.MustCompile("clone|unclean|revoked|promoted").FindString(first); word != "" {
		t.Errorf("the first screen says %q:\n%s", word, first)
	}
	expect(t, m, "jjj\r", "start c", "nginx")
	expect(t, m, "5", "db-server is revoked", "start c")
}

func TestTheBannerHasTheNextStep(t *testing.T) {
	m := afterAFailover()
	m.status.Headline = "db is down, and needs you: c is lost. All other services are up."
	db := &m.status.NamedServices[1]
	db.State, db.NeedsAction, db.Remedy = client.StateDown, true, "verify that c is off, and run: ha fence confirm c"
	m.verdict.set(&client.Verdict{Trouble: client.Trouble{Level: client.LevelFailing, Code: health.Away, Object: "db", Text: "db is down."}}, 1, nil)
	expect(t, m, "", db.Remedy, "db is down.")

	db.Remedy = strings.Repeat("fencing has failed; ", 12) + db.Remedy
	expect(t, m, "", "Key 6 shows the next step", "fencing has failed")
	expect(t, m, "6\r", "ha fence confirm c", "NOT LIVE")
}

func TestAnOlderDaemonNamesNoServices(t *testing.T) {
	m := afterAFailover()
	m.status.Headline, m.status.NamedServices = "", nil
	expect(t, m, "", "> nginx-clone", "serves")
	expect(t, m, "", "db-server:0 promoted on b", "at risk")
}
