// Package drbd watches the DRBD resources that run under the agent ocf:linbit:drbd. That agent and DRBD's
// fence-peer handler keep an outdated copy from promotion only if the handler is configured, is called,
// and succeeds at its one attempt. This package completes their work, and reports what they lack.
package drbd

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// commandTime bounds one run of a program.
const commandTime = 20 * time.Second

// Watcher is the feature, for one run of a core.
type Watcher struct {
	daemon  plugin.Node
	log     *slog.Logger
	reports atomic.Pointer[map[string]cluster.DRBDReport] // by primitive; nil before the first inspection
}

// New starts nothing.
func New(daemon plugin.Node, log *slog.Logger) *Watcher { return &Watcher{daemon: daemon, log: log} }

// Duties implements plugin.Feature. DRBD's tools can hang together with a disk.
func (w *Watcher) Duties() plugin.Duties {
	return plugin.Duties{Detached: []plugin.Task{w.keepFences, w.keepInspecting}, Collect: w.collect}
}

// await returns once the configuration has DRBD resources, or with none when ctx ends.
func (w *Watcher) await(ctx context.Context) []cluster.DRBDMirror {
	for seen := (*cluster.State)(nil); ctx.Err() == nil; {
		changed := w.daemon.Changed()
		state, _ := w.daemon.State()
		if seen == nil || state.ReconfiguredSince(seen) {
			if mirrors := cluster.DRBDMirrors(state); mirrors != nil {
				return mirrors
			}
		}
		seen = state
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

// run returns the standard output of a program.
func run(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	output, complaint := &spawn.Head{Limit: 1 << 20}, &spawn.Head{Limit: 200}
	if err := spawn.Run(ctx, spawn.Job{Args: args, Stdout: output, Stderr: complaint}); err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(complaint.String()))
	}
	return output.String(), nil
}
