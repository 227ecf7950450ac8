package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

const toEdit = `cluster "c" {}
node "a.example.org" {}
resource "db" {
  agent  = "ocf:heartbeat:pgsql"
  params = { password = "hunter\"2", token = 123456 }
  meta   = { target_role = "started" }
  op "monitor" { interval = "10s" }
  op "monitor" { interval = "11s" }
}
resource "web" { agent = "ha:web" }
`

func parsedText(t *testing.T, text string) *cluster.Config {
	t.Helper()
	cfg, err := Parse(Source{Text: []byte(text)})
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return cfg
}

func TestSetByPath(t *testing.T) {
	for line, want := range map[string]string{
		"cluster.no_quorum=freeze":                 `no_quorum = "freeze"`,
		"node.a.example.org.attributes.rack.row=7": `"rack.row" = 7`,
		"resource.db.meta.priority=infinity":       `target_role = "started" priority = infinity`,
		`resource.db.params.password=file("/p")`:   `password = file("/p")`,
		"resource.db.params.x=${a}\" }\nnode":      `x = "$${a}\" }\nnode"`,
		"resource.db.params.x=[::1]:80":            `x = "[::1]:80"`,
		"resource.db.params.x=007":                 `x = "007"`,
		"resource.web.op.start.timeout=1m":         `op "start" {`,
		`group.g.members=["db", "web"]`:            `group "g" { members = ["db", "web"] }`,
		"defaults.resource.migration_threshold=3":  `resource = { migration_threshold = 3 }`,
		"resource.db.params.password":              `params = { token = 123456 }`,
		"resource.db":                              `org" {} resource "web"`,
		"resource.db.op.monitor.interval=1s":       "several blocks",
		"resource.db.params.tokn":                  "did you mean resource.db.params.token?",
		"resource.db=1":                            "that is a block",
		"resource.db.agent.x=1":                    "has no parts",
		"resource..x=1":                            "not a path",
		"port=1":                                   "not a path",
		"=1":                                       "not a path",
	} {
		before := Format(parsedText(t, toEdit))
		path, value, set := strings.Cut(line, "=")
		text, err := Unset(before, path)
		if set {
			text, err = Set(before, path, value)
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = strings.Join(strings.Fields(string(Format(parsedText(t, string(text))))), " ")
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s; want %s", line, got, want)
		}
	}
}

func TestMask(t *testing.T) {
	cfg := parsedText(t, toEdit)
	m := Mask(cfg, cfg.WithoutSecrets(nil))
	if strings.Contains(m.Text, "hunter") || strings.Contains(m.Text, "123456") || CheckMarks(Source{Text: []byte(m.Text)}) == nil {
		t.Errorf("it has secrets, or could be applied without them:\n%s", m.Text)
	}
	if got := m.Unmask(m.Text); got != string(Format(cfg)) {
		t.Errorf("the secrets do not come back:\n%s", got)
	}
}

func TestTakeBackKeepsPeoplesWord(t *testing.T) {
	ended := []cluster.Hold{{Kind: cluster.HoldStandby, Node: "b"}, {Kind: cluster.HoldBan, Resource: "db", Node: "b"}}
	begun := []cluster.Hold{{Kind: cluster.HoldMaintenance}, {Kind: cluster.HoldBan, Resource: "db", Node: "c"}}
	ofRemoved := []cluster.Hold{{Kind: cluster.HoldMaintenance, Resource: "web"}, {Kind: cluster.HoldBan, Resource: "web", Node: "b"}}
	with := func(text string, holds ...[]cluster.Hold) *cluster.Config {
		cfg := parsedText(t, text)
		for _, h := range slices.Concat(holds...) {
			SetHold(cfg, h, true)
		}
		return cfg
	}
	before, want := with(toEdit, ended, ofRemoved), with(toEdit, ofRemoved, begun)
	running := with(strings.NewReplacer(`"web"`, `"www"`, "123456", "7").Replace(toEdit), begun)
	for _, cfg := range []*cluster.Config{running, want} {
		SetMeta(cfg.FindResource("db"), TargetRole, ByHand("Stopped")) // against the former file
	}
	shared := string(Format(before))
	got := TakeBack(running, before)
	if changes := append(Diff(want, got), Diff(OfFiles(want), OfFiles(got))...); len(changes) > 0 {
		t.Errorf("%+v", changes)
	}
	if string(Format(before)) != shared {
		t.Error("the configuration that the state shares was changed")
	}
}
