package vm

import (
	"context"
	"fmt"
	"os"

	"linuxha/internal/cluster"
)

// hasAutostart reports whether libvirt starts a guest of that name at boot.
func hasAutostart(name string) bool {
	_, err := os.Stat("/etc/libvirt/qemu/autostart/" + name + ".xml")
	return err == nil
}

// endAutostart keeps the next boot from starting a second copy of a managed guest. It returns whether the
// guest still has autostart, which is then a problem.
func (a *Agent) endAutostart(ctx context.Context, state *cluster.State, id string, d cluster.VMDefinition) bool {
	if !d.Autostart || !cluster.IsManaged(state, id) { // The administrator may be handing it back to libvirt.
		return d.Autostart
	}
	if err := a.ask(ctx, func(s *session) error { return s.DomainSetAutostart(domainOf(d.UUID), 0) }); err != nil {
		a.host.Log.Debug("cannot turn off the autostart of a guest", "resource", id, "error", err)
		return true
	}
	if hasAutostart(d.Name) {
		return true
	}
	text := fmt.Sprintf("libvirt's autostart of %s was turned off on %s, because it would start a second copy",
		id, a.host.Node)
	event := cluster.Event{Kind: "resource", Severity: "warning", Node: a.host.Node, Resource: id, Text: text}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := a.host.Daemon.Commit(ctx, cluster.Command{Event: &event}); err != nil {
		a.host.Log.Warn("cannot record an event", "event", text, "error", err)
	}
	return false
}
