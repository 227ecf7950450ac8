package chaos

import (
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

func TestFalseStatementsAreSeen(t *testing.T) {
	report := func(state client.ServiceState, on ...string) func(*client.Status, *observation) {
		return func(s *client.Status, _ *observation) { s.Services[0].State, s.Services[0].On = state, on }
	}
	for _, tt := range []struct {
		name, want string
		change     func(*client.Status, *observation)
	}{
		{"all is true", "", report(client.ServiceUp, "host1")},
		{"the wrong node", "on [host2], but it runs on [host1]", report(client.ServiceUp, "host2")},
		{"a running service is down", "as down", report(client.ServiceDown)},
		{"unknown with quorum", "as unknown", report(client.ServiceUnknown)},
		{"unknown without quorum", "", func(s *client.Status, seen *observation) { report(client.ServiceUnknown)(s, seen); s.Quorate = false }},
		{"the client is not served", "not served", func(_ *client.Status, seen *observation) { seen.served = false }},
		{"a host is off", "host2 as online", func(_ *client.Status, seen *observation) { seen.off = []string{"host2"} }},
	} {
		s := &client.Status{
			Node: "host1", Quorate: true, Nodes: []client.Node{{Name: "host2", State: "online"}},
			Services: []client.ServiceStatus{{ID: lab.ServiceGroup, State: client.ServiceUp, On: []string{"host1"}}},
		}
		seen := observation{owners: map[string][]string{lab.ServiceGroup: {"host1"}}, served: true}
		tt.change(s, &seen)
		if got := strings.Join(falseStatements(s, seen), "\n"); (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
