package settings

import (
	"strings"
	"testing"
)

var tables = map[string]*Table{"cluster": ClusterOptions, "meta": MetaAttributes, "operation": OperationOptions, "fence device": FenceParameters}

// Each option either has a default and a meaning, down to every value that it can
// have, or says what happens instead.
func TestEveryOptionIsExplained(t *testing.T) {
	for title, table := range tables {
		seen := map[string]string{}
		for _, o := range table.Options() {
			at := title + " option " + o.Name
			for _, name := range append([]string{o.Name}, o.Also...) {
				if seen[name] != "" {
					t.Errorf("%s: %s has the name %s, too", at, seen[name], name)
				}
				seen[name] = o.Name
				if table.Find(strings.ReplaceAll(name, "-", "_")) != o {
					t.Errorf("%s is not found as %s with _", at, name)
				}
			}
			switch {
			case o.Instead != "":
				if o.Meaning != "" {
					t.Errorf("%s has a meaning, and none", at)
				}
				continue
			case o.Default == "" || !strings.HasSuffix(o.Meaning, "."):
				t.Errorf("%s: default %q, meaning %q", at, o.Default, o.Meaning)
			}
			for _, c := range o.Choices {
				if c.Meaning == "" {
					t.Errorf("%s: what does %s mean?", at, c.Value)
				}
			}
		}
	}
}

// What a table says is the default is what its reader returns for nothing.
func TestDefaults(t *testing.T) {
	c, r := ReadCluster(nil), ReadResource(nil, Plain)
	for name, holds := range map[string]bool{
		"no_quorum = stop":            c.NoQuorum == QuorumStop && ClusterOptions.Find("no_quorum").Default == "stop",
		"fencing = true":              c.Fencing && ClusterOptions.Find("fencing").Default == "true",
		"node_health_red = -infinity": c.HealthRed == -Infinity && ClusterOptions.Find("node_health_red").Default == "-infinity",
		"migration_threshold: never":  r.MigrationThreshold == Infinity && !r.ThresholdGiven,
		"clone_max":                   r.CloneMax == -1,
		"globally_unique":             !r.Unique && ReadResource(Values{"clone-node-max": "2"}, Plain).Unique,
		"ordered":                     !r.Ordered && ReadResource(nil, Group).Ordered && !ReadResource(Values{"ordered": "no"}, Group).Ordered,
		"allow_migrate":               !r.AllowMigrate && ReadResource(nil, Connection).AllowMigrate,
		"is_managed: no word at all":  r.Managed && !ReadResource(Values{"is-managed": "perhaps"}, Plain).Managed,
		"suicide is fence":            ReadCluster(Values{"no-quorum-policy": "Suicide"}).NoQuorum == QuorumFence,
	} {
		if !holds {
			t.Errorf("%s: does not hold", name)
		}
	}
}
