package systemd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
)

// DropInName is the file name of the drop-in that a unit has while the cluster runs it.
const DropInName = "50-linux-ha.conf"

// ShutdownOrder is the line of the drop-in that keeps systemd from stopping the unit before the daemon
// has ended, so that the cluster can stop its services in its own order.
//
// The line must not name ha.service. An order applies to starts as well, so a daemon that is restarted
// together with a slow unit would stay down until its host is fenced. But systemd orders only units that
// both have a job, and orderTarget has one at a shutdown, and none at such a restart.
const ShutdownOrder = "Before=" + orderTarget

const orderTarget = "linux-ha-units.target"

// orderTargetText is written by the daemon and not installed, so that it works with any ha.service.
const orderTargetText = `# Written by ha. At a shutdown, systemd stops ha.service, then this target, and then the units
# that the cluster has left running. Nothing may require this target, or the daemon could wait for it.
[Unit]
Description=Units that Linux-HA controls
Before=ha.service
RefuseManualStop=yes
`

const runtimeUnits = "/run/systemd/system"

func dropInPath(unit string) string {
	return filepath.Join(runtimeUnits, unit+".d", DropInName)
}

func hasDropIn(unit string) bool { return checkExists(dropInPath(unit)) == nil }

// dropInText keeps systemd from restarting a service that the cluster has given up. A lifted unit keeps
// its own Restart=, because the cluster would not restart it.
func dropInText(unit string, lifted bool) string {
	text := "# Written by ha while the cluster runs this unit.\n"
	if strings.HasSuffix(unit, ".service") && !lifted {
		text += "[Service]\nRestart=no\n\n"
	}
	return text + "[Unit]\nDescription=Cluster-controlled %n\n" + ShutdownOrder + "\n"
}

// writeDropIn gives a unit its drop-in, and reports whether the file has changed.
func (a *Agent) writeDropIn(unit string) (changed bool, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if hasDropIn(unit) {
		return updateDropIn(unit, a.lifted[unit])
	}
	reclaim(unit)
	return true, writeRunFile(dropInPath(unit), dropInText(unit, a.lifted[unit]))
}

// updateDropIn rewrites a drop-in that is out of date, such as one of an earlier release. A stopped unit
// has none, and gets none. The caller holds a.mu.
func updateDropIn(unit string, lifted bool) (changed bool, err error) {
	want := dropInText(unit, lifted)
	text, err := os.ReadFile(dropInPath(unit))
	if err != nil || string(text) == want {
		return false, nil
	}
	return true, writeRunFile(dropInPath(unit), want)
}

// loadDropIns puts the drop-ins into effect.
func (a *Agent) loadDropIns(ctx context.Context) error {
	if err := a.writeOrderTarget(); err != nil {
		return err
	}
	if err := a.reload(ctx); err != nil {
		return err
	}
	// A start would cancel the stop that a shutdown has queued for the target.
	if a.Active(ctx, orderTarget) {
		return nil
	}
	return a.loadJob(ctx, "start", orderTarget, queueUnorderedStart)
}

// writeOrderTarget leaves a current file alone, because systemd may be reading it for another unit.
func (a *Agent) writeOrderTarget() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	path := filepath.Join(runtimeUnits, orderTarget)
	if text, _ := os.ReadFile(path); string(text) == orderTargetText {
		return nil
	}
	return writeRunFile(path, orderTargetText)
}

// queueUnorderedStart starts a unit without waiting for those that are ordered before it.
func queueUnorderedStart(conn *dbus.Conn, ctx context.Context, unit, _ string, done chan<- string) (int, error) {
	return conn.StartUnitContext(ctx, unit, "ignore-dependencies", done)
}

// unmanaged is in the meta-attributes of a resource that the cluster only watches.
var unmanaged = cluster.NVPair{Name: "is_managed", Value: "false"}

// ensureDropIn puts the drop-in of a running unit into effect. The unit may have been running before
// the cluster managed it, or an earlier daemon may have begun its start.
func (a *Agent) ensureDropIn(ctx context.Context, m member) error {
	changed, err := a.writeDropIn(m.name)
	if err != nil {
		return err
	}
	isOurs := func(path string) bool { return filepath.Base(path) == DropInName }
	isLoaded := !changed && slices.ContainsFunc(names(m.properties, "DropInPaths"), isOurs)
	if isLoaded && a.Active(ctx, orderTarget) {
		return nil
	}
	return a.loadDropIns(ctx)
}

func (a *Agent) removeDropIn(ctx context.Context, unit string) error {
	a.mu.Lock() // or updateDropIn could write it again
	wasMissing := os.Remove(dropInPath(unit)) != nil
	a.mu.Unlock()
	if wasMissing {
		return nil
	}
	os.Remove(filepath.Dir(dropInPath(unit))) // if it was ours alone
	return a.reload(ctx)
}

func (a *Agent) reload(ctx context.Context) error {
	if _, err := call(ctx, a, func(conn *dbus.Conn) (any, error) { return nil, conn.ReloadContext(ctx) }); err != nil {
		return fmt.Errorf("reload systemd: %w", err)
	}
	return nil
}
