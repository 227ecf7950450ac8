package readiness_test

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestMain(m *testing.M) { os.Exit(labtest.Run(m)) }

type site struct {
	*testing.T
	*lab.Lab
}

func (s site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s site) ha(host, command string) string {
	s.Helper()
	return labtest.Output(s.T, s.Lab, host, strings.Fields("ha "+command)...)
}

// fails runs a command that has to end with an error, and to say something.
func (s site) fails(command, says string) {
	s.Helper()
	out, said, err := s.Lab.Output(s.Context(), "host1", strings.Fields("ha "+command)...)
	if err == nil || !strings.Contains(out+said, says) {
		s.Fatalf("ha %s: %v, no %q in:\n%s%s", command, err, says, out, said)
	}
}

func ask[T any](s site, host, command string) (v T) {
	s.Helper()
	s.must(json.Unmarshal([]byte(s.ha(host, command+" --json")), &v))
	return v
}

// atRest returns the node that serves, and another one, once the service is ready. Each node has to
// say so: one that has just booted learns of its own vote and quorum later than the leader does.
func (s site) atRest() (owner, other string) {
	s.Helper()
	var r client.Readiness
	for _, node := range s.Nodes() {
		labtest.Eventually(s.T, 2*time.Minute, "all is ready on "+node, func() bool {
			out, _, err := s.Lab.Output(s.Context(), node, "sh", "-c", "ha wait >&2 && ha ready --json")
			r = client.Readiness{}
			return err == nil && json.Unmarshal([]byte(out), &r) == nil && r.Quorum.Present == len(s.Nodes()) &&
				!slices.ContainsFunc(r.Links, func(n report.Network) bool { return n.Down != nil })
		})
	}
	return r.Services[0].On[0], r.Services[0].Next
}

func (s site) outages(host string) []timeline.Outage {
	return ask[struct{ Outages []timeline.Outage }](s, host, "availability site").Outages
}

// compare causes a fault, and looks whether the service comes back where it was said to. The
// times depend on the machine, so they are only logged.
func (s site) compare(asked, fault string, cause func() error) {
	s.Helper()
	said, before := ask[report.Scenario](s, asked, "ready site --without "+fault).Effects[0], len(s.outages(asked))
	client, err := s.StartProbe(s.Context(), lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	s.must(err)
	answered := func() {
		n := client.Result().Succeeded
		labtest.Eventually(s.T, time.Minute, "the client is served", func() bool { return client.Result().Succeeded > n+20 })
	}
	answered()
	s.must(cause())
	answered()
	var kept []timeline.Outage
	labtest.Eventually(s.T, time.Minute, "the outage has ended", func() bool {
		kept = s.outages(asked)[before:]
		return len(kept) > 0 && !kept[0].Open
	})
	answered()
	seen, _ := client.Stop()
	s.Logf("%s: forecast %v, recorded %v, the client saw %v", fault, said.Outage, kept[0].Took, seen.Gap())
	if said.Guess || kept[0].Planned || !slices.Equal(kept[0].To, said.To) {
		s.Errorf("%s: forecast %+v, recorded %+v", fault, said, kept)
	}
}

func TestForecastsAndDrillsOnHosts(t *testing.T) {
	tier.Quick(t)
	for name, nodes := range map[string]int{"pair": 2, "three": 3} {
		t.Run(name, func(t *testing.T) { site{t, labtest.Up(t, lab.Spec{Nodes: nodes, Links: 2})}.play() })
	}
}

func (s site) play() {
	s.must(s.Form(s.Context(), "normal"))
	s.must(s.Apply(s.Context(), s.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer)))
	s.atRest()
	s.fails("drill site", "--yes")
	for _, how := range []string{"", " --fence"} {
		owner, next := s.atRest()
		d := ask[cluster.Drill](s, next, "drill site --yes --watch 1s"+how)
		if status := ask[client.Status](s, next, "status"); d.From != owner || d.To != next || d.Outage <= 0 || len(status.Moves)+len(status.Moved) > 0 {
			s.Errorf("from %s to %s: %+v, moves %v %v", owner, next, d, status.Moves, status.Moved)
		}
		s.Logf("drill%s: forecast %v, recorded %v", how, d.Expected, d.Outage)
	}

	owner, other := s.atRest()
	s.compare(other, "node:"+owner, func() error { return s.Crash(owner) })
	s.must(s.Start(owner))
	owner, other = s.atRest()
	s.compare(other, "process:site-web", func() error {
		_, _, err := s.Lab.Output(s.Context(), owner, "sh", "-c", "kill -9 $(pgrep -f 'agent-we[b]')")
		return err
	})
	s.atRest()
	s.compare(other, "cable:"+owner+":1", func() error { return s.Cut(lab.Cut{Host: owner, Link: 1, Direction: lab.Both, Unplug: true}) })
	s.must(s.Heal(""))

	s.atRest()
	outages, drills := s.outages("host1"), s.ha("host1", "drill")
	for _, do := range []func(string) error{s.Crash, s.Start} {
		for _, node := range s.Nodes() {
			s.must(do(node))
		}
	}
	owner, _ = s.atRest()
	for _, node := range s.Nodes() {
		if now := s.outages(node); len(now) <= len(outages) || !reflect.DeepEqual(now[:len(outages)], outages) || s.ha(node, "drill") != drills {
			s.Errorf("after all have lost power, %s has\n%+v\nof\n%+v", node, now, outages)
		}
		if node != owner {
			s.ha(node, "node standby "+node)
		}
	}
	labtest.Eventually(s.T, time.Minute, "the nodes in standby have handed over", func() bool {
		status := ask[client.Status](s, "host1", "status")
		_, _, err := s.Lab.Output(s.Context(), "host1", "ha", "wait") // for the heartbeats of the new term
		return status.Quorate && status.Leader == owner && err == nil
	})
	s.fails("ready", "If "+owner+" fails now, site stays down.")
	s.fails("drill site --yes", "ha node online")

	// The recurring monitor of the fence device runs on the owner, and finds nothing wrong.
	for _, node := range s.Nodes() {
		if node != owner {
			s.ha(node, "node online "+node)
			labtest.Shell(s.T, s.Lab, node, `f=$(which fence_lab); rm $f; printf '#!/bin/sh\nexit 1\n' >$f; chmod +x $f`)
		}
	}
	s.fails("ready", "If "+owner+" fails now, site stays down until you intervene.")
	s.fails("drill site --fence --yes", "cannot call fence device power")
}
