package files

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"linuxha/internal/agent/check"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/status"
)

// Host is what the feature needs of the daemon. Unlike the other features, it outlives a core: a push
// that was interrupted must still be undone, and keep starts waiting.
type Host struct {
	Daemon plugin.Node
	Node   string
	Root   string // as in tree.Disk
	Dir    string // for the stored versions
	Log    *slog.Logger

	// Runtime returns nil between two cores.
	Runtime func() *Runtime
	View    func() *status.View
	// Announce records an event of this node.
	Announce func(context.Context, cluster.Event) error
	// MisleadingChecks returns why the checks of a primitive may pass although its sites do not work.
	MisleadingChecks func(ctx context.Context, node, id string) []string
}

// Runtime runs and checks this node's resources for as long as one core runs.
type Runtime struct {
	Systemd interface {
		BackEnd(ctx context.Context, unit string) (systemd.BackEnd, error)
		ReloadOrRestart(ctx context.Context, unit string, evenIfStopped bool) (reloaded, restarted bool, err error)
	}
	Checks interface {
		Runs(id string) (active, promoted bool)
		Findings() map[string]cluster.Finding
	}
	Validator interface {
		Validations(*cluster.State) map[string]check.Validation
		NoteValidation(ctx context.Context, id string, result cluster.Validation)
	}
	// ReloadUnit reloads the unit that an agent stands for, if there is one and it is active.
	ReloadUnit func(ctx context.Context, agent cluster.Agent, needsGrant bool) (reloaded bool, err error)
}

// Feature connects a Keeper to the daemon.
type Feature struct {
	host   Host
	keeper *Keeper
}

// NewFeature must be called only while no other daemon is at work on the files.
func NewFeature(host Host) *Feature {
	f := &Feature{host: host}
	f.keeper = New(Options{
		Node: host.Node, Root: host.Root, Dir: host.Dir, Log: host.Log,
		State:   f.state,
		Service: liveService{&f.host},
		Dial: func(ctx context.Context, node string) (net.Conn, error) {
			return host.Daemon.Dial(ctx, f.state().Member(node), stream.ProtocolFiles)
		},
		Announce: func(ctx context.Context, text string) {
			ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
			defer cancel()
			f.announceOrLog(ctx, cluster.Event{Kind: "node", Text: text})
		},
		Changed: func() { host.Daemon.Wake(plugin.StatusAndReports) },
	})
	return f
}

// Duties implements plugin.Feature.
func (f *Feature) Duties() plugin.Duties {
	return plugin.Duties{
		Detached: []plugin.Task{f.watch},
		Collect:  f.reportChanges,
		Servers:  map[string]plugin.Server{stream.ProtocolFiles: f.serve},
	}
}

// Hold waits until the files of a primitive are complete, and keeps them so until release is called.
func (f *Feature) Hold(ctx context.Context, primitive string) (release func(), err error) {
	return f.keeper.Hold(ctx, primitive)
}

func (f *Feature) state() *cluster.State {
	state, _ := f.host.Daemon.State()
	return state
}

func (f *Feature) reportChanges(state *cluster.State, self *cluster.Member) []cluster.Command {
	return self.SetFiles(f.keeper.Reports(state))
}

func (f *Feature) serve(ctx context.Context, conn net.Conn, peer string) {
	if state := f.state(); !state.KeepsFiles(state.Member(peer), cluster.FileSet{}) {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		f.keeper.Serve(ctx, conn)
	}()
	<-ctx.Done() // a daemon that restarts must not wait for an undo: its successor completes that
}

// watch needs no timer in a cluster without files blocks.
func (f *Feature) watch(ctx context.Context) {
	f.host.Daemon.AwaitApplied(ctx, 0)
	var scans sync.WaitGroup
	defer scans.Wait()
	var seen *cluster.State
	for active := false; ctx.Err() == nil; {
		changed := f.host.Daemon.Changed()
		if state := f.state(); state != seen {
			seen, active = state, f.keeper.Watch(ctx, &scans)
		}
		var tick <-chan time.Time
		if active {
			tick = cadence.Next(plugin.ReportPause)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-tick:
			seen = nil
		}
	}
}
