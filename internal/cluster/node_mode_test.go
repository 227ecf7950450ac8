package cluster

import "testing"

func TestATransientModeOverridesTheConfiguration(t *testing.T) {
	for _, c := range []struct {
		configured, transient string
		want                  bool
	}{{"", "", false}, {"true", "", true}, {"", "true", true}, {"false", "on", true}, {"true", "false", false}} {
		w := newDatabaseWorld(t)
		w.inFormat(Format)
		config := databaseConfig()
		config.Nodes = []Node{{ID: "a", Name: "a", Attributes: []AttrSet{{Pairs: []NVPair{{Name: "maintenance", Value: c.configured}}}}}}
		w.ok(Command{Config: &ConfigChange{Config: config}}, Command{Attribute: &AttributeChange{Node: "a", Name: "maintenance", Value: c.transient}})
		for reader, got := range map[string]bool{
			"InMaintenance": w.s.InMaintenance(w.life("a")),
			"LeftAlone":     len(w.s.LeftAlone("a", start).Instances) > 0,
			"Steers":        !w.s.Steers("a", "pg"),
		} {
			if got != c.want {
				t.Errorf("%+v: by %s, in maintenance: %t", c, reader, got)
			}
		}
		if got := w.s.InMaintenance(inc("a", 9, "next")); got != (c.configured == "true") {
			t.Errorf("%+v: in maintenance after a boot: %t", c, got)
		}
	}
}
