package config

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
)

const replicated = `cluster "c" {}
resource "pg" { agent = "ocf:x:pg" }
clone "db" {
  resource   = "pg"
  promotable = true
}
`

func drbdFence(node string) string {
	return "location \"drbd-fence-by-handler-r0-db\" {\n resource = \"db\"\n node = \"" + node + "\"\n score = -infinity\n}\n"
}

const importedNodes = `node "a" { attributes = { master-pg = "1001", rack = "1" } }
node "b" { attributes = { master-pg = "1000", pg-data-status = "STREAMING", lag = "0" } }
`

// applyText does what every apply does, and returns the resulting configuration.
func applyText(t *testing.T, running *cluster.Config, text string) (*cluster.Config, []AgentRecord) {
	t.Helper()
	cfg := parseText(t, "site.hcl", text)
	records := KeepAgentRecords(running, cfg)
	KeepByHand(running, cfg)
	return cfg, records
}

// recorded summarizes the attributes of b and the nodes that constraints name.
func recorded(cfg *cluster.Config) string {
	var parts []string
	for _, n := range cfg.Nodes {
		for _, name := range []string{"master-pg", "pg-data-status", "lag"} {
			if v := cluster.Value(n.Attributes, name); n.Name == "b" && v != "" {
				parts = append(parts, name+"="+v)
			}
		}
	}
	for _, l := range cfg.Locations {
		parts = append(parts, "fence="+l.Node)
	}
	return strings.Join(parts, " ")
}

func TestAgentRecordsAreImportedOnce(t *testing.T) {
	file := replicated + importedNodes + drbdFence("a")
	imported, records := applyText(t, &cluster.Config{Name: "c"}, file)
	if got := recorded(imported); got != "master-pg=1000 pg-data-status=STREAMING lag=0 fence=a" {
		t.Fatalf("after the import: %s", got)
	}
	if len(records) != 4 || slices.ContainsFunc(records, func(r AgentRecord) bool { return r.Outcome != RecordImported }) {
		t.Errorf("the plan of the import lists %+v", records)
	}

	// Version 0.4 stored imported records like any other value of a file.
	for name, before := range map[string]*cluster.Config{"this version": imported, "0.4": parseText(t, "site.hcl", file)} {
		t.Run(name, func(t *testing.T) {
			running := Editable(before)
			SetNode(running, "b", "master-pg", cluster.NVPair{ID: cluster.ByAgent, Value: "-1000"})
			SetNode(running, "b", "lag", cluster.NVPair{ID: cluster.ByAgent, Value: "9"})
			SetNode(running, "b", "pg-data-status", cluster.NVPair{})
			running.Locations[0].Node = "b"
			const want = "master-pg=-1000 lag=9 fence=b"

			again, records := applyText(t, running, file)
			without, _ := applyText(t, running, replicated)
			for way, cfg := range map[string]*cluster.Config{"apply": again, "apply without records": without, "unconfirmed change": TakeBack(running, before)} {
				if got := recorded(cfg); got != want {
					t.Errorf("%s: %s, want %s", way, got, want)
				}
			}
			for _, r := range []AgentRecord{
				{Node: "b", Attribute: "master-pg", Outcome: RecordKept, Value: "-1000", Ignored: "1000"},
				{Node: "b", Attribute: "pg-data-status", Outcome: RecordIgnored, Ignored: "STREAMING"},
				{Constraint: "drbd-fence-by-handler-r0-db", Outcome: RecordKept},
			} {
				if !slices.Contains(records, r) {
					t.Errorf("the plan lacks %+v: %+v", r, records)
				}
			}
			if changes := Diff(WithoutAgentRecords(running), WithoutAgentRecords(again)); len(changes) > 0 {
				t.Errorf("the same file changes %+v", changes)
			}

			running.Locations = nil // the replicas are equal again
			if cfg, _ := applyText(t, running, file); len(cfg.Locations) > 0 {
				t.Error("the file brings back a fence constraint that DRBD has removed")
			}
			for way, saved := range map[string]*cluster.Config{"backup": OfPeople(before), "history": OfFiles(before)} {
				if got := recorded(saved); got != "lag=0" {
					t.Errorf("the %s has %s", way, got)
				}
			}
		})
	}
}

func TestRemovedFenceConstraintIsListed(t *testing.T) {
	running := parseText(t, "site.hcl", replicated+drbdFence("a"))
	cfg, records := applyText(t, running, strings.Replace(replicated, `clone "db"`, `clone "renamed"`, 1))
	want := []AgentRecord{{Constraint: "drbd-fence-by-handler-r0-db", Outcome: RecordRemoved}}
	if len(cfg.Locations) > 0 || !slices.Equal(records, want) {
		t.Errorf("constraints %+v, records %+v", cfg.Locations, records)
	}
}

func TestOtherAttributesFollowTheFile(t *testing.T) {
	running := parseText(t, "site.hcl", replicated+`node "a" { attributes = { master-site = "x" } }`)
	SetNode(running, "a", Standby, cluster.NVPair{ID: cluster.ByAgent, Value: "true"})
	cfg, records := applyText(t, running, replicated+"node \"a\" {\n standby = false\n attributes = { master-site = \"y\" }\n}\n")
	if a := cfg.Nodes[0].Attributes; len(records) > 0 || cluster.Value(a, "master-site") != "y" || cluster.Value(a, Standby) != "false" {
		t.Errorf("attributes %+v, records %+v", a, records)
	}
}

func TestFenceConstraintFollowsARename(t *testing.T) {
	text := strings.Replace(replicated, `{ agent = "ocf:x:pg" }`, "{\n agent = \"ocf:linbit:drbd\"\n params = { drbd_resource = \"r0\" }\n}", 1)
	running := parseText(t, "site.hcl", text+drbdFence("a"))
	renamed, _ := applyText(t, running, strings.NewReplacer(`"db"`, `"data"`, `"pg"`, `"disk"`).Replace(text))
	KeepAgentRecords(running, renamed) // the daemon repeats what the client did
	for name, cfg := range map[string]*cluster.Config{"data": renamed, "db": TakeBack(renamed, running)} {
		if l := cfg.Locations; len(l) != 1 || l[0].Resource != name || l[0].ID != "drbd-fence-by-handler-r0-"+name || l[0].Node != "a" {
			t.Errorf("as %s: %+v", name, l)
		}
	}
}
