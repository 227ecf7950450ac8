package systemd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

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
		mayHaveWorked := m.stopEvidence() == byStopCommands || isHeld(s[0].name)
		failedAfterWork := m.state() == "failed" && mayHaveWorked
		if m.hasEmptyStart() || failedAfterWork && m.skipsStopCommands() {
			return fmt.Sprintf("unit %s has failed, and its stop is incomplete", m.name)
		}
	}
	return ""
}

// isHalfStarted reports whether the stop commands have failed to undo a unit's failed start.
func (m member) isHalfStarted() bool {
	return m.state() == "failed" && m.stopEvidence() == byUndoneStart
}

// mayRunInPart returns why a stopped service may have left a part outside its cgroup, or "". The doubt is
// enough to block the service, but not to fence its node.
func (s service) mayRunInPart() string {
	for _, m := range s {
		switch {
		case m.isHalfStarted():
			return fmt.Sprintf("both the start and the stop command of %s have failed, so a part of it may run; "+
				"repair the stop command, or end that part and run 'systemctl reset-failed %[1]s'", m.name)
		case m.stopEvidence() == byBoth && m.stopCommandsFailed():
			return fmt.Sprintf("the stop command of %s has failed, so a part of it may run outside the unit; "+
				"repair the stop command, or end that part and run 'systemctl reset-failed %[1]s'", m.name)
		}
	}
	return ""
}

// isSetupFailure reports whether an exit status is one by which systemd tells that it could not execute a
// command, for example for lack of the program, its user or its directory. See systemd.exec(5).
func isSetupFailure(status any) bool {
	number, _ := status.(int32)
	return number >= 200 && number <= 245
}

// startedNothing reports whether a failed unit is known to have run none of its start commands. Those of
// ExecStartPre must leave nothing running. After a daemon-reload, only the status of the main process is known.
func (m member) startedNothing() bool {
	commands, _ := m.properties["ExecStart"].([][]any)
	if m.state() != "failed" || len(commands) == 0 {
		return false
	}
	if len(commands) == 1 && isSetupFailure(m.properties["ExecMainStatus"]) {
		return true
	}
	wasExecuted := func(c []any) bool { return c[commandPID] != uint32(0) && !isSetupFailure(c[commandStatus]) }
	if slices.ContainsFunc(commands, wasExecuted) {
		return false
	}
	_, preparationFailed := m.commandResults("ExecStartPre")
	return preparationFailed || m.text("Result") == "resources" || isSetupFailure(commands[0][commandStatus])
}

// stopsMainProcess reports whether a stop command addresses the unit's main process, which is then its server.
func (m member) stopsMainProcess() bool {
	commands, _ := m.properties["ExecStop"].([][]any)
	return slices.ContainsFunc(commands, func(c []any) bool {
		arguments, _ := c[commandArguments].([]string)
		return strings.Contains(strings.Join(arguments, " "), "MAINPID")
	})
}

// noteHarmlessFailures records the units whose failed start has left nothing outside their cgroup.
func (s service) noteHarmlessFailures() {
	for _, m := range s {
		isUndecided := m.skipsStopCommands() && m.stopEvidence() == "" && !m.hasEmptyStart()
		if isUndecided && (m.startedNothing() || m.stopsMainProcess()) {
			_ = writeRunFile(evidencePath(m.name), byNothing) // Without it, the stop commands count.
		}
	}
}

// undoFailedStart runs the stop commands of a stopped unit, and records how confirmStop is to judge their
// failure. m is the unit before its stop.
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
	// After a restart by hand, the evidence is that of the run before. Its stop may have failed, so even a
	// start that has executed nothing is no proof.
	restartHasFailed := m.skipsStopCommands() && !m.failedAfterStart() && m.stopEvidence() != byNothing
	switch {
	case wasActivated && stopped["Result"] == "timeout":
		err = writeRunFile(evidencePath(m.name), byStopCommands)
	case m.stopEvidence() == "", restartHasFailed:
		err = writeRunFile(evidencePath(m.name), byUndoneStart)
	}
	if err != nil {
		return err
	}
	return a.endEmptyStart(ctx, m.name)
}

// endEmptyStart gives a unit its own start commands back.
func (a *Agent) endEmptyStart(ctx context.Context, unit string) error {
	if err := removeIfExists(emptyStartPath(unit)); err != nil {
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
