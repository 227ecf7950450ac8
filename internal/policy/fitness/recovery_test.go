package fitness

import (
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/statetest"
)

func TestWhichInstancesAreRestarted(t *testing.T) {
	const (
		single   = `resource "web" {; agent = "systemd:web"; validate = "web -t"; check { tcp = 80 }; };`
		address  = `resource "ip" {; agent = "ha:ip"; params = { address = "10.0.0.9", serves = "site", takeover = "vrrp" }; };`
		site     = single + address + `clone "site" {; resource = "web"; meta = { stateless = true }; };`
		follower = `resource "job" { agent = "systemd:job" }; colocation "x" {; resource = "job"; with = "site"; score = infinity; }`
	)
	for _, c := range []struct {
		name, config              string
		running, failing, invalid string // nodes; a holds the address
		failure                   Failure
		earlier, also             string // an attribute of an hour ago, and a further one
		noQuorum                  bool
		want                      string
	}{
		{name: "one fails", config: site, running: "abc", failing: "a", want: "a"},
		{name: "all fail", config: site, running: "abc", failing: "abc", want: "b"},
		{name: "the first is cured", config: site, running: "abc", failing: "ac", want: "c"},
		{name: "a restart is under way", config: site, running: "ab", failing: "abc", want: "c"},
		{name: "a restart has not helped", config: site, running: "abc", failing: "abc", failure: Failure{Futile: true}},
		{name: "it works elsewhere", config: site, running: "abc", failing: "b", failure: Failure{Futile: true}, want: "b"},
		{name: "one would not start", config: site, running: "abc", failing: "abc", invalid: "b", want: "c"},
		{name: "none would start", config: site, running: "abc", failing: "abc", invalid: "abc"},
		{name: "the state is stale", config: site, running: "abc", failing: "ab", noQuorum: true, want: "ab"},
		{name: "explicit on_fail", config: site, running: "abc", failing: "abc", failure: Failure{Insists: true}, want: "abc"},
		{name: "it serves another page", config: site, running: "abc", failing: "a", failure: Failure{Answers: true}},
		{name: "the last node serves another page", config: site, running: "a", failing: "a", noQuorum: true, failure: Failure{Answers: true}},
		{name: "explicit on_fail despite another page", config: site, running: "abc", failing: "a", failure: Failure{Answers: true, Insists: true}, want: "a"},
		{name: "a follower despite another page", config: site + follower, running: "abc", failing: "a", failure: Failure{Answers: true}, want: "a"},
		{name: "single, with another page", config: single, running: "a", failing: "a", failure: Failure{Answers: true}, want: "a"},
		{name: "explicit threshold", config: strings.Replace(site, "stateless", "migration_threshold = 2, stateless", 1), running: "abc", failing: "abc", want: "abc"},
		{name: "a spare has long been broken", config: site, running: "ab", failing: "ab", earlier: "b #check-web failed 404", want: "ab"},
		{name: "withdrawn", config: site, running: "abc", failing: "a", invalid: "a"},
		{name: "a follower has to move", config: site + follower, running: "abc", failing: "a", invalid: "a", want: "a"},
		{name: "single, with an unprepared spare", config: single, running: "a", failing: "a", invalid: "ab", also: "c #unprepared-web true"},
		{name: "single, with a spare", config: single, running: "a", failing: "a", invalid: "ab", want: "a"},
		{name: "single, with a spare that once failed", config: single, running: "a", failing: "a", invalid: "ab", also: "c fail-count-web#start_0 1", want: "a"},
		{name: "single, with an excluded node", config: single, running: "a", failing: "a", invalid: "ab", also: "c #validate-web excluded"},
		{name: "single, without one", config: single, running: "a", failing: "a", invalid: "abc"},
	} {
		var attributes []string
		if c.also != "" {
			attributes = append(attributes, c.also)
		}
		for _, node := range c.failing {
			attributes = append(attributes, string(node)+" #check-web failed timed out")
		}
		for _, node := range c.invalid {
			attributes = append(attributes, string(node)+" #validate-web failed typo")
		}
		x := Situation{Failure: c.failure, State: statetest.Web(t, c.config, c.running, attributes...), Quorate: !c.noQuorum, Holders: func(string) []string { return []string{"a"} }}
		if x.Now = time.Now(); c.earlier != "" {
			x.Episodes = x.Episodes.Next(statetest.Web(t, c.config, c.running, c.earlier), x.Now.Add(-time.Hour))
		}
		x.Episodes = x.Episodes.Next(x.State, x.Now)
		got := ""
		for _, node := range strings.Split(c.failing, "") {
			if x.Resource, x.Node, x.Invalid = "web", node, strings.Contains(c.invalid, node); DecideRecovery(x).Leave == "" {
				got += node
			}
		}
		if got != c.want {
			t.Errorf("%s: restarted on %q, want %q", c.name, got, c.want)
		}
	}
}

func TestATentativeDecisionHasToHold(t *testing.T) {
	decisions := map[rune]Decision{'!': {}, '?': {Tentative: true}, '-': {Leave: "shared"}}
	for _, c := range []struct {
		decisions string
		interval  time.Duration
		want      bool
	}{{"!", time.Second, true}, {"??", time.Minute, false}, {"???", time.Second, true}, {"??-??", time.Second, false}, {"?????", 100 * time.Millisecond, false}} {
		var x Confirmation
		for i, d := range c.decisions {
			x.Add(time.Unix(0, 0).Add(time.Duration(i)*c.interval), decisions[d])
		}
		if x.Confirmed != c.want {
			t.Errorf("%+v: %v", c, x.Confirmed)
		}
	}
}

func TestTheNextRestartWaitsForTheCureToLast(t *testing.T) {
	const site = `resource "web" {; agent = "systemd:web"; check { tcp = 80 }; }; clone "site" { resource = "web" }`
	x := Situation{Failure: Failure{Resource: "web"}, State: statetest.Web(t, site, "ab", "b #check-web failed 429"), Node: "b", Quorate: true}
	passed := time.Unix(100, 0)
	x.Episodes = x.Episodes.Next(statetest.Web(t, site, "ab", "a #check-web failed 429"), passed).Next(x.State, passed)
	for after, want := range map[time.Duration]bool{CuredAfter / 2: false, CuredAfter: true} {
		if x.Now = passed.Add(after); (DecideRecovery(x).Leave == "") != want {
			t.Errorf("after %v: %+v", after, DecideRecovery(x))
		}
	}
}

func TestOnlyACurrentFailedStartLeavesALastResort(t *testing.T) {
	const (
		web     = `resource "web" { agent = "systemd:web" }`
		earlier = " #start-failed-web 50"
		current = " #start-failed-web 150"
	)
	for _, c := range []struct {
		attributes []string
		want       bool
	}{
		{[]string{"b" + current, "c" + current}, true},
		{[]string{"b" + current, "c" + earlier}, false},
		{[]string{"b" + current, "c" + earlier, "c fail-count-web#start_0 INFINITY"}, true},
		{[]string{"b" + current, "c standby true", "a" + earlier}, false},
		{[]string{"b" + current, "c standby true", "a" + current}, true},
	} {
		s := statetest.Web(t, web, "", c.attributes...)
		s.Facts.Services = []*cluster.ServiceFacts{{Name: "web", State: cluster.ServiceDown, Since: time.Unix(100, 0)}}
		if got := In(s).IsLastResort("web", "a"); got != c.want {
			t.Errorf("%q: %v", c.attributes, got)
		}
	}
}
