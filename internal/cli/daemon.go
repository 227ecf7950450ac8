package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"linuxha/internal/crm"
	"linuxha/internal/daemon"
	"linuxha/internal/protect"
)

func newDaemon() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "daemon",
		Short: "Run this node (systemd does it)",
		Long: `Run this node in the foreground until it has left the cluster.

SIGTERM: the node leaves; what it runs is stopped or moves away first. What is
unmanaged or in maintenance runs on, and starts nowhere else until the daemon is back
or the host is known to be off.

SIGHUP: the daemon starts itself anew (from a new binary, if there is one) while
services go on. After SIGTERM this takes the stop back. If that came from systemd, say
'systemctl start --no-block ha', too: systemd kills a daemon that has not ended 30
minutes after 'systemctl stop', and then starts it again at once.

'systemctl restart ha' leaves services running, too. If the binary is damaged, or too old
for the cluster, SIGHUP is refused in the log, and at a restart the node leaves first.

SIGTERM a second time, or SIGKILL: it ends at once and services go on, so the others
fence this host if the daemon is not back within moments.`,
		Example: "  ha daemon",
		Args:    cobra.NoArgs,
	}
	verbose := cmd.Flags().Bool("verbose", false, "log details")
	finishStop := cmd.Flags().Bool("finish-stop", false, "for the unit: leave the cluster if a stop has interrupted a restart")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *finishStop {
			if interrupted, err := daemon.StopInterruptedRestart(cmd.Context(), daemon.Root(rootDir)); err != nil {
				return fmt.Errorf("ask systemd whether the unit is being stopped: %w", err)
			} else if !interrupted {
				return nil
			}
		}
		return runDaemon(cmd.ErrOrStderr(), *verbose, *finishStop || os.Getenv(leaveAgain) != "")
	}
	return cmd
}

// leaveAgain is set in the environment of a daemon whose predecessor in this process was
// told to stop after it had announced a restart. Only the new one can still leave.
const leaveAgain = "HA_LEAVE_AFTER_RESTART"

// runDaemon runs the node; with leave, only for as long as it takes to leave the cluster.
func runDaemon(out io.Writer, verbose, leave bool) error {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a log reader that exits must not end the daemon
	log, flushLog := newLog(out, verbose)
	defer flushLog()
	unprotected := protect.Self()
	// HA_ROOT is for the tools that agents call.
	if err := errors.Join(os.Setenv("HA_ROOT", rootDir), os.Unsetenv(leaveAgain)); err != nil {
		return err
	}
	program, err := os.Executable() // now: later it would follow a file that is moved aside
	if err != nil {
		return err
	}
	d, err := daemon.New(daemon.Options{
		Root: daemon.Root(rootDir), Version: Version, Log: log, FlushLog: flushLog, Tools: crm.Names(),
		Ready: func() {
			notify(log, sd.SdNotifyReady)
			if leave {
				signals <- syscall.SIGTERM
			}
		},
		Program: program,
		Reload:  func() { signals <- syscall.SIGHUP },
	})
	if err != nil {
		return err
	}
	if unprotected != nil {
		log.Warn("the daemon is not fully protected against load on this host", "reason", unprotected)
	}
	ended := make(chan error, 1)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { ended <- d.Run(ctx) }()
	e := &ending{daemon: d, log: log, program: program, abort: cancel}
	for {
		select {
		case s := <-signals:
			if s == syscall.SIGHUP {
				e.reload(ctx)
			} else {
				e.stop(ctx)
			}
		case err := <-ended:
			if err != nil || !e.reloading {
				return err
			}
			flushLog()
			return e.again()
		}
	}
}

// ending is how signals have asked a daemon to end.
type ending struct {
	daemon  *daemon.Daemon
	log     *slog.Logger
	program string
	abort   func()

	reloading, stopping bool
}

func (e *ending) reload(ctx context.Context) {
	notify(e.log, sd.SdNotifyReloading)
	if err := e.daemon.CheckSuccessor(ctx, e.program); err != nil {
		e.log.Error("the daemon does not start anew, and goes on as it is", "reason", err)
		notify(e.log, sd.SdNotifyReady)
		return
	}
	e.reloading, e.stopping = true, false
	e.daemon.Stop(true)
}

func (e *ending) stop(ctx context.Context) {
	switch {
	case e.stopping:
		e.log.Warn("asked again: the daemon ends at once, services go on")
		e.reloading = false
		e.abort()
	case !e.reloading:
		notify(e.log, sd.SdNotifyStopping)
		e.daemon.Stop(e.comesBack(ctx))
	default:
		e.daemon.Stop(false) // a reload that still waits for a fencing must not go on to fence
	}
	e.stopping = true
}

// comesBack tells whether another daemon is sure to follow this one at once. In doubt the
// node leaves: that costs a move, where a wrong guess would have the host fenced.
func (e *ending) comesBack(ctx context.Context) bool {
	restarts, err := daemon.SystemdRestarts(ctx)
	if err != nil {
		e.log.Warn("the node leaves: systemd does not say whether this is a restart", "error", err)
	}
	if !restarts {
		return false
	}
	if err := e.daemon.CheckSuccessor(ctx, e.program); err != nil {
		e.log.Error("the node leaves: its daemon will not come back from this restart", "reason", err)
		return false
	}
	return true
}

// again runs the program anew in this process, so that whoever watches over the
// daemon sees no end of it.
func (e *ending) again() error {
	environment := os.Environ()
	if e.stopping {
		environment = append(environment, leaveAgain+"=1")
	}
	return fmt.Errorf("start anew: %w", protect.Exec(e.program, os.Args, environment))
}

// notify tells systemd, where it is there.
func notify(log *slog.Logger, state string) {
	if _, err := sd.SdNotify(false, state); err != nil {
		log.Warn("systemd was not told", "state", state, "error", err)
	}
}
