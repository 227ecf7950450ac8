package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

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

// skipsStopCommands reports whether a unit's start was left incomplete, and its cgroup cannot show what runs.
func (m member) skipsStopCommands() bool {
	stops, _ := m.properties["ExecStop"].([][]any)
	if !m.remainsAfterExit() || len(stops) == 0 || m.stopEvidence() == byEmptyCgroup {
		return false
	}
	commandFailed := m.properties["ExecMainStatus"] != int32(0)
	startFailed := m.state() == "failed" && (!m.failedAfterStart() || commandFailed)
	return startFailed || m.state() == "activating"
}

// undoFailedStart runs the stop commands of a stopped unit. m is the unit before its stop. Their result
// counts only if the unit is known to work outside its cgroup: the script of an ordinary server often
// fails if there is nothing to stop, and that must not fence the host.
func (a *Agent) undoFailedStart(ctx context.Context, m member) error {
	resultCounts := m.stopEvidence() == byStopCommands || m.engine() != ""
	if resultCounts {
		if err := writeRunFile(evidencePath(m.name), byStopCommands); err != nil {
			return err
		}
	}
	err := a.startEmpty(ctx, m.name)
	if result := a.stopUnit(ctx, m); result.Code != cluster.CodeOK {
		return errors.New(result.Reason)
	}
	if err != nil && resultCounts {
		return fmt.Errorf("run the stop commands of %s after its failed start: %w", m.name, err)
	}
	return nil
}

// startEmpty makes a unit active without running its commands, or starting another unit.
func (a *Agent) startEmpty(ctx context.Context, unit string) error {
	if err := writeRunFile(emptyStartPath(unit), emptyStartText); err != nil {
		return err
	}
	err := a.reload(ctx)
	if err == nil {
		a.resetFailed(ctx, unit)
		err = a.loadJob(ctx, "start", unit, queueUnorderedStart)
	}
	return errors.Join(err, a.removeEmptyStart(ctx, unit))
}

// removeEmptyStart also precedes each start, in case a daemon was killed during startEmpty.
func (a *Agent) removeEmptyStart(ctx context.Context, unit string) error {
	if checkExists(emptyStartPath(unit)) != nil {
		return nil
	}
	if err := removeIfExists(emptyStartPath(unit)); err != nil {
		return err
	}
	return a.reload(ctx)
}
