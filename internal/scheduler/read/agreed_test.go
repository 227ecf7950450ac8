package read

import (
	"fmt"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

// TestAgreesWithTheLog: whether an instance runs in one place only, what it requires and
// what a node without quorum does are the same for the scheduler and for the rules of the
// log, wherever the configuration says it.
func TestAgreesWithTheLog(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	blocks := func(option *settings.Option, value string) map[string][]cluster.AttrSet {
		plain := cluster.AttrSet{ID: "plain", Pairs: []cluster.NVPair{{Name: option.Name, Value: value}}}
		always, never := plain, plain
		always.Rule = &cluster.Rule{Conditions: []cluster.Condition{{Date: &cluster.DateExpr{Operation: "gt", Start: "2000-01-01"}}}}
		never.Rule = &cluster.Rule{Conditions: []cluster.Condition{{Date: &cluster.DateExpr{Operation: "lt", End: "2000-01-01"}}}}
		return map[string][]cluster.AttrSet{"not": nil, "plainly": {plain}, "always": {always}, "never": {never}}
	}
	for _, said := range []struct {
		option *settings.Option
		value  string
	}{
		{settings.GloballyUnique.Option, "true"}, {settings.GloballyUnique.Option, "false"}, {settings.CloneNodeMax.Option, "3"},
		{settings.Requires.Option, "unfencing"}, {settings.Requires.Option, "nothing"}, {settings.PromotedMax.Option, "2"},
		{settings.NoQuorum.Option, "freeze"}, {settings.NoQuorum.Option, "ignore"},
	} {
		for where, sets := range blocks(said.option, said.value) {
			for place := range 5 {
				for _, class := range []string{"ocf", "systemd"} {
					child := cluster.Resource{ID: "i", Kind: cluster.Primitive, Template: "t"}
					clone := cluster.Resource{ID: "c", Kind: cluster.Clone}
					template := cluster.Resource{ID: "t", Kind: cluster.Primitive, Agent: cluster.Agent{Class: class, Type: "x"}}
					c := &cluster.Config{Nodes: []cluster.Node{{Name: "a"}, {Name: "b"}}}
					*[]*[]cluster.AttrSet{&clone.Meta, &child.Meta, &template.Meta, &c.ResourceDefaults, &c.Options}[place] = sets
					clone.Children = []cluster.Resource{child}
					c.Resources, c.Templates = []cluster.Resource{clone}, []cluster.Resource{template}

					s := (&cluster.State{Format: cluster.Format}).WithConfig(*c)
					rn := New(c, &cluster.Status{Quorate: true}, now, model.Options{})
					rn.ReadState()
					instance := rn.ByID["i:0"]
					name := fmt.Sprintf("%s = %s, %s in place %d, class %s", said.option.Name, said.value, where, place, class)
					if instance.Unique != s.Exclusive("i:0") {
						t.Errorf("%s: for the scheduler unique is %t", name, instance.Unique)
					}
					if (instance.Options.Requires == settings.RequireUnfencing) != s.CutBy("i") {
						t.Errorf("%s: for the scheduler it requires %q", name, instance.Options.Requires)
					}
					if rn.Options.Agreed != s.Agreed().Agreed {
						t.Errorf("%s: for the scheduler the options are %+v, for the log %+v", name, rn.Options.Agreed, s.Agreed().Agreed)
					}
				}
			}
		}
	}
}
