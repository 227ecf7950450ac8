package cluster

import (
	"testing"

	"linuxha/internal/cluster/settings"
)

// clone returns a configuration with a clone "c" of the agent's instances "i".
func clone(agent Agent, meta ...AttrSet) Config {
	return Config{Resources: []Resource{{ID: "c", Kind: Clone, Meta: meta, Children: []Resource{{ID: "i", Kind: Primitive, Agent: agent}}}}}
}

func says(name, value string) AttrSet { return AttrSet{Pairs: []NVPair{{Name: name, Value: value}}} }

// sometimes is a block that counts under a condition only.
func sometimes(name, value string) AttrSet {
	s := says(name, value)
	s.Rule = &Rule{Conditions: []Condition{{Date: &DateExpr{Operation: "gt", Start: "2030-01-01"}}}}
	return s
}

func TestAgreedOwnership(t *testing.T) {
	ocf, systemd := Agent{Class: "ocf", Provider: "heartbeat", Type: "db"}, Agent{Class: "systemd", Type: "db"}
	inDefaults := func(c Config, s AttrSet) Config {
		c.ResourceDefaults = []AttrSet{s}
		return c
	}
	for _, test := range []struct {
		name           string
		config         Config
		unique, before bool // in format 2, in format 1
		promoted       int
	}{
		{"an anonymous clone", clone(ocf), false, false, 1},
		{"unique by itself", clone(ocf, says("globally-unique", "true")), true, true, 1},
		{"several on a node", clone(ocf, says("clone-node-max", "2")), true, true, 1},
		{"unique by the defaults", inDefaults(clone(ocf), says("globally-unique", "true")), true, false, 1},
		{"not unique, whatever the defaults say", inDefaults(clone(ocf, says("globally-unique", "false")), sometimes("globally-unique", "true")), false, false, 1},
		{"unique at times", clone(ocf, sometimes("globally-unique", "true")), true, false, 1},
		{"anonymous at times", clone(ocf, says("globally-unique", "true"), sometimes("globally-unique", "false")), true, true, 1},
		{"an agent that knows no instances", clone(systemd, says("globally-unique", "true")), false, true, 1},
		{"two promoted by the defaults", inDefaults(clone(ocf), says("promoted-max", "2")), false, false, 2},
		{"two promoted at times", clone(ocf, sometimes("promoted-max", "2")), false, false, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			old, s := (&State{Format: 1}).WithConfig(test.config), (&State{Format: 2}).WithConfig(test.config)
			if s.Exclusive("i:0") != test.unique || old.Exclusive("i:0") != test.before {
				t.Errorf("exclusive: %t, in format 1 %t", s.Exclusive("i:0"), old.Exclusive("i:0"))
			}
			if got := s.Agreed().promotedMax("i"); got != test.promoted {
				t.Errorf("%d may be promoted, want %d", got, test.promoted)
			}
		})
	}
}

func TestAgreedOptions(t *testing.T) {
	freeze, off := says("no-quorum-policy", "freeze"), says("fencing-enabled", "false")
	for _, test := range []struct {
		name    string
		options []AttrSet
		policy  settings.QuorumPolicy
		fencing bool
	}{
		{"nothing said", nil, settings.QuorumStop, true},
		{"said", []AttrSet{freeze, off}, settings.QuorumFreeze, false},
		{"at times", []AttrSet{freeze, off, sometimes("no-quorum-policy", "ignore"), sometimes("fencing-enabled", "false")}, settings.QuorumStop, true},
	} {
		got := Agree(&Config{Options: test.options})
		if got.NoQuorum != test.policy || got.Fencing != test.fencing {
			t.Errorf("%s: no_quorum = %s, fencing = %t", test.name, got.NoQuorum, got.Fencing)
		}
	}
}

// What was agreed on follows each commit, the format, and a state that is read back.
func TestAgreedIsKept(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.ok(Command{Config: &ConfigChange{Config: Config{ResourceDefaults: []AttrSet{says("globally-unique", "true")}, Resources: clone(Agent{Class: "ocf"}).Resources}}})
	if w.s.Exclusive("i:0") {
		t.Error("format 1 looks at the defaults")
	}
	for i := range w.s.Members {
		w.s.Members[i].Format = 2
	}
	w.ok(Command{Format: &FormatChange{Format: 2}})
	if !w.s.Exclusive("i:0") {
		t.Error("format 2 does not look at the defaults")
	}
	data, err := EncodeState(w.s)
	if err != nil {
		t.Fatal(err)
	}
	back, err := DecodeState(data, Format)
	if err != nil {
		t.Fatal(err)
	}
	if back.agreed == nil || !back.Exclusive("i:0") {
		t.Error("a state that was read back does not know what was agreed on")
	}
	w.ok(Command{Config: &ConfigChange{Config: clone(Agent{Class: "ocf"})}})
	if w.s.Exclusive("i:0") {
		t.Error("a new configuration does not count")
	}
}
