package agent

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/ocf"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

// Records may vanish: people empty /run/ha. While a daemon runs it writes them anew. A
// daemon that starts and finds none, though another one ran in this boot, knows nothing:
// what is not on file may run all the same. It looks for processes by the marks that they
// were given, and says that it does not know (event.Recorded.Lost).

// lostMark is the file that says so for the rest of the boot, whose id it holds.
const lostMark = "lost"

// Gone tells whether nothing is on file in a run directory: no daemon has used it in this
// boot, or it was emptied.
func Gone(run string) bool {
	_, err := os.Stat(filepath.Join(run, "active"))
	return errors.Is(err, fs.ErrNotExist)
}

// OnFile names the resources that are on file as active in this boot.
func OnFile(run, boot string) []string {
	if Gone(run) {
		return nil
	}
	active, err := openRecords(filepath.Join(run, "active"), boot)
	if err != nil {
		return nil
	}
	return active.Names()
}

// ErrNotKnown says that nobody can tell what runs on this host. Only another boot helps.
var ErrNotKnown = errors.New("the state of this node's services is unknown: the records of this boot are gone from the run directory, and there are no cgroups to find processes by")

// Left tells which services run that a daemon of this run directory has started.
func Left(run, boot string) (services []string) {
	for _, l := range spawn.FindLeft(boot, run) {
		if l.Service != "" {
			services = append(services, l.Service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// noteLoss finds out whether records of this boot are gone, and keeps that on file.
func (r *Runner) noteLoss(now bool) error {
	path := filepath.Join(r.o.Run, lostMark)
	if !now {
		boot, err := os.ReadFile(path)
		r.lost = err == nil && string(boot) == r.o.Boot
		return nil
	}
	r.lost = true
	if err := os.MkdirAll(r.o.Run, 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(r.o.Boot), 0o600)
}

// findLeft makes records of what runs and has none.
func (r *Runner) findLeft() error {
	if spawn.GroupParent() == "" { // a program may write over the environment that marks it
		return ErrNotKnown
	}
	for _, l := range spawn.FindLeft(r.o.Boot, r.o.Run) {
		op, isOCF := ocf.Found(l.Args, l.Env)
		var err error
		switch {
		case l.Service != "":
			r.o.Log.Warn("found an unrecorded service", "resource", l.Service, "process", l.PID)
			err = r.adoptService(l)
		case isOCF:
			r.o.Log.Warn("found an unrecorded agent", "resource", op.Name, "action", op.Action, "process", l.PID)
			op.ID, op.Timeout = "found "+op.Name+" "+op.Action, cmp.Or(op.Timeout, defaultTimeout)
			err = errors.Join(r.noteActive(op), r.records.Put(op.ID, record{Operation: &op, Boot: r.o.Boot, Process: &l.ID, Deadline: bootClock() + op.Timeout}))
		default: // a fence agent or an init script: whoever wanted that does not know of it any more
			r.o.Log.Warn("terminate an unrecorded program of an earlier daemon", "program", strings.Join(l.Args[:min(len(l.Args), 1)], ""), "process", l.PID)
			err = l.Kill()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// adoptService hands a process to its agent, and records the resource as found by a probe: its
// parameters are not known. An agent is asked before those that it builds on.
func (r *Runner) adoptService(l spawn.Left) error {
	for _, entry := range slices.Backward(r.registry()) {
		adopter, ok := r.builtins[entry.Agent].(plugin.Adopter)
		if !ok {
			continue
		}
		if adopted, err := adopter.Adopt(l); err != nil {
			return err
		} else if adopted {
			return r.active.Put(l.Service, record{Boot: r.o.Boot, Operation: &event.Operation{
				Name: l.Service, Resource: cluster.ConfiguredID(l.Service), Instance: l.Service, Agent: entry.Agent, Action: "monitor", Timeout: defaultTimeout,
			}})
		}
	}
	return fmt.Errorf("no agent adopts process %d of %s", l.PID, l.Service)
}

// repairPause is how often the run directory is looked at.
const repairPause = time.Second

// watchRecords writes records anew when they vanish, until the Runner is closed.
func (r *Runner) watchRecords() {
	for {
		select {
		case <-r.closing:
			return
		case <-cadence.Next(repairPause):
			r.repair()
		}
	}
}

func (r *Runner) repair() {
	repairs := []func() (int, error){r.records.Repair, r.active.Repair}
	for _, a := range r.builtins {
		repairs = append(repairs, a.Repair)
	}
	for _, repair := range repairs {
		n, err := repair()
		if n > 0 {
			r.o.Log.Warn("records had vanished from the run directory; they are being recreated", "directory", r.o.Run, "records", n)
		}
		if err != nil {
			r.o.Log.Error("records have vanished from the run directory: a restarted daemon would not know which services run", "directory", r.o.Run, "error", err)
		}
	}
	if r.lost {
		if err := r.noteLoss(true); err != nil {
			r.o.Log.Error("the run directory cannot be written", "error", err)
		}
	}
}
