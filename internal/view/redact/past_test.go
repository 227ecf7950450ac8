package redact

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

func TestThePastNamesItsAgents(t *testing.T) {
	former := cluster.Agent{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}
	var p Past
	for _, name := range []string{"nic", "password"} {
		p.Add(&cluster.Config{Resources: []cluster.Resource{{ID: "ip", Agent: former, Params: cluster.Overriding(cluster.NVPair{Name: name, Value: "eth0"})}}})
	}
	if got := p.Agents(); !slices.Equal(got, []cluster.Agent{former}) {
		t.Errorf("got %v", got)
	}
}
