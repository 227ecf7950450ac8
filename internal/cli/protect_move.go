package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent/mirror"
	"linuxha/internal/cli/protect"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/dircopy"
)

// This file has the steps of a protect.Move that 'ha protect' and 'ha unprotect' share.

// stopTime is how long a move waits for its service to stop. A database may first write out its cache.
const stopTime = 20 * time.Minute

// newAgentCompare is the process in which a node compares a copy with its original.
func newAgentCompare() *cobra.Command {
	return &cobra.Command{
		Use:    mirror.CompareCommand + " SOURCE TARGET",
		Short:  "Compare an unfinished copy of a directory; run by the daemon",
		Hidden: true,
		Args:   cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return mirror.Compare(cmd.Context(), dircopy.Copy{Source: args[0], Target: args[1]}, cmd.OutOrStdout())
		},
	}
}

// progress returns where a command describes its steps.
func (o *proposal) progress() io.Writer {
	if *o.asJSON {
		return o.cmd.ErrOrStderr()
	}
	return o.cmd.OutOrStdout()
}

// editConfig changes the running configuration without a question. Unless base is 0, that must have this revision.
func editConfig(ctx context.Context, base uint64, note string, edit func(*cluster.Config)) error {
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	if base != 0 && running.Revision != base {
		return errors.New("the configuration was changed meanwhile")
	}
	cfg, err := editableCopy(running)
	if err != nil {
		return err
	}
	edit(cfg)
	answer, err := give(ctx, client.Order{Do: "apply", Config: cfg, Base: running.Revision, Note: note, AllowRemoval: true})
	if err != nil {
		return err
	}
	return waitStatus(ctx, time.Minute, func(s *client.Status) bool { return s.Index >= answer.Index })
}

// resumeInterrupted starts a service that an interrupted move has left stopped, on the data that is in force.
func (o *proposal) resumeInterrupted(unit string) error {
	ctx := o.cmd.Context()
	running, err := wholeConfig(ctx)
	if err != nil {
		return err
	}
	cfg := config.OfFiles(&running.Config)
	move := protect.InterruptedMove(cfg, protect.UnitOf(cfg, unit))
	switch {
	case move == nil:
		return nil
	case move.IsStopped(cfg) && *o.dryRun:
		return fmt.Errorf("%s is stopped for a copy of its data, which was interrupted; repeat this command without --dry-run", unit)
	case move.IsStopped(cfg):
		fmt.Fprintf(o.progress(), "The copy of the data of %s was interrupted. It first starts again on %s.\n", unit, move.Node)
		return o.resume(ctx, move)
	}
	// The service may still be starting. If that does not end, the inspection says why.
	waitFor(o.cmd, protectTime, pendingWork())
	return nil
}

func (o *proposal) resume(ctx context.Context, move *protect.Move) error {
	var isPinnedToVolume bool
	edit := func(cfg *cluster.Config) {
		move.Resume(cfg)
		isPinnedToVolume = move.PinsVolume(cfg)
	}
	if err := editConfig(ctx, 0, "start "+move.Unit+" after the copy of its data", edit); err != nil {
		return err
	}
	// After a reboot, the cluster has nothing to do while a resync precedes the volume's return.
	if isPinnedToVolume {
		if err := o.awaitMounted(move); err != nil {
			return err
		}
	}
	_, err := waitFor(o.cmd, protectTime, pendingWork())
	return err
}

// awaitMounted waits until the node of a move has mounted the volume.
func (o *proposal) awaitMounted(move *protect.Move) error {
	_, err := waitFor(o.cmd, protectTime, func(ctx context.Context) ([]string, error) {
		v, err := verdictOn(ctx, config.VolumeMounts(move.Volume), "started", move.Node)
		if err != nil || v.Answer == answerYes {
			return nil, err
		}
		return []string{fmt.Sprintf("%s to be mounted on %s", move.Volume, move.Node)}, nil
	})
	return err
}

