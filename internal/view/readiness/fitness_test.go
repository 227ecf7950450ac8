package readiness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
)

func TestASpareWhoseStartHasFailedIsNotCountedOn(t *testing.T) {
	for _, c := range []struct {
		nodes        int
		failed, want string
	}{
		{2, "n2", "n2 is unfit: the start of web has failed there"},
		{3, "n2", "moves [n3]"},
		{3, "n3", "moves [n2]"},
		{2, "n1", "moves [n2]"}, // it has started there since
	} {
		f := started(factsOf(t, c.nodes, power+web))
		m := f.State.Member(c.failed)
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "fail-count-web#start_0", Value: "1"})
		if s := New(f).WhatIf("node:n1"); !strings.Contains(fmt.Sprint(s.On("web")), c.want) {
			t.Errorf("%+v: got %v", c, s.On("web"))
		}
	}
}

func TestTheForecastShowsAMoveToTheLastResort(t *testing.T) {
	f := started(factsOf(t, 2, power+web+`files "site" {; paths = ["/srv/site"]; resource = "web"; };`))
	f.State = f.State.WithAttributes([]cluster.AttributeChange{{Node: "n2", Name: "#files-site", Value: `{"missed":true}`}})
	s := assess(New(f), false).Services[0]
	if e := s.Worst; s.Ready || e.Outcome != "moves" || !e.Unfit || !strings.HasPrefix(e.Why, "n2 is unfit: ") {
		t.Errorf("ready %v, if %s: %+v", s.Ready, s.WorstIf, e)
	}
}

func TestPendingMovesToASpareWhoseStartHasFailed(t *testing.T) {
	pending := func(change func(*cluster.State)) string {
		f := started(factsOf(t, 2, power+web))
		m := f.State.Member("n2")
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "fail-count-web#start_0", Value: "1"})
		change(f.State)
		return fmt.Sprint(New(f).Pending)
	}
	if got := pending(func(s *cluster.State) {
		s.Moves = []cluster.Move{{Resource: "web", Node: "n2", Away: "n1", Begun: time.Now()}}
	}); !strings.Contains(got, "n2 is unfit") {
		t.Errorf("a move on request: %s", got)
	}
	if got := pending(func(s *cluster.State) {
		m := s.Member("n1")
		m.Attributes = append(m.Attributes, cluster.NVPair{Name: "standby", Value: "true"})
	}); !strings.Contains(got, "n2 is unfit") {
		t.Errorf("a standby: %s", got)
	}
}

func TestASpareThatMayNotReachTheClientsIsNotCountedOn(t *testing.T) {
	loseGateway := func(nodes ...string) func(*Facts) {
		return func(f *Facts) {
			for _, node := range nodes {
				m := f.State.Member(node)
				m.Attributes = append(m.Attributes, cluster.NVPair{Name: "#no-gateway-web", Value: "10.0.1.254"})
			}
		}
	}
	loseLink := func(link int) func(*Facts) {
		return func(f *Facts) { f.Deaf = map[Path]bool{{"n1", "n2", link}: true} }
	}
	for i, c := range []struct {
		nodes int
		fault func(*Facts)
		want  string
	}{
		{2, loseGateway("n2"), "n2 is unfit: it has lost the clients' network"},
		{3, loseGateway("n2"), "moves [n3]"},
		{2, loseGateway("n1", "n2"), "moves [n2]"},
		{2, loseLink(1), "link 1 is down between the nodes"},
		{2, loseLink(2), "moves [n2]"},
	} {
		f := started(factsOf(t, c.nodes, power+`resource "web" {; agent = "ha:ip"; params = { address = "10.0.1.100/24" }; };`+prefers))
		c.fault(&f)
		if s := New(f).WhatIf("node:n1"); !strings.Contains(fmt.Sprint(s.On("web")), c.want) {
			t.Errorf("case %d: got %v", i, s.On("web"))
		}
	}
}

func TestASpareThatIsSilentOnAllLinksIsNotBlamedForOne(t *testing.T) {
	f := started(factsOf(t, 2, power+`resource "web" {; agent = "ha:ip"; params = { address = "10.0.1.100/24" }; };`+prefers))
	f.Deaf = map[Path]bool{{"n1", "n2", 1}: true, {"n1", "n2", 2}: true}
	if unfit := New(f).unfit; len(unfit) > 0 {
		t.Error(unfit)
	}
}

func TestASpareThatFailsOneSiteServesTheOthers(t *testing.T) {
	for _, serves := range []bool{false, true} {
		f := started(factsOf(t, 2, strings.Replace(vrrp, `{ agent = "systemd:nginx" }`, `{; agent = "systemd:nginx"; check { http = "http://127.0.0.1/blog" }; }`, 1)))
		c := f.State.Config.FindResource("nginx").Checks[0]
		result := cluster.CheckResult{Key: cluster.CheckKey(c), Name: "blog", State: cluster.CheckFailed, Reason: "503"}
		reports := map[string]cluster.CheckReport{"nginx": {Results: []cluster.CheckResult{result}, Serves: serves}}
		for _, c := range cluster.SetCheckReports(f.State, f.State.Member("n2"), reports) {
			f.State = f.State.WithAttributes([]cluster.AttributeChange{*c.Attribute})
		}
		s := New(f).WhatIf("node:n1")
		if e := s.On("web"); !report.Fails(e) || e.InPart != serves || e.Outcome.Lasting() == serves {
			t.Errorf("serves %v: %+v", serves, e)
		}
	}
}

