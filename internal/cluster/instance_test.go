package cluster_test

import (
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/testbed/statetest"
)

// answers lists the questions to which an instance says yes.
func answers(i cluster.Instance) string {
	var names []string
	for _, q := range []struct {
		name string
		yes  bool
	}{
		{"Runs", i.Runs()}, {"Serves", i.Serves()}, {"Healthy", i.Healthy()}, {"FailsChecks", i.FailsChecks()},
		{"PassesNoPage", i.PassesNoPage()}, {"DownByChecks", i.DownByChecks()}, {"Broken", i.Broken()},
	} {
		if q.yes {
			names = append(names, q.name)
		}
	}
	return strings.Join(names, " ")
}

func TestQuestionsAboutAnInstance(t *testing.T) {
	const (
		site     = `resource "web" { agent = "systemd:web" }; clone "site" { resource = "web" }`
		warns    = "a #check-web warning slow"
		awaits   = "a #check-web starting refused"
		fails    = "a #check-web failed 500"
		somePage = `a #checks-web {"serves":true}`
	)
	stop := func(s *cluster.State) { s.Member("a").History = nil }
	crash := func(s *cluster.State) { s.Member("a").History[0].Operations[0].RC = 1 }
	lose := func(s *cluster.State) { s.Member("a").State = cluster.NodeLost }
	number := func(s *cluster.State) { s.Member("a").History[0].ID = "web:1" }
	cleanUp := func(s *cluster.State) { s.Member("a").History, s.Member("a").Unsure = nil, []string{"web"} }
	cleanUpOutage := func(s *cluster.State) {
		cleanUp(s)
		s.Facts.Services = []*cluster.ServiceFacts{{Name: "site", State: cluster.ServiceDown}}
	}
	for _, c := range []struct {
		name    string
		change  func(*cluster.State)
		reports []string
		phase   cluster.InstancePhase
		want    string
	}{
		{"started", nil, nil, cluster.InstanceStarted, "Runs Serves Healthy"},
		{"numbered", number, nil, cluster.InstanceStarted, "Runs Serves Healthy"},
		{"with a warning", nil, []string{warns}, cluster.InstanceStarted, "Runs Serves Healthy"},
		{"before its first check", nil, []string{awaits}, cluster.InstanceStarted, "Runs Serves PassesNoPage"},
		{"before its last check", nil, []string{awaits, somePage}, cluster.InstanceStarted, "Runs Serves"},
		{"failing one page", nil, []string{fails, somePage}, cluster.InstanceStarted, "Runs Serves FailsChecks"},
		{"failing all pages", nil, []string{fails}, cluster.InstanceStarted, "Runs FailsChecks PassesNoPage DownByChecks Broken"},
		{"stopped", stop, nil, cluster.InstanceStopped, ""},
		{"stopped for a failed check", stop, []string{fails}, cluster.InstanceStopped, "PassesNoPage DownByChecks Broken"},
		{"crashed", crash, nil, cluster.InstanceFailed, "Broken"},
		{"on a lost node", lose, nil, cluster.InstanceUnknown, "Broken"},
		{"after a cleanup", cleanUp, nil, cluster.InstancePresumed, "Runs Serves Healthy"},
		{"after a cleanup in an outage", cleanUpOutage, nil, cluster.InstanceUnknown, "Broken"},
	} {
		s := statetest.Web(t, site, "a", c.reports...)
		if c.change != nil {
			c.change(s)
		}
		i := cluster.InstanceOn(s, s.Member("a"), "web")
		if got := answers(i); i.Phase != c.phase || got != c.want {
			t.Errorf("%s: phase %d and %q, want %d and %q", c.name, i.Phase, got, c.phase, c.want)
		}
	}
}
