package health

import "linuxha/client"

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
