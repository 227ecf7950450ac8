package health

import (
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

func findReboot(f *facts) []problem {
	x := f.State.Reboot
	if !x.Active() {
		return nil
	}
	return []problem{{text: "rolling reboot: " + x.Progress(), hint: x.Waits}}
}

func findHaltedReboot(f *facts) []problem {
	x := f.State.Reboot
	if x == nil || x.Active() {
		return nil
	}
	if x.AwaitsHook() {
		return []problem{{object: x.Node, text: x.HaltText(), hint: x.Node + " stays in standby until its update hook ends, or the cluster needs it"}}
	}
	return []problem{{
		object: x.Node, text: x.HaltText(), hint: "fix the cause and run 'ha cluster reboot --resume', or end it with --cancel",
		fix: &client.Mend{Command: "ha cluster reboot --resume", Order: "reboot-resume"},
	}}
}

// The problem "reboot" stands for the intended effects of a rolling reboot, which raise no other.

// outForReboot reports whether a node is drained, down or joining because it is its turn.
func (f *facts) outForReboot(node string) bool {
	x := f.State.Reboot
	ownStandby := cluster.Hold{Kind: cluster.HoldStandby, Node: node}
	return x.Active() && x.Drained && x.Node == node && !f.State.Config.Has(ownStandby)
}

// updatesHosts reports whether update hooks may have changed some hosts, and not yet the others.
func (f *facts) updatesHosts() bool { return f.State.Reboot.Active() && f.State.Reboot.Update }

// rejoinTime is how long the daemon of a rebooted host may take to get quorum.
const rejoinTime = 10 * time.Second

// rejoinsAfterReboot reports whether this node has just booted in its turn, and knows nothing current yet.
func (f *facts) rejoinsAfterReboot() bool {
	return f.outForReboot(f.Node) && f.Local.Incarnation.Boot != f.State.Reboot.Boot && f.Local.Age < rejoinTime
}
