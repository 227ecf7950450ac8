package upgrade

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func TestDRBDWithoutAPolicyBlocksTheUpgrade(t *testing.T) {
	for _, test := range []struct {
		format                               int
		noPolicy, acceptsLoss, blocks, notes bool
	}{
		{format: 19, noPolicy: true, blocks: true},
		{format: 19, noPolicy: true, acceptsLoss: true},
		{format: 19},
		{format: 18, notes: true},
		{format: 18, acceptsLoss: true},
	} {
		cfg, err := config.Parse(config.Source{Text: fmt.Appendf(nil, `
cluster "c" { fencing = false }
resource "r0" {
  agent  = "ocf:linbit:drbd"
  params = { drbd_resource = "r0" }
}
clone "mirror" {
  resource   = "r0"
  promotable = true
  meta       = { failover_with_loss = %t }
}`, test.acceptsLoss)})
		if err != nil {
			t.Fatal(err)
		}
		node := cluster.Member{Name: "a", Format: test.format, State: cluster.NodeOnline, Incarnation: cluster.Incarnation{Node: "a", Counter: 1}}
		state := &cluster.State{Lineage: cluster.Lineage{ID: "l"}, Format: cluster.FormatDRBDLoss - 1, Members: []cluster.Member{node}}
		state = state.WithConfig(*cfg)
		report := cluster.SetDRBDReports(state, &node, map[string]cluster.DRBDReport{"r0": {NoPolicy: test.noPolicy}})
		state, _ = state.Apply(1, &cluster.Entry{Commands: report})
		r := Check("2", state, &client.Status{})
		blocks := strings.Contains(codes(r.Obstacles), DRBDFencing)
		notes := strings.Contains(codes(r.Notes), DRBDFencing)
		if blocks != test.blocks || notes != test.notes {
			t.Errorf("%+v: the obstacles are %v, and the notes %v", test, r.Obstacles, r.Notes)
		}
	}
}
