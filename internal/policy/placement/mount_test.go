package placement

import (
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler"
)

func TestTheMountAgentTakesOverOnlyTheSameMount(t *testing.T) {
	params := func(device string, more ...cluster.NVPair) []cluster.NVPair {
		return append([]cluster.NVPair{{Name: "fstype", Value: "ext4"}, {Name: "directory", Value: "/srv"}, {Name: "device", Value: device}}, more...)
	}
	for name, c := range map[string]struct {
		mounted []cluster.NVPair
		want    cluster.ActionKind
	}{
		"from ha protect": {params("/dev/a", cluster.FastStop), cluster.ActionReload},
		"by hand":         {params("/dev/a"), cluster.ActionReload},
		"another device":  {params("/dev/b"), cluster.ActionStop},
		"other options":   {params("/dev/a", cluster.NVPair{Name: "options", Value: "sync"}), cluster.ActionStop},
	} {
		history := cluster.ResourceHistory{ID: "data", Agent: cluster.FilesystemAgent}
		history.Record(cluster.HistoryEntry{Operation: "start", CallID: 1, OpDigest: digestOf(c.mounted)})
		s := &cluster.State{Format: cluster.Format, Members: []cluster.Member{{Name: "a", State: cluster.NodeOnline, History: []cluster.ResourceHistory{history}}}}
		s = s.WithConfig(cluster.Config{
			Options:   cluster.Overriding(settings.Fencing.As("false")),
			Resources: []cluster.Resource{{ID: "data", Kind: cluster.Primitive, Agent: cluster.MountAgent, Params: []cluster.AttrSet{{Pairs: params("/dev/a")}}}},
		})
		input := Status(s, time.Now())
		input.Quorate = true
		plan, err := scheduler.Schedule(Config(s), input, time.Now(), scheduler.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []cluster.ActionKind
		for _, a := range plan.Actions {
			if a.Kind == cluster.ActionReload || a.Kind == cluster.ActionStop {
				got = append(got, a.Kind)
			}
		}
		if !slices.Equal(got, []cluster.ActionKind{c.want}) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
