package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"linuxha/internal/cluster"
)

// systemd skips ExecStop after a start that has failed or was cancelled. A unit without a process may
// still have started something, such as the first of several containers. So the agent activates the unit
// without its start commands, and stops it. The stop commands then run with all settings of the unit.

// emptyStartPath has a name that comes after those of the unit's other drop-ins.
func emptyStartPath(unit string) string {
	return filepath.Join(runtimeUnits, unit+".d", "zz-linux-ha-stop.conf")
}

const emptyStartText = `# Written by ha for a moment, to run the stop commands after a failed start.
[Unit]
AssertPathExists=
ConditionPathExists=
[Service]
Type=oneshot
Restart=no
ExecCondition=
ExecStartPre=
ExecStart=
ExecStart=/bin/true
ExecStartPost=
`

// hasEmptyStart reports whether that drop-in is on the disk or in effect. Outside a stop, this means that a
// daemon has died during undoFailedStart. The unit may then be active although it runs nothing.
func (m member) hasEmptyStart() bool {
	path := emptyStartPath(m.name)
	return checkExists(path) == nil || slices.Contains(names(m.properties, "DropInPaths"), path)
}

// skipsStopCommands reports whether a unit's start was left incomplete, and its cgroup cannot show what runs.
func (m member) skipsStopCommands() bool {
	stops, _ := m.properties["ExecStop"].([][]any)
	if !m.remainsAfterExit() || len(stops) == 0 || m.stopEvidence() == byEmptyCgroup {
		return false
	}
	stopCommandsRan, _ := m.commandResults("ExecStop")
	crashed := m.commandFailed() && !stopCommandsRan
	startFailed := m.state() == "failed" && (!m.failedAfterStart() || crashed)
	return startFailed || m.state() == "activating"
}

// pendingStop returns why a service needs a stop although it may look running or stopped, or "".
func (s service) pendingStop() string {
	for _, m := range s {
		failedAfterWork := m.state() == "failed" && m.stopEvidence() == byStopCommands
		if m.hasEmptyStart() || failedAfterWork && m.skipsStopCommands() {
			return fmt.Sprintf("unit %s has failed, and its stop is incomplete", m.name)
		}
	}
	return ""
}

// undoFailedStart runs the stop commands of a stopped unit. m is the unit before its stop. confirmStop
// counts their failure only if the unit had been active, or if they time out. Whatever has failed the start,
// such as a missing file, usually fails them too, and that must not fence the host.
func (a *Agent) undoFailedStart(ctx context.Context, m member) error {
	// A unit that an earlier daemon has left active has just run its stop commands.
	wasActivated := m.runs() || a.startEmpty(ctx, m.name) == nil
	if result := a.stopUnit(ctx, m); result.Code != cluster.CodeOK {
		return errors.New(result.Reason)
	}
	stopped, err := a.properties(ctx, m.name)
	if err != nil {
		return err
	}
	if wasActivated && stopped["Result"] == "timeout" {
		if err := writeRunFile(evidencePath(m.name), byStopCommands); err != nil {
			return err
		}
	}
	if err := removeIfExists(emptyStartPath(m.name)); err != nil {
		return err
	}
	return a.reload(ctx)
}

// startEmpty makes a unit active without running its commands, or starting another unit.
func (a *Agent) startEmpty(ctx context.Context, unit string) error {
	if err := writeRunFile(emptyStartPath(unit), emptyStartText); err != nil {
		return err
	}
	if err := a.reload(ctx); err != nil {
		return err
	}
	a.resetFailed(ctx, unit)
	return a.loadJob(ctx, "start", unit, queueUnorderedStart)
}