// isRunning reports whether the service of a move has started.
func isRunning(ctx context.Context, move *protect.Move) bool {
	v, err := verdictOn(ctx, move.Service, "started", "")
	return err == nil && v.Answer == answerYes
}

// moveData applies stop, has the node copy the data, and applies commit. After a failure or a signal, the
// service starts on its former data.
func (o *proposal) moveData(move *protect.Move, action client.VolumeAction, stop, commit func(*cluster.Config)) error {
	outer := o.cmd.Context()
	ctx, release := signal.NotifyContext(outer, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	o.cmd.SetContext(ctx)
	err := o.stopAndCopy(move, action, stop, commit)
	if ctx.Err() != nil && err != nil {
		err = errors.New("interrupted")
	}
	release()
	o.cmd.SetContext(outer)
	if err == nil {
		return nil
	}
	// If the commit has succeeded after all, this changes nothing.
	if resumed := o.resume(outer, move); resumed != nil {
		return fmt.Errorf("%w\n%s may still be stopped (%v); repeat this command", err, move.Unit, resumed)
	}
	return fmt.Errorf("%w\n%s has all its data on %s, but cannot fail over; repeat this command to continue", err, move.Unit, move.Node)
}

func (o *proposal) stopAndCopy(move *protect.Move, action client.VolumeAction, stop, commit func(*cluster.Config)) error {
	ctx := o.cmd.Context()
	fmt.Fprintf(o.progress(), "Stopping %s.\n", move.Unit)
	if err := editConfig(ctx, 0, "stop "+move.Unit+" to copy its data", stop); err != nil {
		return err
	}
	revision, err := o.awaitStop(move)
	if err != nil {
		return err
	}
	data := &client.VolumeData{Directories: move.Directories, Job: rand.Text(), Revision: revision}
	if err := o.followCopy(move.Node, client.VolumeRequest{ID: move.Volume, Do: action, Data: data}); err != nil {
		return err
	}
	// A start of the service would have changed the revision, so this commits only a copy that is current.
	return editConfig(ctx, revision, "use the copy of the data of "+move.Unit, commit)
}

// awaitStop returns the revision of a configuration under which the service has stopped, and cannot start.
func (o *proposal) awaitStop(move *protect.Move) (revision uint64, err error) {
	pending := pendingWork()
	var overruled bool
	_, err = waitFor(o.cmd, stopTime, func(ctx context.Context) ([]string, error) {
		if waits, err := pending(ctx); err != nil || len(waits) > 0 {
			return waits, err
		}
		state, err := connect().State(ctx)
		if err != nil {
			return nil, err
		}
		revision = state.Revision
		overruled = !move.IsStopped(&state.Config) || len(state.ActiveOn(state.Config.FindResource(move.Service))) > 0
		return nil, nil
	})
	if err == nil && overruled {
		return 0, fmt.Errorf("%s has not stopped; 'ha explain %[1]s' shows why", move.Unit)
	}
	return revision, err
}

func (o *proposal) followCopy(node string, request client.VolumeRequest) error {
	ctx := o.cmd.Context()
	shownAt := time.Now()
	for {
		answer, err := askVolume(ctx, node, request)
		if err != nil {
			return err
		}
		p := answer.Progress
		if p.Done {
			fmt.Fprintf(o.progress(), "%s is copied and compared.\n", protect.DiskSize(p.Total))
			return nil
		}
		if time.Since(shownAt) >= progressInterval && p.Total > 0 {
			step, done := "Copying", p.Copied
			if p.Compared > 0 {
				step, done = "Comparing", p.Compared
			}
			fmt.Fprintf(o.progress(), "%s: %d %% of %s\n", step, 100*done/p.Total, protect.DiskSize(p.Total))
			shownAt = time.Now()
		}
		if !cadence.Sleep(ctx, 200*time.Millisecond) {
			return ctx.Err()
		}
	}
}
