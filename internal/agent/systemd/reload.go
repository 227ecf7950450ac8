package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// forkingServers start new workers at each reload. Their units only send a signal, so systemd reports
// success even if the server keeps its old configuration, as when a new port is in use.
var forkingServers = []string{"nginx", "openresty", "angie", "haproxy"}

const (
	workerWait = 10 * time.Second
	workerPoll = 200 * time.Millisecond
)

// ReloadIfActive has a unit read its files again, unless it is down or has no reload.
func (a *Agent) ReloadIfActive(ctx context.Context, name string) (reloaded bool, err error) {
	unit := Unit(name)
	properties, err := a.properties(ctx, unit)
	if state, _ := properties["ActiveState"].(string); err != nil || down(state) || properties["CanReload"] != true {
		return false, err
	}
	before, began := workers(properties), time.Now()
	if result := a.job(ctx, "reload", unit, queueReload); result.Code != cluster.CodeOK {
		return false, errors.New(result.Reason)
	}
	if len(before) > 0 {
		// The job has parsed the configuration too, so its duration allows for a large one.
		err = a.awaitNewWorker(ctx, unit, before, workerWait+3*time.Since(began))
	}
	return err == nil, err
}

// queueReload never replaces another job, which may be the cluster's own stop.
func queueReload(conn *dbus.Conn, ctx context.Context, unit, _ string, done chan<- string) (int, error) {
	return conn.ReloadUnitContext(ctx, unit, "fail", done)
}

// workers returns those of a unit that runs one of forkingServers.
func workers(properties map[string]any) []int {
	pid, _ := properties["MainPID"].(uint32)
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)) // it may have ended
	if !slices.Contains(forkingServers, strings.TrimSpace(string(name))) {
		return nil
	}
	return spawn.Children(int(pid))
}

// awaitNewWorker waits until it has seen a new worker twice, since one that fails exits at once.
func (a *Agent) awaitNewWorker(ctx context.Context, unit string, before []int, limit time.Duration) error {
	seen := map[int]bool{}
	for range limit / workerPoll {
		properties, err := a.properties(ctx, unit)
		if err != nil {
			return err
		}
		if state, _ := properties["ActiveState"].(string); down(state) { // its next start waits for the push
			return fmt.Errorf("%s has stopped during the reload; see 'ha events' and its error log there", unit)
		}
		for _, pid := range workers(properties) {
			if seen[pid] {
				return nil
			}
			seen[pid] = !slices.Contains(before, pid)
		}
		time.Sleep(workerPoll)
	}
	return fmt.Errorf("%s has rejected the reload: it has started no new worker; see its error log there (is a new port in use?)", unit)
}