func TestTheReportSaysWhatWasVerifiedOnEachSpare(t *testing.T) {
	const web = `resource "web" {; agent = "systemd:web"; validate = "web -t"; meta = { data = "none" }; check { command = "ping-web" }; };`
	f := started(factsOf(t, 5, power+web+prefers))
	for node, result := range map[string]string{"n2": "failed web exited with 1", "n3": "passed", "n5": "passed"} {
		f.State = f.State.WithAttributes([]cluster.AttributeChange{{Node: node, Name: "#validate-web", Value: result}})
	}
	f.State.Facts.Services = []*cluster.ServiceFacts{{Name: "web", Served: map[string]time.Time{"n2": f.Now, "n3": f.Now, "n4": f.Now}}}
	want := []string{
		"{n2 unfit [prerequisites] [] [validate fails for web: web exited with 1]}",
		"{n3 fit [prerequisites validate] [] []}",
		"{n4 unverified [prerequisites] [the configuration of web (validate has not run yet)] []}",
		"{n5 unverified [prerequisites validate] [whether web works (it has never run there)] []}",
	}
	s := assess(New(f), false).Services[0]
	var got []string
	for _, x := range s.Spares {
		got = append(got, fmt.Sprintf("{%s %s %v %v %v}", x.Node, x.Verdict, x.Verified, x.Unverified, x.Faults))
	}
	if !slices.Equal(got, want) || s.Next != "n3" {
		t.Errorf("next is %s, of %q", s.Next, got)
	}
}

func TestTheConfigurationOfAUnitWithDataIsNotVerified(t *testing.T) {
	unit := func(data string) string {
		return fmt.Sprintf("resource \"app\" {\nagent = \"systemd:app\"\nmeta = { data = %q }\n}\n", data)
	}
	const block = "files \"app\" {\npaths = [\"/etc/app\"]\nresource = \"app\"\n}\n"
	for text, want := range map[string]bool{
		unit("/var/lib/app"):          true,
		unit("/var/lib/app") + block:  false,
		unit("/var/lib/app /etc/app"): false,
	} {
		list := fmt.Sprint(New(started(factsOf(t, 2, text))).unverifiedPart("app"))
		if strings.Contains(list, "no files block compares it") != want {
			t.Errorf("the list is %s for:\n%s", list, text)
		}
	}
}

func TestOnlyARealRequestVerifies(t *testing.T) {
	for _, c := range []struct {
		check    string
		verifies bool
		want     string
	}{
		{`http = "/shop"`, true, "[/shop] []"},
		{`http = "/shop"`, false, "[] [whether nginx works (no check gets a page with status 2xx)]"},
		{`; http = "/"; status = "200-299";`, true, "[] [the application behind http://127.0.0.1 (front page only)]"},
		{`; http = "/"; status = "200-299"; proves = "application";`, true, "[/] []"},
		{`; http = "/"; status = "200-299"; }; check { http = "/api"`, true, "[] []"},
		{`dns = "a.test"`, true, "[DNS a.test] []"},
		{`tcp = 80`, false, "[] [whether nginx works, and not only runs (no check sends it a request)]"},
	} {
		nginx := `{; agent = "systemd:nginx"; check { ` + c.check + ` }; }`
		f := started(factsOf(t, 2, strings.Replace(vrrp, `{ agent = "systemd:nginx" }`, nginx, 1)))
		key := cluster.CheckKey(f.State.Config.FindResource("nginx").Checks[0])
		seen := map[string]cluster.Observations{"nginx": {key: {Verifies: c.verifies}}}
		for _, node := range []string{"n1", "n2"} {
			for _, command := range cluster.SetObservations(f.State, f.State.Member(node), seen) {
				f.State = f.State.WithAttributes([]cluster.AttributeChange{*command.Attribute})
			}
		}
		services := assess(New(f), false).Services
		address := services[slices.IndexFunc(services, func(s report.Service) bool { return s.ID == "web" })]
		spare := address.Spares[0]
		spare.Unverified = slices.DeleteFunc(spare.Unverified, func(text string) bool { return strings.HasPrefix(text, "the ports of") })
		if got := fmt.Sprint(spare.Requests, spare.Unverified); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestACheckThatOnlyReportsPromisesNoRecovery(t *testing.T) {
	const nginx = `{; agent = "systemd:nginx"; check {; http = "/shop"; on_fail = "withdraw"; }; }`
	for text, want := range map[string]string{
		`resource "nginx" ` + nginx:                                    "0s [/shop]",
		strings.Replace(vrrp, `{ agent = "systemd:nginx" }`, nginx, 1): "2s []",
	} {
		if got := fmt.Sprint(CheckEffects(factsOf(t, 2, text).State, []string{"nginx"})); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
