// Package host is a node's part in 'ha migrate': it stores the progress, and starts and stops
// Pacemaker. Each action checks its own precondition, so no order of requests stops a service or
// lets two managers act.
package host

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/atomicfile"
)

// The actions of a client.HandoverQuestion. Look and Survey change nothing.
const (
	Look            = "look"
	Survey          = "survey"
	Save            = "save"
	StartCorosync   = "start-corosync"
	StartPacemaker  = "start-pacemaker"
	PausePacemaker  = "pause-pacemaker"
	Settle          = "settle"
	StopPacemaker   = "stop-pacemaker"
	EnableHA        = "enable-ha"
	Mask            = "mask"
	ReturnUnits     = "return-units"
	EnablePacemaker = "enable-pacemaker"
	ResumePacemaker = "resume-pacemaker"
	Retire          = "retire"
)

const pacemakerUnit, corosyncUnit, haUnit = "pacemaker.service", "corosync.service", "ha.service"

// Node is what the actions need of the daemon.
type Node interface {
	Current() *cluster.State
	Load() (client.HandoverRecord, error)
	Store(client.HandoverRecord) error
}

// Host runs one action at a time: that of a killed command may still be in progress.
type Host struct{ mu sync.Mutex }

// Answer carries out one action.
func (h *Host) Answer(ctx context.Context, n Node, q *client.HandoverQuestion) (v *client.HandoverView, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	v = &client.HandoverView{}
	if v.Record, err = n.Load(); err != nil {
		return nil, err
	}
	switch {
	case q.Do == Look:
		look(ctx, n.Current(), v)
		return v, nil
	case q.Do == Survey:
		return v, survey(ctx, n.Current().Members, v)
	case q.Do == Save && q.Record.Serial > v.Record.Serial:
		return v, n.Store(q.Record)
	case q.Do == Save, q.Record.Serial != v.Record.Serial:
		return nil, ErrSuperseded
	case v.Record.Serial == 0:
		return nil, errors.New("no migration has begun")
	}
	return v, act(context.WithoutCancel(ctx), q.Do, Parked(n.Current()))
}

// ErrSuperseded ends the older of two commands.
var ErrSuperseded = errors.New("another 'ha migrate' command has taken over")

func act(ctx context.Context, action string, parked bool) error {
	switch action {
	case StartCorosync:
		return start(ctx, corosyncUnit, parked)
	case StartPacemaker:
		awaitMembers(ctx)
		return start(ctx, pacemakerUnit, parked)
	case PausePacemaker:
		_, err := Run(ctx, "crm_attribute", "--type", "crm_config", "--name", settings.MaintenanceMode.Name, "--update", "true")
		return err
	case Settle:
		settle(ctx)
		return nil
	case StopPacemaker:
		return stopPacemaker(ctx)
	case EnableHA:
		return systemctl(ctx, "enable", haUnit)
	case Mask:
		return mask(ctx)
	case ReturnUnits:
		return errors.Join(systemd.RemoveGuards(ctx), moveDropIns(ctx, ours, pacemakers))
	case EnablePacemaker: // it requires Corosync
		return systemctl(ctx, "enable", pacemakerUnit)
	case ResumePacemaker, Retire:
		if !parked {
			return errors.New("ha still manages services or fences nodes")
		}
		if action == Retire {
			return systemctl(ctx, "disable", "--now", "--no-block", haUnit)
		}
		_, err := Run(ctx, "crm_attribute", "--type", "crm_config", "--name", settings.MaintenanceMode.Name, "--delete")
		return err
	}
	return fmt.Errorf("unknown action %.40q; install the same version of ha on all nodes", action)
}

func start(ctx context.Context, unit string, parked bool) error {
	if state, err := property(ctx, unit, "ActiveState"); err != nil || state == "active" {
		return err
	}
	if !parked && !storedPaused() {
		return errors.New("the stored CIB is missing or not in maintenance mode, so Pacemaker cannot be started safely")
	}
	if err := errors.Join(systemctl(ctx, "unmask", unit), syncUnits()); err != nil {
		return err
	}
	return systemctl(ctx, "start", unit)
}

// settle gives a running Pacemaker time to join and, as the DC, to finish its transition. A stop in
// between is safe but slow: the DC waits for the timeouts of probes on a node that has left.
func settle(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; ctx.Err() == nil && mayRun(ctx, pacemakerUnit); time.Sleep(500 * time.Millisecond) {
		name, err := Run(ctx, "crm_node", "--name")
		if err != nil {
			continue
		}
		if state, _ := ControllerState(ctx, strings.TrimSpace(name)); state == "S_IDLE" || state == "S_NOT_DC" {
			return
		}
	}
}

func stopPacemaker(ctx context.Context) error {
	if !mayRun(ctx, pacemakerUnit) {
		return nil
	}
	if !storedPaused() {
		return errors.New("the maintenance of Pacemaker was ended, so stopping it would stop the services")
	}
	return systemctl(ctx, "stop", pacemakerUnit)
}

// mask leaves the units enabled or disabled as they were, so unmasking restores them. It stops them
// first: a masked unit loses KillMode=process, and its stop would kill what the agents have started.
func mask(ctx context.Context) error {
	if err := stopPacemaker(ctx); err != nil { // the host may have rebooted
		return err
	}
	if err := systemctl(ctx, "stop", corosyncUnit); err != nil && mayRun(ctx, corosyncUnit) { // it may be uninstalled
		return err
	}
	if err := systemctl(ctx, "mask", pacemakerUnit, corosyncUnit); err != nil {
		return err
	}
	return errors.Join(syncUnits(), moveDropIns(ctx, pacemakers, ours))
}

// syncUnits makes a change of the masks survive a power cut.
func syncUnits() error { return atomicfile.SyncDir("/etc/systemd/system") }

// dropIn is the file by which a manager keeps systemd from restarting a unit, or stopping it before
// the manager at a shutdown. Pacemaker writes it only when it starts the unit.
type dropIn struct{ file, order string }

var (
	ours       = dropIn{systemd.DropInName, systemd.ShutdownOrder}
	pacemakers = dropIn{"50-pacemaker.conf", "Before=" + pacemakerUnit}
)

func moveDropIns(ctx context.Context, from, to dropIn) error {
	files, _ := filepath.Glob("/run/systemd/system/*.d/" + from.file)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(filepath.Join(filepath.Dir(file), to.file), []byte(strings.ReplaceAll(string(text), from.order, to.order)), 0o644)
		}
		if err == nil {
			err = os.Remove(file)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return systemctl(ctx, "daemon-reload")
}
