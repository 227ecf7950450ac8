package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/view/readiness"
)

func findPausedGuests(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		for _, i := range p.On {
			if i.Failed == client.FailedHandover {
				out = append(out, problem{
					object: p.ID, resource: p.ID, severity: critical, text: fmt.Sprintf("%s is not running: it is paused on %s for a handover that is overdue", p.ID, i.Node),
					hint: "check libvirt on both nodes; the cluster keeps trying to resume it, and restarts it if that fails",
				})
			} else if i.Paused && i.Failed == "" {
				name := f.State.Member(i.Node).VMDefinition(p.ID).Name
				if name == "" || strings.ContainsAny(name, " '\"$`;&|") {
					name = "DOMAIN"
				}
				out = append(out, pausedGuest(p.ID, i.Node, name, f.State.Member(i.Node).Condition(p.ID).PausedFor))
			}
		}
	}
	return out
}

func pausedGuest(id, node, domain string, cause cluster.PauseCause) problem {
	p := problem{object: id, resource: id, severity: critical, text: fmt.Sprintf("%s is paused on %s", id, node), hint: fmt.Sprintf("on %s run: virsh resume %s", node, domain)}
	switch cause {
	case cluster.PausedForSpace:
		p.text, p.hint = p.text+", because its storage is full", "free some space, then "+p.hint
	case cluster.PausedForWatchdog:
		p.text, p.hint = p.text+" by the action of its watchdog", "when you no longer need its memory, run: ha resource restart "+id
	case cluster.PausedForDump:
		p.text, p.hint = p.text+" after a crash, while libvirt writes its core dump", "it is restarted afterwards; to do that now, run: ha resource restart "+id
	default:
		p.text, p.severity = p.text+", and the cluster does not resume it", warning
	}
	return p
}

func findFaultyGuests(f *facts) (out []problem) {
	f.eachCondition(func(id, node string, c cluster.ResourceCondition) {
		if c.Fault != "" && f.State.Member(node).MayRun(id) {
			out = append(out, problem{
				object: id, resource: id, text: fmt.Sprintf("%s on %s has not rebooted since %s", id, node, c.Fault),
				hint: "it may be writing a dump, and is restarted unless it reboots in time; to do that now, run: ha resource restart " + id,
			})
		}
	})
	return out
}

// eachCondition calls visit for what each node has reported of each resource.
func (f *facts) eachCondition(visit func(id, node string, c cluster.ResourceCondition)) {
	for i := range f.State.Members {
		m := &f.State.Members[i]
		for _, id := range m.WithCondition() {
			visit(id, m.Name, m.Condition(id))
		}
	}
}

// findMovedDisks reports each guest once whose definition names an image that it has left.
func findMovedDisks(f *facts) (out []problem) {
	found := map[string]problem{}
	f.eachDefinition(func(id, node string, d cluster.VMDefinition) {
		if last := f.State.DisksKnownOnlyTo(id, f.State.Member(node)); last != "" {
			found[id] = problem{
				object: id, resource: id, severity: critical,
				text: fmt.Sprintf("%s has moved to a disk image that only %s knows: it cannot run elsewhere, and would start from an outdated image after a reboot or failure of that node", id, last),
				hint: "put its current disks into the XML file now ('virsh dumpxml', or its log in /var/log/libvirt/qemu); the cluster records them only with quorum, and once all nodes are upgraded",
			}
		}
		for _, disk := range f.State.DisksOf(d.UUID) {
			if old := disk.OutdatedIn(d); old != "" && found[id].text == "" {
				found[id] = problem{
					object: id, resource: id,
					text: fmt.Sprintf("disk %s of %s has moved to %s and starts from there, but its definition on %s names %s", disk.Target, id, disk.Image, node, old),
					hint: "merge the snapshot ('virsh blockcommit --active --pivot'), or update the XML file; to start from the definition's image instead, stop the guest and run: ha resource forget-disks " + id,
				}
			}
		}
	})
	for _, id := range slices.Sorted(maps.Keys(found)) {
		out = append(out, found[id])
	}
	return out
}

