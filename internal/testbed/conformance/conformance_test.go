package conformance

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

func load(t *testing.T) *Catalog {
	catalog, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	return catalog
}

func TestManualHasEveryCase(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/ocf-agents.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range load(t).Cases {
		if !strings.Contains(string(page), "| "+strings.TrimPrefix(c.Agent, "ocf:")+" |") {
			t.Errorf("docs/reference/ocf-agents.md lacks %s: run 'ha lab agents' again", c.Agent)
		}
	}
}

func TestCloudAndUnknownAgentsAreNotPlayed(t *testing.T) {
	for agent, want := range map[string]string{"ocf:heartbeat:awsvip": "cloud", "ocf:heartbeat:azure-events": "cloud", "ocf:mine:Dummy": noCase} {
		if c, reason := load(t).Find(agent); c != nil || !strings.Contains(reason, want) {
			t.Errorf("%s: %v, %s", agent, c, reason)
		}
	}
}

// The run passes a sound agent, and fails one that does not start or whose check shows nothing.
func TestPlay(t *testing.T) {
	tier.CI(t)
	labtest.Need(t)
	sound, _ := load(t).Find("ocf:pacemaker:Stateful")
	if os.Getuid() != 0 || !slices.Contains(Installed(), sound.Agent) {
		t.Skip("needs root and pacemaker-resource-agents")
	}
	blind := *sound
	blind.Runs = "true"
	unable := Case{Agent: "ocf:heartbeat:symlink", Params: map[string]string{"link": "/proc/link", "target": "/etc/hosts"}, Runs: "false"}
	for want, c := range map[string]*Case{
		"| start, promote, monitor, break, recover, move, stop |": sound, "at prepare: it is active on host1": &blind, "at start: start failed": &unable,
	} {
		name := labtest.Name()
		r, err := c.Play(t.Context(), Options{Lab: name, Binary: labtest.Binary(t), Patience: 3 * time.Minute})
		if table := Table([]Result{r}); err != nil || !strings.Contains(table, want) || (r.Outcome == Full) != (c == sound) {
			t.Errorf("%v, want %q in\n%s", err, want, table)
		}
		labtest.NothingLeft(t, name)
	}
}
