package client_test

//lint:file-ignore SA1019 These are the tests of the deprecated methods.

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history"
	"linuxha/internal/config"
)

const shop = `
cluster "shop" { fencing = false }
node "a" { attributes = { standby = true } }
node "c" { attributes = { maintenance = true } }
resource "app" {
  agent = "systemd:app"
  check { tcp = 8080 }
}
resource "nginx" { agent = "systemd:nginx" }
clone "site" {
  resource = "nginx"
  meta     = { stateless = true }
}
resource "placed" {
  agent  = "ha:ip"
  params = { address = "10.0.0.8", serves = "site" }
}
resource "front" {
  agent  = "ha:ip"
  params = { address = "10.0.0.9", serves = "site", takeover = "vrrp" }
}`

var now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func incarnation(node string) cluster.Incarnation {
	return cluster.Incarnation{Node: node, Boot: "first", Counter: 1}
}

// shopAfter returns the state after some commands, as a client receives it.
func shopAfter(t *testing.T, commands ...cluster.Command) *client.State {
	t.Helper()
	cfg, err := config.Parse(config.Source{Text: []byte(shop)})
	if err != nil {
		t.Fatal(err)
	}
	s := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.Format}
	for _, name := range []string{"a", "b", "c"} {
		m := cluster.Member{Name: name, State: cluster.NodeOnline, Reported: true, Incarnation: incarnation(name)}
		s.Members = append(s.Members, m)
	}
	for i, c := range append([]cluster.Command{{Config: &cluster.ConfigChange{Config: *cfg}}}, commands...) {
		if c.History != nil {
			c.History.Entry.CallID = i
		}
		entry := &cluster.Entry{Time: now.Add(time.Duration(i) * time.Second), Commands: []cluster.Command{c}}
		next, rejections := history.Apply(s, s.Index+1, entry)
		if rejections[0] != nil {
			t.Fatal(rejections[0])
		}
		s = next
	}
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	received := &client.State{}
	if err := json.Unmarshal(text, received); err != nil {
		t.Fatal(err)
	}
	return received
}

func appResult(node, operation string, code int) cluster.Command {
	return cluster.Command{History: &cluster.HistoryChange{
		Incarnation: incarnation(node), Resource: "app", Instance: "app", FailCount: code != cluster.CodeOK,
		Entry: cluster.HistoryEntry{Operation: operation, RC: code},
	}}
}

func expect(t *testing.T, what string, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Errorf("%s: got %v, want %s", what, got, want)
	}
}

func TestDeprecatedMethodsOfConfig(t *testing.T) {
	c := &shopAfter(t).Config
	expect(t, "standby of a", c.Standby("a"), "true")
	expect(t, "standby of c", c.Standby("c"), "false")
	expect(t, "checks on b", len(c.ChecksOn("b", now)["app"].Checks), "1")
	expect(t, "paused on b", c.ChecksOn("b", now)["app"].Paused, "false")
	expect(t, "paused on c", c.ChecksOn("c", now)["app"].Paused, "true")
	expect(t, "monitored on b", c.At(now).Monitors("b")["app"].Interval > 0, "true")
	expect(t, "monitors on c", len(c.At(now).Monitors("c")), "0")
	expect(t, "the speakers are a clone", c.ForScheduler().FindResource(cluster.SpeakersOf("front")) != nil, "true")
}

func TestDeprecatedInputOfTheScheduler(t *testing.T) {
	s := shopAfter(t, appResult("b", "start", cluster.CodeOK))
	expect(t, "configured nodes", len(s.SchedulerConfig().Nodes), "3")
	expect(t, "history in the status", s.Status(now).Nodes[1].History[0].ID, "app")
	expect(t, "status of b", s.NodeStatus(s.Member("b")).Crmd, "online")

	cfg, status := s.Alone(incarnation("b"), now)
	expect(t, "stateless resources", len(cfg.Resources), "2")
	expect(t, "a and b", []string{status.Nodes[0].Crmd, status.Nodes[1].Crmd}, "[offline online]")

	for id, want := range map[string]string{"nginx": "true", "app": "false"} {
		plan := &client.Schedule{Actions: []cluster.Action{{Kind: cluster.ActionStart, Resource: id}}}
		expect(t, id+" attracts an address", s.AttractsAddress(plan), want)
	}
}

func TestDeprecatedFailedStarts(t *testing.T) {
	failed, stopped := appResult("a", "start", cluster.CodeUnhealthy), appResult("a", "stop", cluster.CodeOK)
	findings := map[string]cluster.Finding{"app": {State: cluster.CheckFailed, Reason: "refused"}}
	s := shopAfter(t, failed).WithFindings("a", findings).WithFindings("b", findings)
	expect(t, "in vain on a", s.StartsInVain("a", "app"), "true")
	expect(t, "in vain on b", s.StartsInVain("b", "app"), "false")

	expect(t, "spares while it is down", shopAfter(t, failed, stopped).FailedSpares(), "[]")
	s = shopAfter(t, failed, stopped, appResult("b", "start", cluster.CodeOK))
	expect(t, "spares", s.FailedSpares(), "[{app a [b]}]")
}

func TestDeprecatedStrandedBy(t *testing.T) {
	started, stopped := appResult("a", "start", cluster.CodeOK), appResult("a", "stop", cluster.CodeOK)
	expect(t, "while it runs", shopAfter(t, started).StrandedBy("a"), "[]")
	expect(t, "after the stop", shopAfter(t, started, stopped).StrandedBy("a"), "[app]")
	s := shopAfter(t, appResult("b", "start", cluster.CodeOK), appResult("b", "monitor", cluster.CodeNotRunning))
	expect(t, "after a crash elsewhere", s.StrandedBy("a"), "[]")
	expect(t, "without a standby", s.StrandedBy("b"), "[]")
}

func TestDeprecatedLastCrash(t *testing.T) {
	var commands []cluster.Command
	for range 5 {
		crash := appResult("b", "monitor", cluster.CodeNotRunning)
		crash.History.Entry.IntervalMS = 1000
		commands = append(commands, appResult("b", "start", cluster.CodeOK), crash)
	}
	s := shopAfter(t, commands...)
	loops := s.CrashLoops(now.Add(10 * time.Second))
	if len(loops) != 1 {
		t.Fatalf("crash loops: %v", loops)
	}
	expect(t, "the last crash", s.LastCrash(loops[0]), s.Events[len(s.Events)-1].Text)
}

func TestDeprecatedOpenDrill(t *testing.T) {
	c := &shopAfter(t).Chronicle
	expect(t, "without drills", c.OpenDrill(), "<nil>")
	c.Drills = []client.Drill{{Service: "site", Result: cluster.DrillPassed}}
	expect(t, "after a drill", c.OpenDrill(), "<nil>")
	c.Drills = append(c.Drills, client.Drill{Service: "app"})
	expect(t, "during a drill", c.OpenDrill().Service, "app")
}

func TestDeprecatedWithFindings(t *testing.T) {
	s := shopAfter(t).WithFindings("b", map[string]cluster.Finding{"app": {State: cluster.CheckFailed, Reason: "refused"}})
	expect(t, "the finding", s.Member("b").Attribute("#check-app"), "failed refused")
}