// findUnwatchedGuests reports each node once: all its guests have the same cause.
func findUnwatchedGuests(f *facts) []problem {
	return f.eachNode(func(m *cluster.Member, _ *client.Node) []problem {
		var ids []string
		var why string
		for _, p := range f.Primitives {
			for _, i := range p.On {
				if i.Node == m.Name && i.Unwatched != "" {
					ids, why = append(ids, p.ID), i.Unwatched
				}
			}
		}
		return when(ids != nil, problem{
			resources: ids, text: fmt.Sprintf("%s on %s cannot migrate, and only a crash of QEMU would be noticed: %s", readiness.List(ids), m.Name, why),
			hint: fmt.Sprintf("check libvirt on %s: systemctl status libvirtd; restarting it does not affect guests", m.Name),
		})
	})
}

func findDeclinedMigrations(f *facts) (out []problem) {
	for _, p := range f.Primitives {
		var reasons []string
		for _, d := range p.Declined {
			reasons = append(reasons, fmt.Sprintf("to %s (%s)", d.Target, d.Reason))
		}
		if reasons != nil {
			out = append(out, problem{
				object: p.ID, resource: p.ID, fix: cleanup(p.ID),
				text: fmt.Sprintf("%s still runs on %s: it could not migrate %s", p.ID, p.Declined[0].Source, strings.Join(reasons, " or ")),
				hint: "fix the cause, then run: ha resource cleanup " + p.ID,
			})
		}
	}
	return out
}

// eachDefinition calls visit for what each online node has read of each guest's XML.
func (f *facts) eachDefinition(visit func(id, node string, d cluster.VMDefinition)) {
	for _, id := range f.State.Agreed().VMs() {
		for i := range f.State.Members {
			m := &f.State.Members[i]
			if d := m.VMDefinition(id); d.UUID != "" && m.State == cluster.NodeOnline {
				visit(id, m.Name, d)
			}
		}
	}
}

func findDifferingDefinitions(f *facts) (out []problem) {
	type version struct{ node, digest string }
	first, others := map[string]version{}, map[string][]string{}
	f.eachDefinition(func(id, node string, d cluster.VMDefinition) {
		if known, ok := first[id]; !ok {
			first[id] = version{node, d.Digest}
		} else if known.digest != d.Digest {
			others[id] = append(others[id], node)
		}
	})
	for _, id := range f.State.Agreed().VMs() {
		out = append(out, when(others[id] != nil, problem{
			object: id, resource: id, text: fmt.Sprintf("the definition of %s on %s differs from that on %s", id, readiness.List(others[id]), first[id].node),
			hint: "copy the right XML file to all nodes; otherwise a failover changes the guest",
		})...)
	}
	return out
}

// findDuplicateGuests finds what 'ha plan' cannot refuse: a file that was edited later.
func findDuplicateGuests(f *facts) (out []problem) {
	type use struct {
		id string
		cluster.VMDefinition
	}
	byUUID, byName := map[string]use{}, map[string]use{}
	f.eachDefinition(func(id, node string, d cluster.VMDefinition) {
		for _, other := range []use{byUUID[d.UUID], byName[d.Name]} {
			if other.id != "" && other.id != id && !slices.ContainsFunc(out, func(p problem) bool { return p.object == id }) {
				out = append(out, problem{
					object: id, resource: id, text: fmt.Sprintf("the definition of %s on %s has %s, like that of %s", id, node, d.Shared(other.VMDefinition), other.id),
					hint: "correct the XML file now: two guests on the same disks corrupt them",
				})
			}
		}
		byUUID[d.UUID], byName[d.Name] = cmp.Or(byUUID[d.UUID], use{id, d}), cmp.Or(byName[d.Name], use{id, d})
	})
	return out
}

func findAutostartedGuests(f *facts) (out []problem) {
	f.eachDefinition(func(id, node string, d cluster.VMDefinition) {
		out = append(out, when(d.Autostart, problem{
			object: id + " on " + node, resource: id, text: fmt.Sprintf("libvirt on %s starts %s at boot, so it could run on two nodes", node, id),
			hint: fmt.Sprintf("on %s run: virsh autostart --disable %s", node, d.UUID),
		})...)
	})
	return out
}
