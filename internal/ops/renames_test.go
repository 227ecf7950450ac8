package ops

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestRenamesThatCannotRestart(t *testing.T) {
	agent := cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "Filesystem"}
	pair := func(name, value string) []cluster.AttrSet {
		return []cluster.AttrSet{{Pairs: []cluster.NVPair{{Name: name, Value: value}}}}
	}
	// Each word is a member of one group, as NAME=PARAMETER.
	group := func(members, maintained string) cluster.Config {
		g := cluster.Resource{ID: "g", Kind: cluster.Group}
		for word := range strings.FieldsSeq(members) {
			id, value, _ := strings.Cut(word, "=")
			agent := agent
			if id == "disk" {
				agent = cluster.MountAgent
			}
			g.Children = append(g.Children, cluster.Resource{
				ID: id, Kind: cluster.Primitive, Agent: agent, Params: pair("directory", value), Meta: pair("maintenance", fmt.Sprint(id == maintained)),
			})
		}
		return cluster.Config{Resources: []cluster.Resource{g}}
	}
	for _, tt := range []struct {
		next, maintained string
		node             cluster.NodeState
		want             string
	}{
		{"x=1 b=2", "", cluster.NodeOnline, ""},
		{"x=1 b=2", "a", cluster.NodeOnline, "error: replacing a needs a restart, but a is"},
		{"x=1 b=2", "b", cluster.NodeOnline, "error: replacing a needs a restart, but b is"},
		{"x=9 b=2", "a", cluster.NodeOnline, "error: replacing a"},
		{"disk=1 b=2", "a", cluster.NodeOnline, "error: replacing a"},
		{"disk=1 b=2", "", cluster.NodeOnline, ""},
		{"disk=1 b=2", "", cluster.NodeLost, ""},
		{"b=2 disk=1", "a", cluster.NodeOnline, ""},
		{"a=1 x=9", "b", cluster.NodeOnline, ""},
		{"b=2", "a", cluster.NodeOnline, ""},
		{"x=1 b=2", "", cluster.NodeLost, "error: if it is the same service as a"},
		{"x=9 b=2", "", cluster.NodeLost, "warning: it does not start yet"},
	} {
		s := &cluster.State{Format: cluster.Format, Config: group("a=1 b=2", tt.maintained), Members: []cluster.Member{{Name: "n1", State: tt.node}}}
		for _, id := range []string{"a", "b"} {
			s.Grants = append(s.Grants, cluster.Grant{Resource: id, Instance: id, Holders: []cluster.Incarnation{{Node: "n1"}}})
			s.Members[0].History = append(s.Members[0].History, cluster.ResourceHistory{ID: id, Agent: agent})
		}
		got := ""
		for _, p := range renameProblems(s, new(group(tt.next, tt.maintained)), time.Time{}) {
			got += map[bool]string{false: "error: ", true: "warning: "}[p.Remark] + p.Text
		}
		if !strings.HasPrefix(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
