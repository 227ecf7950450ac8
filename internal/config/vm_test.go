package config_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/policy/placement"
)

// guest returns the resource mail with more parameters and more in its block, and further blocks.
func guest(params, inside, blocks string) string {
	return fmt.Sprintf("resource \"mail\" {\nagent = \"ha:vm\"\nparams = { definition = file(\"/srv/mail.xml\"), %s }\n%s\n}\n%s\n", params, inside, blocks)
}

func TestVMValidation(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"plain", guest("", "", ""), ""},
		{"short defaults", guest("", "", `defaults { operation = { timeout = "20s" } }`), ""},
		{"unfencing", guest("", `meta = { requires = "unfencing" }`, ""), ""},
		{"a clone", guest("", "", `clone "all" { resource = "mail" }`), "cannot be in a clone (all)"},
		{"stateless", guest("", `meta = { stateless = true }`, ""), "option of clones"},
		{"quorum is enough", guest("", `meta = { requires = "quorum" }`, ""), "a guest requires fencing"},
		{"so says a default", guest("", "", `defaults { resource = { requires = "nothing" } }`), "a guest requires fencing"},
		{"an ignored stop", guest("", `op "stop" { on_fail = "ignore" }`, ""), "cannot ignore a failed stop"},
		{"a short stop", guest(`shutdown_timeout = "5min"`, `op "stop" { timeout = "5min" }`, ""), "powering off need 330s"},
		{"a timeout in a file", guest(`shutdown_timeout = file("/x")`, "", ""), "cannot be a file"},
	} {
		_, err := readSite(c.text)
		if got := fmt.Sprint(err); (err == nil) != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", c.name, got, c.want)
		}
	}
}

func TestVMDefaults(t *testing.T) {
	const capacity = `node "alpha" { utilization = { memory = 4096 } }`
	for _, c := range []struct{ name, text, want string }{
		{"plain", guest("", "", ""), "migrates true, stop 2m30s, migration 24h0m0s, cpu , memory "},
		{"a slow shutdown", guest(`shutdown_timeout = "10min"`, `op "stop" { on_fail = "block" }`, ""), "stop 10m30s"},
		{"short defaults", guest("", "", `defaults { operation = { timeout = "20s" } }`), "stop 2m30s, migration 24h0m0s"},
		{"long defaults", guest("", "", `defaults { operation = { timeout = "1h" } }`), "stop 1h0m0s"},
		{"its own timeout", guest("", `op "migrate_to" { timeout = "5min" }`, ""), "migration 5m0s"},
		{"no migration", guest("", `meta = { allow_migrate = false }`, ""), "migrates false"},
		{"none by default", guest("", "", `defaults { resource = { allow_migrate = false } }`), "migrates false"},
		{"nodes have a capacity", guest("", "", capacity), "cpu , memory 512"},
		{"its own utilization", guest("", `utilization = { memory = 600 }`, capacity), "cpu , memory 600"},
	} {
		doc, err := readSite(c.text)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		stored := string(config.Format(doc.Config))
		s := &cluster.State{Members: []cluster.Member{{Name: "alpha"}}}
		report := s.Members[0].SetVMDefinitions(map[string]cluster.VMDefinition{"mail": {UUID: "1", CPUs: 2, MemoryMiB: 512}})
		s = s.WithAttributes([]cluster.AttributeChange{*report[0].Attribute}).WithConfig(*doc.Config)

		planned := placement.Config(s)
		r := planned.FindResource("mail")
		timeout := func(action string) time.Duration {
			for _, op := range r.Operations {
				if op.Name == action {
					return time.Duration(settings.Milliseconds(op.Attr("timeout"))) * time.Millisecond
				}
			}
			return 0
		}
		got := fmt.Sprintf("migrates %v, stop %s, migration %s, cpu %s, memory %s", planned.At(time.Time{}).Resource([]*cluster.Resource{r}).AllowMigrate,
			timeout("stop"), timeout("migrate_to"), cluster.Value(r.Utilization, "cpu"), cluster.Value(r.Utilization, "memory"))
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if now := string(config.Format(&s.Config)); now != stored {
			t.Errorf("%s: the stored configuration has become\n%s", c.name, now)
		}
	}
}

func TestVMsNeedUpgradedNodes(t *testing.T) {
	doc, err := readSite(guest("", "", ""))
	if err != nil {
		t.Fatal(err)
	}
	old := &cluster.State{Format: cluster.FormatGuests - 1}
	if no := old.TooNew(&cluster.Command{Config: &cluster.ConfigChange{Config: *doc.Config}}); no == nil || !strings.Contains(no.Text, "has no ha:vm") {
		t.Errorf("got %v", no)
	}
}
