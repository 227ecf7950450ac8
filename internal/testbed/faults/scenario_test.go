package faults_test

import (
	"path/filepath"
	"slices"
	"testing"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// scenarioSample is what CI plays.
var scenarioSample = []string{"site-fails-on-survivor", "second-site-fails"}

func runScenario(t *testing.T, scenario faults.Scenario, service func(*testing.T) faults.Service) {
	if !tier.IsRelease() && !slices.Contains(scenarioSample, scenario.Name) {
		return
	}
	t.Run(scenario.Name, func(t *testing.T) {
		t.Parallel()
		faults.RunScenario(t, service(t), faults.VRRP, scenario)
	})
}

func TestScenarios(t *testing.T) {
	tier.CI(t)
	labsInMemory(t)
	for _, scenario := range pairScenarios {
		runScenario(t, scenario, webPair)
	}
	runScenario(t, upgrade, pairOfPreviousRelease)
	for _, scenario := range readmeScenarios {
		runScenario(t, scenario, readmeCluster)
	}
}

// pairOfPreviousRelease has the binary under test in /srv/shared/new.
func pairOfPreviousRelease(t *testing.T) faults.Service {
	s := webPair(t)
	old := filepath.Join(labtest.BuildRelease(t, "0.8.0", "d1f58fa8"), "old")
	install := s.Install
	s.Install = func(t *testing.T, l *lab.Lab) string {
		labtest.Output(t, l, lab.NodeName(1), "cp", "/usr/sbin/ha", "/srv/shared/new")
		return "install " + labtest.Share(t, l, old) + " /usr/sbin/ha.old; mv /usr/sbin/ha.old /usr/sbin/ha\n" + install(t, l)
	}
	return s
}

func TestScenarioSampleExists(t *testing.T) {
	for _, name := range scenarioSample {
		hasName := func(s faults.Scenario) bool { return s.Name == name }
		if !slices.ContainsFunc(slices.Concat(pairScenarios, readmeScenarios), hasName) {
			t.Errorf("there is no scenario %q", name)
		}
	}
}
