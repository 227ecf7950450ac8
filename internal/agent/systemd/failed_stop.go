package systemd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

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
)

func (m member) stopEvidence() string {
	text, _ := os.ReadFile(evidencePath(m.name)) // A unit that was not seen running has no file.
	return string(text)
}

func (m member) remainsAfterExit() bool { return m.properties["RemainAfterExit"] == true }

// noteStopEvidence looks at the units that systemd keeps active after their command has exited. A unit
// that has left a process in its cgroup is judged by that until its next start, because the stop script
// of a server that has died often fails.
func (s service) noteStopEvidence() {
	for _, m := range s {
		known := m.stopEvidence()
		if m.state() != "active" || !m.remainsAfterExit() || known == byEmptyCgroup {
			continue
		}
		if evidence := m.presentEvidence(); evidence != known && evidence != "" {
			_ = writeRunFile(evidencePath(m.name), evidence) // The next monitor tries again.
		}
	}
}

// presentEvidence returns "" while the start command of an active unit runs, which may be a server or not.
func (m member) presentEvidence() string {
	commandRuns := m.properties["MainPID"] != uint32(0) && m.text("Type") != "forking"
	switch {
	case m.engine() != "":
		return byStopCommands
	case commandRuns:
		return ""
	case processesOf(m.text("ControlGroup")) != nil:
		return byEmptyCgroup
	}
	return byStopCommands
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

// unprovenStop returns why something that a stopped service has started may still run, or "". The stop
// need not have been the cluster's own.
func (s service) unprovenStop() string {
	for _, m := range s {
		if m.remainsAfterExit() && m.failedAfterStart() && m.stopEvidence() == byStopCommands {
			return fmt.Sprintf("the stop command of %s has failed (%s), so what it has started may still run; "+
				"end that, and run 'systemctl reset-failed %[1]s'", m.name, m.text("Result"))
		}
	}
	return ""
}

// confirmStop returns the result of a stop whose jobs have ended. s is the service before the stop.
func (a *Agent) confirmStop(ctx context.Context, s service) event.Result {
	withoutProcess := slices.DeleteFunc(slices.Clone(s), func(m member) bool { return m.stopEvidence() != byStopCommands })
	stopped, err := a.load(ctx, namesOf(withoutProcess))
	if err != nil {
		return failed(err)
	}
	if why := service(stopped).unprovenStop(); why != "" {
		return event.Result{Code: cluster.CodeError, Reason: why}
	}
	s.forgetStopEvidence()
	return event.Result{}
}
