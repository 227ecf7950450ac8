package health

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/view/status"
)

var quorate = &event.Local{Node: "a", Quorate: true}

func warningsOf(s *cluster.State, l *event.Local) []client.Warning {
	return Of(status.Of(s, l, time.Now()), nil).Status().Warnings
}

func TestEachRowIsComplete(t *testing.T) {
	for i, k := range table {
		if kindOf(k.code) != &table[i] || k.severity == 0 || k.meaning == "" || k.action == "" || k.find == nil && k.onHost == nil && k.foresee == nil {
			t.Errorf("%q is incomplete, or not the only row with its code", k.code)
		}
	}
}

// A cluster that relies on watchdogs says when that is in vain.
func TestWatchdogWarnings(t *testing.T) {
	member := func(name string, timeout time.Duration) cluster.Member {
		return cluster.Member{Name: name, Voter: true, State: cluster.NodeOnline, WatchdogTimeout: timeout}
	}
	for _, tt := range []struct {
		name    string
		members []cluster.Member
		want    string
	}{
		{"all is well", []cluster.Member{member("a", time.Second), member("b", time.Second), member("c", time.Second)}, ""},
		{"one is not armed", []cluster.Member{member("a", time.Second), member("b", 0), member("c", time.Second)}, "no-watchdog"},
		{"a witness is not armed", []cluster.Member{member("a", time.Second), member("b", time.Second), {Name: "w", Voter: true, Witness: true, State: cluster.NodeOnline}}, ""},
		{"two voters", []cluster.Member{member("a", time.Second), member("b", time.Second)}, "watchdog-pair"},
	} {
		s := &cluster.State{Config: cluster.Config{Watchdog: &cluster.Watchdog{Device: "/dev/watchdog", Timeout: time.Second}}, Members: tt.members}
		var codes []string
		for _, w := range warningsOf(s, quorate) {
			codes = append(codes, w.Code)
		}
		if got := strings.Join(codes, " "); got != tt.want {
			t.Errorf("%s: warned of %q, want %q", tt.name, got, tt.want)
		}
	}
}

// A node with fewer links than the others is named, but for a witness.
func TestLinkWarnings(t *testing.T) {
	one, two := []string{"10.0.1.1"}, []string{"10.0.1.1", "10.0.2.1"}
	for _, tt := range []struct {
		name    string
		members []cluster.Member
		want    string
	}{
		{"all have one", []cluster.Member{{Name: "a", Links: one}, {Name: "b", Links: one}}, ""},
		{"one has fewer", []cluster.Member{{Name: "a", Links: two}, {Name: "b", Links: one}, {Name: "c", Links: two}}, "b uses 1 of 2 links"},
		{"the witness has fewer", []cluster.Member{{Name: "a", Links: two}, {Name: "b", Links: one, Witness: true}}, ""},
	} {
		var got []string
		for _, w := range warningsOf(&cluster.State{Members: tt.members}, quorate) {
			if w.Code == "few-links" {
				text, _, _ := strings.Cut(w.Text, ":")
				got = append(got, text)
			}
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("%s: warned of %q, want %q", tt.name, got, tt.want)
		}
	}
}

// Nobody must believe that a bundle will be started, or that access is limited.
func TestUnactedWarnings(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{{Name: "a"}}, Config: cluster.Config{
		Resources: []cluster.Resource{{ID: "a", Kind: cluster.Bundle}, {ID: "b", Kind: cluster.Bundle}}, ACLRoles: []cluster.ACLRole{{ID: "reader"}},
	}}
	var got []string
	for _, w := range warningsOf(s, quorate) {
		if w.Code == "not-acted-on" && w.Severity == "warning" && w.Hint != "" {
			got = append(got, w.Text)
		}
	}
	if len(got) != 2 || !strings.HasPrefix(got[0], "bundle a, bundle b: this bundle will not be started") || !strings.HasPrefix(got[1], "role reader: this grants no access: ") {
		t.Errorf("warned of %q", got)
	}
}

func TestALostWitnessHoldsNoService(t *testing.T) {
	s := &cluster.State{Members: []cluster.Member{
		{Name: "a", Voter: true, State: cluster.NodeOnline}, {Name: "b", Voter: true, State: cluster.NodeOnline},
		{Name: "w", Voter: true, State: cluster.NodeLost},
	}}
	s.Config.Nodes = []cluster.Node{{Name: "w", Witness: true}}
	warnings := warningsOf(s, quorate)
	for _, w := range warnings {
		if strings.Contains(w.Text, "the witness w is lost") && w.Severity == client.SeverityWarning {
			return
		}
	}
	t.Errorf("%+v", warnings)
}
