package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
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
				out = append(out, problem{
					object: p.ID, resource: p.ID, text: fmt.Sprintf("%s is paused on %s, and the cluster does not resume it", p.ID, i.Node),
					hint: fmt.Sprintf("on %s run: virsh resume %s", i.Node, name),
				})
			}
		}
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
