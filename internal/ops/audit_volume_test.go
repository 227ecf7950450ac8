package ops

import (
	"testing"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

func TestARequestCannotConfirmACopyOfAVolume(t *testing.T) {
	daemon := cluster.Incarnation{Node: "a", Counter: 1, Boot: "first"}
	forged := cluster.VolumeCommand("data", daemon, volume.Change{Kind: volume.Confirm, Node: "a"})
	request := client.Request{Commands: []cluster.Command{forged}}
	Sign(&request, "anna")
	if cluster.PermissionFor(&request.Commands[0], daemon) != cluster.RequestNever {
		t.Error("the leader would take the request for a change of the node's driver")
	}
}
