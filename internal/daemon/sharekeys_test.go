package daemon

import (
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/keys"
)

// A node that was away has the new keys a moment before the log tells it who was removed.
func TestKeysAreNotPassedOnByAnOldListOfMembers(t *testing.T) {
	d := &Daemon{settings: &Settings{Node: "alpha"}}
	d.view.init(d.settings)
	members := []cluster.Member{{Name: "alpha", CertHash: "a"}, {Name: "beta", CertHash: "b"}, {Name: "gamma", CertHash: "c"}}
	set := &keys.Set{Serial: 3, Holders: []string{"a", "b"}}
	d.view.setState(&cluster.State{Members: members})
	if got := d.holders(set); len(got) != 1 || got[0].Name != "beta" {
		t.Errorf("by a state from before the rotation: %v", got)
	}
	d.view.setState(&cluster.State{Members: members, KeySerial: 3})
	if got := d.holders(set); len(got) != 2 {
		t.Errorf("gamma has joined since the rotation: %v", got)
	}
}
