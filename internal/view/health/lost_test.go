package health

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// The problem of a lost node and that of its service tell the same story, and offer the same fix.
func TestALostNodeHasOneStory(t *testing.T) {
	const device = "fence_device \"power\" {\n agent = \"fence_x\"\n hosts = [\"a\", \"b\", \"c\"]\n}"
	life := cluster.Incarnation{Node: "b", Counter: 1, Boot: "b"}
	open := cluster.Fencing{Target: life, Action: cluster.FenceReboot, Begun: time.Now()}
	failed, overdue := open, open
	failed.Result, failed.Attempts, overdue.Begun = cluster.FencingFailed, 1, time.Now().Add(-time.Hour)
	unfencing := failed
	unfencing.Action = cluster.FenceOn
	for _, tt := range []struct {
		name, nodes, config string
		watchdog            time.Duration
		fencings            []cluster.Fencing
		node, service       string // the service's is the same if it is empty
		confirm             bool
	}{
		{"first attempt", "abc", device, 0, []cluster.Fencing{open}, "and being fenced", "the other nodes are fencing it", false},
		{"after a failed unfencing", "abc", device, 0, []cluster.Fencing{unfencing, open}, "and being fenced", "the other nodes are fencing it", false},
		{"overdue", "abc", device, 0, []cluster.Fencing{overdue}, "is overdue", "check its fence device", true},
		{"between attempts", "abc", device, 0, []cluster.Fencing{failed}, "has failed so far", "", true},
		{"second attempt", "abc", device, 0, []cluster.Fencing{failed, open}, "has failed so far", "", true},
		{"not begun", "abc", device, 0, nil, "not fenced yet", "", true},
		{"no device", "abc", "", 0, nil, "cannot be fenced", "", true},
		{"a watchdog", "abc", device, time.Second, []cluster.Fencing{failed, open}, "the wait for its watchdog ends", "the wait for its watchdog", false},
		{"a watchdog and a stateless service", "abc", device + "\nresource \"vip\" {\nagent = \"ha:ip\"\nparams = { address = \"10.0.0.9/24\", takeover = \"vrrp\" }\n}", time.Second, nil, "may keep running", "the wait for its watchdog", false},
		{"a watchdog and two voters", "ab", "", time.Second, nil, "cannot be fenced", "", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cfg, err := config.Parse(config.Source{Text: []byte("resource \"web\" { agent = \"systemd:web\" }\n" + tt.config)})
			if err != nil {
				t.Fatal(err)
			}
			s := &cluster.State{Config: *cfg, Fencings: tt.fencings, Grants: []cluster.Grant{{Resource: "web", Instance: "web", Holders: []cluster.Incarnation{life}}}}
			for _, name := range tt.nodes {
				s.Members = append(s.Members, cluster.Member{Name: string(name), Voter: true, State: cluster.NodeOnline})
			}
			b := s.Member("b")
			b.State, b.Incarnation, b.WatchdogTimeout = cluster.NodeLost, life, tt.watchdog
			warnings := warningsOf(s, quorate)
			find := func(code string) client.Warning {
				return warnings[slices.IndexFunc(warnings, func(w client.Warning) bool { return w.Code == code })]
			}
			node, service := find("node-lost"), find("not-running")
			if !strings.Contains(node.Text, tt.node) || !strings.Contains(service.Hint, cmp.Or(tt.service, tt.node)) {
				t.Errorf("of the node: %q; of its service: %q", node.Text, service.Hint)
			}
			for _, w := range []client.Warning{node, service} {
				if confirm := w.Fix != nil && w.Fix.Order == "fence-confirm"; confirm != tt.confirm {
					t.Errorf("the fix of %s is %+v", w.Code, w.Fix)
				}
			}
		})
	}
}

func TestASuspectsDeadlineMentionsTheFencingLimit(t *testing.T) {
	life := cluster.Incarnation{Node: "c", Counter: 1, Boot: "c"}
	open := cluster.Fencing{Target: life, Action: cluster.FenceReboot, Begun: time.Now()}
	failed := open
	failed.Result, failed.Attempts = cluster.FencingFailed, 1
	for _, tt := range []struct {
		name, limit string
		other       cluster.NodeState
		votes       bool
		fencings    []cluster.Fencing
		delayed     bool
	}{
		{"alone", "1", cluster.NodeOnline, true, nil, false},
		{"another suspect", "1", cluster.NodeLost, true, nil, true},
		{"another fencing", "1", cluster.NodeLost, true, []cluster.Fencing{open}, true},
		{"a failed fencing", "1", cluster.NodeLost, true, []cluster.Fencing{failed}, true},
		{"a fenced voter", "1", cluster.NodeFenced, true, nil, true},
		{"a fenced node without a vote", "1", cluster.NodeFenced, false, nil, false},
		{"below the limit", "2", cluster.NodeLost, true, []cluster.Fencing{open}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cfg, err := config.Parse(config.Source{Text: []byte(`cluster "c" { fencing_max_nodes = ` + tt.limit + ` }
resource "web" { agent = "systemd:web" }
fence_device "power" {
  agent = "fence_x"
  hosts = ["a", "b", "c", "d", "e"]
}`)})
			if err != nil {
				t.Fatal(err)
			}
			s := &cluster.State{Config: *cfg, Fencings: tt.fencings}
			for _, name := range strings.Split("abcde", "") {
				s.Members = append(s.Members, cluster.Member{
					Name: name, Voter: true, State: cluster.NodeOnline, Since: time.Now(), Incarnation: cluster.Incarnation{Node: name, Counter: 1, Boot: name},
				})
			}
			b, c := s.Member("b"), s.Member("c")
			b.State, c.State, c.Voter = cluster.NodeLost, tt.other, tt.votes
			s.Grants = []cluster.Grant{{Resource: "web", Instance: "web", Holders: []cluster.Incarnation{b.Incarnation}}}
			warnings := warningsOf(s, quorate)
			node := warnings[slices.IndexFunc(warnings, func(w client.Warning) bool { return strings.HasPrefix(w.Text, "b is suspect") })]
			service := warnings[slices.IndexFunc(warnings, func(w client.Warning) bool { return w.Code == "not-running" })]
			for _, text := range []string{node.Text, service.Hint} {
				if !strings.Contains(text, "within ") || strings.Contains(text, "fencing_max_nodes") != tt.delayed {
					t.Error(text)
				}
			}
		})
	}
}
