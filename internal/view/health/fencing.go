package health

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/core/fencing"
)

var listDevices = command("ha fence devices")

// needsFencing reports whether a recovery may have to wait until a node is fenced.
func (f *facts) needsFencing() bool {
	return len(f.State.Members) > 1 && !f.FencingOptional
}

func findNoFenceDevice(f *facts) []problem {
	s := f.State
	if !s.Agreed().Fencing || len(f.Devices) > 0 || !f.needsFencing() || s.Config.Watchdog != nil {
		return nil
	}
	hint := "add a fence_device block and apply it"
	switch {
	case len(s.Members) != 2 || !s.Config.AllMayVote(s.Members):
	case s.Config.Tiebreaker == nil:
		hint += ", or use watchdogs with a tie-breaker"
	default:
		hint += ", or configure a watchdog: the tie-breaker does not fence"
	}
	text := "no fence device is configured: nothing will be recovered from a lost node"
	if len(s.Agreed().Revocable()) > 0 {
		text = "no fence device is configured: " + subject(s.FencedServices(), "will", "will") + " not be recovered from a lost node"
	}
	if len(s.Config.Resources) == 0 {
		text = "no fence device is configured: only stateless services, such as web servers, and databases with promote_after can fail over"
		hint = "for a web server, run 'ha protect UNIT --address IP'; for others, " + hint
	}
	return []problem{{text: text, hint: hint + f.orSealing()}}
}

func findFencingDisabled(f *facts) []problem {
	return when(!f.State.Agreed().Fencing && !f.State.Parked && f.needsFencing(), problem{
		text: "fencing is disabled: a lost node's resources are recovered only after 'ha fence confirm'", hint: "set fencing = true and add a fence_device" + f.orSealing(),
	})
}

func findUnfenceable(f *facts) []problem {
	s := f.State
	// The problem of an unsafe or distrusted device names the cause and the remedy.
	if !s.Agreed().Fencing || len(f.Devices) == 0 || !f.needsFencing() || s.Config.Watchdog != nil || len(f.devices("unsafe")) > 0 {
		return nil
	}
	return f.eachNode(func(_ *cluster.Member, n *client.Node) []problem {
		covers := func(d client.Device) bool {
			return slices.Contains(d.Fences, n.Name) || slices.Contains(d.Maybe, n.Name)
		}
		return when(!n.Witness && !slices.ContainsFunc(f.Devices, covers) && fencing.Distrust(s, n.Name) == "", problem{
			text: fmt.Sprintf("no fence device covers %s: its services will not be recovered if it is lost", n.Name),
			hint: "add a fence_device for its BMC, or add it to the hosts of a PDU or hypervisor device; see: ha fence devices", fix: listDevices,
		})
	})
}

// devices returns the fence devices in a state, unless fencing is disabled.
func (f *facts) devices(state string) []client.Device {
	return slices.DeleteFunc(slices.Clone(f.Devices), func(d client.Device) bool { return d.State != state || !f.State.Agreed().Fencing })
}

func findUnsafeDevices(f *facts) (out []problem) {
	for _, d := range f.devices("unsafe") {
		out = append(out, problem{
			object: d.ID, text: fmt.Sprintf("fence device %s is unsafe and is never used: %s", d.ID, d.Error),
			hint: fencesafety.Check(&f.State.Config, f.State.Members)[d.ID].Hint, fix: listDevices,
		})
	}
	return out
}

func findLyingDevices(f *facts) (out []problem) {
	for _, d := range f.devices("lies") {
		confirm := "run 'ha resource cleanup " + d.ID + " --repaired'"
		if f.State.FormatInUse() < cluster.FormatDeviceTrust {
			confirm = "rename it"
		}
		out = append(out, problem{
			object: d.ID, text: fmt.Sprintf("fence device %s %s: %s", d.ID, fencing.Distrusted, d.Error), fix: listDevices,
			hint: "check that it, and any other device of its level, controls the right machine and answers only when that is off; " +
				"it is used again after you change its settings, or " + confirm,
		})
	}
	return out
}

func findFailingDevices(f *facts) (out []problem) {
	for _, d := range f.devices("fails") {
		out = append(out, problem{
			object: d.ID, text: fmt.Sprintf("fence device %s does not work: %s", d.ID, d.Error), fix: listDevices,
			hint: "its targets cannot be fenced now; see: ha fence devices",
		})
	}
	return out
}

