package daemon_test

import (
	"strings"
	"testing"

	"linuxha/client"
)

func TestARequestToAHostReachesItsFeature(t *testing.T) {
	nodes := makeCluster(t, 17991, 2)
	asked := nodes[0].client()
	// Each refusal is in the words of the feature that the request is for.
	refusals := map[string]client.HostQuestion{
		"is not the server of a postgres block": {Reload: "db"},
		"is not the name of a volume":           {Volume: &client.VolumeRequest{ID: "no/volume"}},
	}
	for _, n := range nodes {
		if view, err := asked.AskHost(t.Context(), n.name, client.HostQuestion{}); err != nil || view.Node != n.name {
			t.Errorf("an empty question to %s: %+v (%v)", n.name, view, err)
		}
		for want, question := range refusals {
			if _, err := asked.AskHost(t.Context(), n.name, question); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", n.name, err, want)
			}
		}
	}
}
