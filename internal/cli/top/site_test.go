package top

import (
	"testing"

	"linuxha/client"
)

func TestASite(t *testing.T) {
	m := example("a", 0)
	m.columns = 120
	m.status.Nodes = []client.Node{{Name: "a", State: "online"}, {Name: "b", State: "online"}}
	m.status.Services = []client.ServiceStatus{{ID: "ip", Stateless: true}}
	m.status.Resources = []client.Resource{
		{ID: "nginx", Managed: true, On: []client.Instance{{Node: "a"}, {Node: "b", Failed: client.FailedCheck, Unhealthy: "GET / returned 500"}}},
		{ID: "ip", Managed: true, Takeover: "vrrp", On: []client.Instance{{Node: "a"}}, Backups: []string{"b"},
			Backends: []client.Backend{{Node: "a", State: "serving", Share: 100}, {Node: "b", State: "draining", Connections: 3}}},
	}
	for _, want := range []string{"unhealthy", "holds", "backup", "100 %", "draining"} {
		expect(t, m, "", want, "failed")
	}
	expect(t, m, "\r", "b: GET / returned 500", "Backends")
	expect(t, m, "1j\r", "3 open", "Health checks")
	expect(t, m, "2", "not needed", "not known")
}
