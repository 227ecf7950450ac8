package config

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestUsesAndWhatNodesSayOfThem(t *testing.T) {
	const text = `template "sql" {
  agent  = "ocf:heartbeat:pgsql"
  params = { pgport = 5432 }
}
resource "db" { template = "sql" }
resource "web" { agent = "systemd:nginx" }
group "site" { members = ["db", "web"] }
resource "old" { agent = "upstart:gone" }
resource "rep" { agent = "ocf:linbit:drbd" }
clone "reps" {
  resource   = "rep"
  promotable = true
}
fence_device "power" { agent = "fence_ipmilan" }
location "site" {
  resource = "site"
  node     = "gamma"
  score    = -infinity
}
location "power" {
  resource = "power"
  node     = "alpha"
  score    = -infinity
}
`
	cfg := parseText(t, "t.hcl", text)
	uses := Uses(cfg)
	var got []string
	for _, u := range uses {
		on := ""
		for _, n := range []string{"alpha", "beta", "gamma"} {
			if u.MayRun(n) {
				on += " " + n
			}
		}
		got = append(got, fmt.Sprintf("%s: %s %d %t%s", u.At, u.Agent, len(u.Params), u.Promotable, on))
	}
	want := []string{
		"resource db: ocf:heartbeat:pgsql 1 false alpha beta",
		"resource web: systemd:nginx 0 false alpha beta",
		"resource rep: ocf:linbit:drbd 0 true alpha beta gamma",
		"fence_device power: stonith:fence_ipmilan 0 false beta gamma",
	}
	if !slices.Equal(got, want) {
		t.Errorf("uses\n%q, want\n%q", got, want)
	}

	said := map[string][]cluster.AgentProblem{
		"alpha": {{Resource: "db", Text: "not installed", Hint: "did you mean X?"}, {Resource: "rep", Parameter: "minor", Text: "no"}, {Resource: "web", Text: "enabled", Remark: true}},
		"beta":  {{Resource: "db", Text: "not installed", Hint: "did you mean X?"}, {Resource: "web", Text: "enabled", Remark: true}},
		"gamma": {},
	}
	problems := Judge(uses, said)
	wantProblems := []Problem{
		{At: "resource db", Member: "agent", Text: "not installed", Hint: "did you mean X?"},
		{At: "resource web", Member: "agent", Text: "enabled", Remark: true},
		{At: "resource rep", Member: "params.minor", Text: "on alpha: no", Remark: true,
			Hint: "it runs on the other nodes; fix that, or exclude the node with a location that has score = -infinity"},
	}
	if !slices.Equal(problems, wantProblems) {
		t.Errorf("problems\n%+v, want\n%+v", problems, wantProblems)
	}

	changed := *cfg
	changed.Templates = slices.Clone(cfg.Templates)
	changed.Templates[0].Params = []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: "pgport", Value: "5433"}}}}
	if c := Changed(Uses(&changed), uses); len(c) != 1 || c[0].Resource != "db" {
		t.Errorf("changed: %+v", c)
	}
}

// How long an action may take comes from the operation, its template, the defaults or
// what holds where nothing is said; a change of it alone is no other use.
func TestTimeoutsOfUses(t *testing.T) {
	text := func(start string) string {
		return `
template "slow" {
  agent = "ocf:heartbeat:Dummy"
  op "stop" { timeout = "90s" }
}
resource "db" {
  template = "slow"
  op "start" { timeout = "` + start + `" }
}
defaults { operation = { timeout = "30s" } }
`
	}
	uses := Uses(parseText(t, "site.hcl", text("2m")))
	want := map[string]time.Duration{"start": 2 * time.Minute, "stop": 90 * time.Second, "monitor": 30 * time.Second}
	if len(uses) != 1 || !maps.Equal(uses[0].Timeouts, want) {
		t.Errorf("%+v, want %v", uses, want)
	}
	if changed := Changed(uses, Uses(parseText(t, "site.hcl", text("3m")))); len(changed) != 0 {
		t.Errorf("changed: %+v", changed)
	}
}

func TestUnsafeUseIsRefusedForOneNode(t *testing.T) {
	uses := Uses(parseText(t, "t.hcl", `resource "vip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.1" }
}`))
	got := Judge(uses, map[string][]cluster.AgentProblem{"alpha": {{Resource: "vip", Text: "own", Hint: "another", Unsafe: true}}, "beta": {}})
	if want := []Problem{{At: "resource vip", Member: "agent", Text: "on alpha: own", Hint: "another"}}; !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestAShortStartTimeoutIsIntendedWithACheck(t *testing.T) {
	for check, want := range map[string]bool{"": true, `check { http = "/" }`: false} {
		cfg := parseText(t, "site.hcl", "resource \"web\" {\n agent = \"systemd:nginx\"\n op \"start\" { timeout = \"20s\" }\n"+check+"\n}\n")
		if _, compared := Uses(cfg)[0].Timeouts["start"]; compared != want {
			t.Errorf("with %q, the timeout is compared with the unit's: %v", check, compared)
		}
	}
}
