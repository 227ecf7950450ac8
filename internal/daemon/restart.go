package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/client"
	"linuxha/internal/host/spawn"
)

// askTime bounds each question that a daemon asks before it ends.
const askTime = 10 * time.Second

// SystemdRestarts tells whether systemd starts this daemon again as soon as it has
// ended. A stop and a restart send the same signal; only the unit's job differs.
// RestartKillSignal= would do for units of today, but not for those that earlier
// versions or administrators have written.
func SystemdRestarts(ctx context.Context) (bool, error) {
	if os.Getenv("NOTIFY_SOCKET") == "" || os.Getppid() != 1 {
		return false, nil
	}
	return hasJob(ctx, "restart")
}

// hasJob tells whether systemd has a job of that type for the unit of this process.
func hasJob(ctx context.Context, jobType string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	conn, err := dbus.NewWithContext(ctx)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	unit, err := conn.GetUnitByPID(ctx, uint32(os.Getpid()))
	if err != nil {
		return false, err
	}
	jobs, err := conn.ListJobsContext(ctx)
	return slices.ContainsFunc(jobs, func(j dbus.JobStatus) bool { return j.UnitPath == unit && j.JobType == jobType }), err
}

// restartNote exists from the end of a daemon that expects a successor until that one is ready.
func (r Root) restartNote() string { return client.RestartNote(r.Socket()) }

// noteRestart records that this daemon has left its services to a successor.
func (d *Daemon) noteRestart() {
	if err := os.WriteFile(d.root.restartNote(), nil, 0o644); err != nil {
		d.log.Warn("a stop during this restart would leave the services running", "error", err)
	}
}

// StopInterruptedRestart tells whether systemd is stopping the unit although the last daemon
// ended for a restart. Its services are still running then, and the node has not left.
func StopInterruptedRestart(ctx context.Context, root Root) (bool, error) {
	if !exists(root.restartNote()) {
		return false, nil
	}
	return hasJob(ctx, "stop")
}

// CheckSuccessor says why a program could not take over from this daemon. A daemon
// that made way for it would leave its services alone, and its host would be fenced.
func (d *Daemon) CheckSuccessor(ctx context.Context, program string) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var told struct {
		Version string `json:"version"`
		Format  int    `json:"format"`
	}
	text, err := spawn.Command(ctx, program, "version", "--json").Output()
	if err == nil {
		err = json.Unmarshal(text, &told)
	}
	if err != nil {
		return fmt.Errorf("%s does not run (%w): install it again", program, err)
	}
	if state, _ := d.State(); told.Format < state.FormatInUse() {
		return fmt.Errorf("%s is version %s, which cannot read this cluster's format %d: install %s again", program, told.Version, state.FormatInUse(), d.options.Version)
	}
	return nil
}
