package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// A unit without a process may have started something outside its cgroup, such as containers, a virtual
// machine or a remote job. Its cgroup is always empty, so only its stop commands show that this has ended.

// evidencePath is a file that specifies what proves a unit's stop. It outlasts the daemon, and a failed stop.
func evidencePath(unit string) string { return filepath.Join("/run/ha/stop-evidence", unit) }

const (
	byEmptyCgroup  = "its empty cgroup\n"
	byStopCommands = "its stop commands\n"
	// A script has left a process that may be the service, or only a helper of what runs elsewhere.
	byBoth = "its empty cgroup and its stop commands\n"

	// These two are for a unit whose start has failed.
	byUndoneStart = "its stop commands, after a failed start\n"
	byNothing     = "nothing, because its start has left nothing\n"
)

func (m member) stopEvidence() string {
	text, _ := os.ReadFile(evidencePath(m.name)) // A unit that was not seen running has no file.
	return string(text)
}

func (m member) remainsAfterExit() bool { return m.properties["RemainAfterExit"] == true }

// noteStopEvidence looks at the units that systemd keeps active after their command has exited. A unit
// whose main process has been a server in its cgroup is judged by that until its next start. A command that
// has run for longer than startTime is a server.
func (s service) noteStopEvidence(startTime time.Duration) {
	for _, m := range s {
		known := m.stopEvidence()
		if m.state() != "active" || !m.remainsAfterExit() || m.hasEmptyStart() || known == byEmptyCgroup {
			continue
		}
		if evidence := m.presentEvidence(known, startTime); evidence != known && evidence != "" {
			_ = writeRunFile(evidencePath(m.name), evidence) // The next monitor tries again.
		}
	}
}

// presentEvidence returns "" while the command of an active unit may still fail, or detach its work.
func (m member) presentEvidence(known string, startTime time.Duration) string {
	isForking := m.text("Type") == "forking"
	commandRuns := m.properties["MainPID"] != uint32(0) && !isForking
	hasProcesses := processesOf(m.text("ControlGroup")) != nil
	switch {
	case commandRuns && m.commandAge() < startTime:
		return ""
	case m.engine() != "":
		return byStopCommands
	case commandRuns, isForking && hasProcesses:
		return byEmptyCgroup
	case hasProcesses, known == byBoth:
		return byBoth
	}
	return byStopCommands
}

// commandAge returns the time since the start of a unit's main process.
func (m member) commandAge() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // Linux always has this clock.
	began, _ := m.properties["ExecMainStartTimestampMonotonic"].(uint64)
	return time.Duration(now.Nano()) - time.Duration(began)*time.Microsecond
}

func (s service) forgetStopEvidence() {
	for _, m := range s {
		os.Remove(evidencePath(m.name))
	}
}

// failedAfterStart reports whether a failed unit had become active since its last start began.
func (m member) failedAfterStart() bool {
	startBegan, _ := m.properties["InactiveExitTimestampMonotonic"].(uint64)
	becameActive, _ := m.properties["ActiveEnterTimestampMonotonic"].(uint64)
	return m.state() == "failed" && becameActive >= startBegan
}

// These are positions in systemd's description of a command.
const (
	commandArguments = 1
	commandMayFail   = 2
	commandPID       = 7
	commandCode      = 8
	commandStatus    = 9
)

// commandResults reports whether any command of a setting such as ExecStop has ended since the unit's
// start, and whether one has failed. systemd forgets both at a daemon-reload.
func (m member) commandResults(setting string) (anyEnded, anyFailed bool) {
	const exited = int32(1) // CLD_EXITED
	commands, _ := m.properties[setting].([][]any)
	for _, c := range commands {
		if len(c) > commandStatus && c[commandCode] != int32(0) {
			anyEnded = true
			// A command that was killed has timed out.
			isExcused := c[commandMayFail] == true && c[commandCode] == exited
			anyFailed = anyFailed || c[commandStatus] != int32(0) && !isExcused
		}
	}
	return anyEnded, anyFailed
}

// stopCommandsFailed reports whether a unit has failed because of its stop commands. It also fails if its
// main process ends badly, as 'docker run' does after a successful 'docker stop'.
func (m member) stopCommandsFailed() bool {
	_, stopFailed := m.commandResults("ExecStop")
	_, cleanupFailed := m.commandResults("ExecStopPost")
	mainIsTheCause := m.commandFailed()
	if m.text("Result") == "timeout" {
		mainIsTheCause = m.properties["ExecMainStatus"] == int32(unix.SIGKILL)
	}
	return m.failedAfterStart() && (stopFailed || cleanupFailed || !mainIsTheCause)
}

func (m member) commandFailed() bool { return m.properties["ExecMainStatus"] != int32(0) }

// hasUnprovenStop reports whether a unit's stop commands have failed, and only they could vouch for its stop.
func (m member) hasUnprovenStop() bool {
	needsCommands := slices.Contains([]string{byStopCommands, byBoth}, m.stopEvidence())
	return m.remainsAfterExit() && needsCommands && m.stopCommandsFailed()
}

// repeatStopCommands runs those of a unit again, which an administrator may have repaired. systemd ignores the
// stop of a failed unit.
func (a *Agent) repeatStopCommands(ctx context.Context, m member) error {
	if err := a.startEmpty(ctx, m.name); err != nil {
		return fmt.Errorf("repeat the stop command of %s: %w", m.name, err)
	}
	if result := a.stopUnit(ctx, m); result.Code != cluster.CodeOK {
		return errors.New(result.Reason)
	}
	return a.endEmptyStart(ctx, m.name)
}

// unprovenStop returns why something that a stopped service has started may still run, or "". The stop
// need not have been the cluster's own.
func (s service) unprovenStop() string {
	for _, m := range s {
		if m.hasUnprovenStop() && m.stopEvidence() == byStopCommands {
			return fmt.Sprintf("the stop command of %s has failed (%s), so what it has started may still run; "+
				"repair that command, or end those processes and run 'systemctl reset-failed %[1]s'", m.name, m.text("Result"))
		}
	}
	return ""
}

// confirmStop returns the result of a stop whose jobs have ended. s is the service before the stop.
func (a *Agent) confirmStop(ctx context.Context, s service) event.Result {
	withoutProcess := slices.DeleteFunc(slices.Clone(s), func(m member) bool {
		return !slices.Contains([]string{byStopCommands, byBoth, byUndoneStart}, m.stopEvidence())
	})
	stopped, err := a.load(ctx, namesOf(withoutProcess))
	if err != nil {
		return failed(err)
	}
	if why := service(stopped).unprovenStop(); why != "" {
		return event.Result{Code: cluster.CodeError, Reason: why}
	}
	if why := service(stopped).mayRunInPart(); why != "" {
		return event.Result{Code: cluster.CodeHalfStarted, Reason: why}
	}
	s.forgetStopEvidence()
	return event.Result{}
}
