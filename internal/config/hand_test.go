package config

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

// What people set by a command outlives a file that does not speak of it, and nothing
// else of the running configuration does.
func TestKeepByHand(t *testing.T) {
	const file = `cluster "c" {}
node "a" { attributes = { rack = "1" } }
node "d" { standby = true }
resource "web" {
  agent = "lsb:web"
  meta  = { priority = 5 }
}
resource "db" { agent = "lsb:db" }
group "site" { members = ["web"] }
`
	running := parseText(t, "site.hcl", file+`resource "old" { agent = "lsb:old" }`)
	for _, n := range []string{"a", "b", "d"} {
		SetNode(running, n, Standby, ByHand("true"))
	}
	SetNode(running, "e", Maintenance, ByHand("true"))
	SetNode(running, "e", Maintenance, ByHand(""))
	for _, id := range []string{"web", "db", "site", "old"} {
		SetMeta(running.FindResource(id), TargetRole, ByHand("Stopped"))
	}
	SetMeta(running.FindResource("db"), TargetRole, ByHand(""))

	next := parseText(t, "site.hcl", file)
	want := []Kept{{"node", "a", Standby, "true"}, {"node", "b", Standby, "true"}, {"resource", "site", TargetRole, "Stopped"}, {"resource", "web", TargetRole, "Stopped"}}
	for range 2 { // what was kept once is kept again
		kept := KeepByHand(running, next)
		slices.SortFunc(kept, func(x, y Kept) int { return slices.Index(want, x) - slices.Index(want, y) })
		if !slices.Equal(kept, want) {
			t.Fatalf("kept %v, want %v", kept, want)
		}
		running, next = next, parseText(t, "site.hcl", file)
	}
	if got := cluster.Value(running.FindResource("web").Meta, "priority"); got != "5" {
		t.Errorf("the priority that the file sets is %q", got)
	}

	if !ForgetNode(running, "b") || ForgetNode(running, "b") || !ForgetNode(running, "a") || len(running.Nodes) != 2 || cluster.Value(running.Nodes[0].Attributes, "rack") != "1" {
		t.Errorf("a node that was removed leaves %+v", running.Nodes)
	}
	SetNode(running, "a", Standby, ByHand("true"))
	SetNode(running, "b", Standby, ByHand("true"))

	// A file that sets the same has the last word, and so does who ends it by hand.
	next = parseText(t, "site.hcl", file+"node \"b\" { standby = false }\n")
	SetNode(running, "a", Standby, ByHand(""))
	SetMeta(running.FindResource("web"), TargetRole, ByHand(""))
	if kept := KeepByHand(running, next); !slices.Equal(kept, want[2:3]) {
		t.Errorf("kept %v, want %v", kept, want[2:3])
	}
}

// Who stops a resource for a moment puts back what was set, and who set it.
func TestSetMetaBack(t *testing.T) {
	for _, meta := range []string{"", `meta = { target_role = "Started" }`} {
		text := "cluster \"c\" {}\nresource \"r\" {\n agent = \"lsb:r\"\n " + meta + "\n}\n"
		cfg := parseText(t, "site.hcl", text)
		before := string(Format(cfg))
		was := SetMeta(cfg.FindResource("r"), TargetRole, ByHand("Stopped"))
		if role := cluster.Value(cfg.FindResource("r").Meta, TargetRole); role != "Stopped" {
			t.Errorf("the role is %q", role)
		}
		SetMeta(cfg.FindResource("r"), TargetRole, was)
		if after := string(Format(cfg)); after != before || len(KeepByHand(cfg, parseText(t, "site.hcl", text))) != 0 {
			t.Errorf("it was\n%s\nand is\n%s", before, after)
		}
	}
}

func TestASavedConfigurationHasNoOverrides(t *testing.T) {
	cfg := parseText(t, "site.hcl", replicated+`node "b" { standby = true }`)
	SetOption(cfg, "batch-limit", ByHand("7"))
	want := string(Format(cfg))
	for _, h := range []cluster.Hold{{Kind: cluster.HoldStandby, Node: "a"}, {Kind: cluster.HoldMaintenance}, {Kind: cluster.HoldBan, Resource: "db", Node: "a"}} {
		SetHold(cfg, h, true)
	}
	SetMeta(cfg.FindResource("db"), TargetRole, ByHand("Stopped"))
	saved := string(Format(WithoutOverrides(cfg)))
	if saved != want {
		t.Errorf("got\n%s\nwant\n%s", saved, want)
	}
	if again, _ := applyText(t, cfg, saved); len(Diff(cfg, again)) > 0 {
		t.Errorf("applying it changes %+v", Diff(cfg, again))
	}
}