func findDoubtfulFencings(f *facts) (out []problem) {
	if !f.State.Agreed().Fencing {
		return nil
	}
	for _, x := range f.FailedFencings {
		hint := "see the error in 'ha fence history', and correct the device's settings; after any other repair, run 'ha resource cleanup %s'"
		if f.State.FormatInUse() < cluster.FormatFailedDevices {
			hint = "see the error in 'ha fence history', repair the device, upgrade all nodes, and then run 'ha resource cleanup %s'"
		}
		out = append(out, problem{
			object: x.Node, text: fmt.Sprintf("%s may not be fenceable: its last fencing failed, and nothing since shows that it works with %s", x.Node, strings.Join(x.Devices, " and ")),
			hint: fmt.Sprintf(hint, strings.Join(x.Devices, "' and 'ha resource cleanup ")),
			fix:  command("ha fence history"),
		})
	}
	return out
}

// statefulOn returns the services on a node whose recovery relies on its fencing.
func (f *facts) statefulOn(node string) (ids []string) {
	for _, x := range f.Services {
		if slices.Contains(x.On, node) && !x.Stateless && !f.State.Agreed().ServiceOf(x.ID).VRRP {
			ids = append(ids, x.ID)
		}
	}
	return ids
}

func findReplacedHosts(f *facts) []problem {
	if !f.State.Agreed().Fencing || !f.needsFencing() {
		return nil
	}
	return f.eachNode(func(m *cluster.Member, n *client.Node) []problem {
		return when(!n.Witness && f.State.UntestedReplacement(m) && len(fencing.Configured(f.State, m.Name)) > 0, problem{
			resources: f.statefulOn(m.Name), text: m.Name + " has rejoined as a new host, and its fence device may still control the former one",
			hint: "its services could then run twice; check the device, and test it: ha fence " + m.Name,
		})
	})
}

func findUntestedRepairs(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		s := f.State
		return when(s.Agreed().Fencing && s.UntestedRepair(m) && fencing.Distrust(s, m.Name) == "" && len(fencing.Configured(s, m.Name)) > 0, problem{
			resources: f.statefulOn(m.Name), text: "a fence device has left " + m.Name + " running, and the correction is not tested",
			hint: "its services could still run twice; put it in standby, and run: ha fence " + m.Name,
		})
	})
}

func findFailedUnfencings(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		for _, x := range slices.Backward(f.State.Fencings) {
			if x.Action == cluster.FenceOn && x.Target == m.Incarnation && !x.Open() {
				return when(x.Result == cluster.FencingFailed && m.State == cluster.NodeOnline && f.State.Agreed().Fencing, problem{
					text: fmt.Sprintf("%s could not be unfenced: %s", m.Name, x.Error), hint: "resources that require unfencing do not start there; it is retried automatically",
				})
			}
		}
		return nil
	})
}

// reliesOnWatchdog reports whether only its watchdog lets a member's services be recovered. A witness has none.
func (f *facts) reliesOnWatchdog(m cluster.Member) bool {
	return !f.State.IsWitness(&m) && len(fencing.Configured(f.State, m.Name)) == 0
}

func findUnarmedWatchdogs(f *facts) []problem {
	if f.State.Config.Watchdog == nil || f.State.Parked {
		return nil
	}
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		return when(m.State == cluster.NodeOnline && m.WatchdogTimeout == 0 && f.reliesOnWatchdog(*m), problem{
			text: fmt.Sprintf("the watchdog of %s is not armed: its services will not be recovered if it is lost", m.Name),
			hint: fmt.Sprintf("check the daemon's log on %s, and that %s exists and no other process has it open; no_quorum must be stop or fence", m.Name, f.State.Config.Watchdog.Device),
		})
	})
}

func findWatchdogPair(f *facts) []problem {
	if f.State.Config.Watchdog == nil || f.voters() > 2 || !slices.ContainsFunc(f.State.Members, f.reliesOnWatchdog) {
		return nil
	}
	if members := f.State.Members; len(members) > 2 && !f.State.Config.AllMayVote(members) {
		return []problem{{
			text: "watchdogs need three voters in this cluster: nothing will be recovered from a lost node without a fence device", hint: "add a fence_device for each node, or let three nodes vote",
		}}
	}
	// A tie-breaker that does not work has its own problem.
	return when(f.voters() == 2 && (f.Tiebreaker == nil || f.tiebreakerIs(client.TiebreakerUnused)), problem{
		text: "watchdogs alone cannot decide between two voters: neither can tell whether the other has stopped", hint: "add a tiebreaker block, a fence_device for each node, or a third node",
	})
}
