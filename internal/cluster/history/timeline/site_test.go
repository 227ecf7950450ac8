package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

const site = `
resource "nginx" {
  agent = "ocf:x:x"
  check { http = "/" }
}
clone "front" {
  resource = "nginx"
  meta     = { stateless = true }
}
resource "ip" {
  agent  = "ha:ip"
  params = { address = "10.0.0.100/24", serves = "front", takeover = "vrrp" }
}`

// beginSite adds a VRRP address, which a holds from second 10 on.
func beginSite(t *testing.T) *story {
	s := begin(t)
	s.state.Format = cluster.Format
	s.configure(10, services+site)
	for _, what := range []string{"start nginx a", "start nginx b", "start ip a", "start ip b"} {
		s.run(10, what)
	}
	s.holds(10, "a", "ip")
	return s
}

func (s *story) holds(n int, node string, ids ...string) {
	s.at(n, s.state.Member(node).SetHeld(ids)...)
}

func (s *story) checks(n int, node string, state cluster.CheckState) {
	findings := map[string]cluster.Finding{}
	if state != "" {
		findings["nginx"] = cluster.Finding{State: state}
	}
	s.at(n, s.state.Member(node).SetFindings(findings)...)
}

func (s *story) gap(from, to int) {
	s.at(to, cluster.Command{Event: cluster.Gap{From: second(from), To: second(to)}.Event("b")})
}

func TestAvailabilityOfASite(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*story)
		asOf time.Time
		want string // seconds that were unplanned, planned and unobserved
	}{
		"a backup fails": {play: func(s *story) { s.run(20, "monitor ip b", fails); s.checks(30, "b", cluster.CheckFailed) }, want: "web 0 0 0, front 0 0 0, ip 0 0 0"},
		"the holder is lost": {play: func(s *story) {
			s.lose(22)
			s.holds(23, "b", "ip")
			s.run(23, "start web b")
		}, want: "web 3 0 0, front 0 0 0, ip 3 0 0"},
		"no node holds it": {play: func(s *story) { s.holds(20, "a"); s.holds(50, "b", "ip") }, want: "web 0 0 0, front 0 0 0, ip 30 0 0"},
		"a standby": {play: func(s *story) {
			s.configure(19, services+site+"\nnode \"a\" { standby = true }")
			s.holds(20, "a")
			s.holds(21, "b", "ip")
		}, want: "web 0 0 0, front 0 0 0, ip 0 1 0"},
		"a standby beside an unhealthy node": {play: func(s *story) {
			s.checks(15, "b", cluster.CheckFailed)
			s.configure(19, services+site+"\nnode \"a\" { standby = true }")
			s.holds(20, "a")
			s.run(20, "stop nginx a")
			s.holds(21, "b", "ip")
			s.checks(50, "b", "")
		}, want: "web 0 0 0, front 30 1 0, ip 30 0 0"},
		"a change of the configuration restarts the speaker": {play: func(s *story) {
			s.holds(20, "a")
			s.run(20, "stop ip a")
			s.run(21, "start ip a")
			s.holds(22, "a", "ip")
		}, want: "web 0 0 0, front 0 0 0, ip 0 2 0"},
		"the successor is reported before that stop": {play: func(s *story) {
			s.holds(20, "a")
			s.holds(21, "b", "ip")
			s.run(21, "stop ip a")
		}, want: "web 0 0 0, front 0 0 0, ip 0 1 0"},
		"all checks fail": {play: func(s *story) {
			s.checks(20, "a", cluster.CheckFailed)
			s.checks(25, "b", cluster.CheckFailed)
			s.checks(60, "a", "")
		}, want: "web 0 0 0, front 35 0 0, ip 40 0 0"},
		"quorum is missing":  {play: func(*story) {}, asOf: second(100), want: "web 0 0 10, front 0 0 10, ip 0 0 10"},
		"quorum was missing": {play: func(s *story) { s.gap(20, 50); s.gap(40, 60) }, want: "web 0 0 0, front 0 0 40, ip 0 0 40"},
		"the new holder is reported after the gap": {play: func(s *story) {
			s.lose(22)
			s.run(22, "start web b")
			s.gap(21, 60)
			s.holds(61, "b", "ip")
		}, want: "web 2 0 0, front 0 0 39, ip 1 0 40"},
	} {
		s := beginSite(t)
		c.play(s)
		var got []string
		for _, a := range Availabilities(s.state, epoch, second(110), c.asOf) {
			if a.Service == "pool" {
				continue
			}
			down := a.Unplanned.Total + a.Planned.Total + a.Unobserved
			if got = append(got, fmt.Sprint(a.Service, " ", a.Unplanned.Total.Seconds(), a.Planned.Total.Seconds(), a.Unobserved.Seconds())); a.Ratio != (100-down.Seconds())/100 {
				t.Errorf("%s: %+v", name, a)
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %q, want %s", name, got, c.want)
		}
	}
}

func TestAStartThatWaitedForABackendIsNoMeasurement(t *testing.T) {
	s := beginSite(t)
	took := func(n int, ms string, want time.Duration) {
		t.Helper()
		s.run(n, "start nginx a", func(e *cluster.HistoryEntry) { e.ExecTime = ms })
		if got := s.state.Chronicle.Service(s.state.Agreed().ServiceOf("nginx")).Took["nginx start"]; got != want {
			t.Errorf("after a start of %s ms: %v", ms, got)
		}
	}
	took(20, "5000", 5*time.Second)
	s.run(30, "monitor nginx b", fails)
	took(200, "100000", 5*time.Second)
	took(300, "200", 200*time.Millisecond)
}

func TestOneOfTwoSitesIsDown(t *testing.T) {
	blog := cluster.Check{HTTP: "/", Host: "blog.test"}
	s := beginSite(t)
	s.configure(10, services+strings.Replace(site, "  check", "check {\nhttp = \"/\"\nhost = \"blog.test\"\n}\ncheck", 1))
	fail := func(n int, node string, serves bool) {
		results := []cluster.CheckResult{{Key: cluster.CheckKey(blog), Name: "blog.test", State: cluster.CheckFailed, Reason: "503"}}
		s.at(n, cluster.SetCheckReports(s.state, s.state.Member(node), map[string]cluster.CheckReport{"nginx": {Results: results, Serves: serves}})...)
	}
	fail(15, "b", true) // no client notices
	fail(20, "a", true)
	if text := s.state.Events[len(s.state.Events)-1].Text; text != "blog.test fails on a: 503" {
		t.Errorf("the event is %q", text)
	}
	fail(30, "a", false)
	fail(30, "b", false)
	fail(35, "a", true)
	s.at(40, cluster.SetCheckReports(s.state, s.state.Member("b"), nil)...)
	s.holds(50, "b", "ip")
	s.holds(50, "a")

	past := Read(s.state, epoch, second(110), second(110), time.Time{})
	var got []string
	for _, a := range append(Availabilities(s.state, epoch, second(110), time.Time{}), past.Sites...) {
		if a.Service == "front" {
			got = append(got, fmt.Sprint(a.Site, ":", a.Unplanned.Total))
		}
	}
	if strings.Join(got, " ") != ":5s blog.test:30s" || len(past.SiteOutages) != 2 || past.SiteOutages[0].Why != "blog.test failed: 503" {
		t.Errorf("%q, %+v", got, past.SiteOutages)
	}
	s.configure(60, services+site)
	if len(s.state.Chronicle.Sites) != 0 {
		t.Error("the record outlasts its check")
	}
}
