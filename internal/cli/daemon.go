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

	"linuxha/internal/api/healthport"
	"linuxha/internal/compat/crm"
	"linuxha/internal/daemon"
	"linuxha/internal/host/spawn"
)

func newDaemon() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "daemon",
		Short: "Run the daemon in the foreground (normally started by systemd)",
		Long: `Run the daemon in the foreground until the node has left the cluster.

SIGTERM: the node leaves, after its services have stopped or moved. Services that are unmanaged or
in maintenance keep running, and start nowhere else until the daemon is back or the host is known to
be off.

SIGHUP: the daemon restarts itself (from a new binary, if there is one). Services are unaffected.
After SIGTERM, this cancels the shutdown. If systemd sent the SIGTERM, also run
'systemctl start --no-block ha': systemd kills a daemon that has not exited 30 minutes after
'systemctl stop', and then starts it again at once.

'systemctl restart ha' also leaves services running. If the binary is damaged or too old for the
cluster, SIGHUP is refused with a log message, and at a restart the node leaves first.

A second SIGTERM, or SIGKILL: the daemon exits at once and services keep running, so the other nodes
fence this host unless the daemon is back within moments.`,
		Example: "  ha daemon",
		Args:    cobra.NoArgs,
	}
	verbose := cmd.Flags().Bool("verbose", false, "log debug messages")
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
	sockets := healthport.Inherit()
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a log reader that exits must not end the daemon
	log, flushLog := newLog(out, verbose)
	defer flushLog()
	unprotected := spawn.ProtectSelf()
	// HA_ROOT is for the tools that agents call.
	if err := errors.Join(os.Setenv("HA_ROOT", rootDir), os.Unsetenv(leaveAgain)); err != nil {
		return err
	}
	program, err := os.Executable() // now: later it would follow a file that is moved aside
	if err != nil {
		return err
	}
	d, err := daemon.New(daemon.Options{
		Root: daemon.Root(rootDir), Version: Version, Log: log, FlushLog: flushLog, Tools: crm.Names(), HealthSockets: sockets,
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
				if err := d.HealthSockets().Store(); err != nil {
					log.Warn("the health ports are closed until the next daemon runs", "error", err)
				}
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
		e.log.Error("restart refused; the daemon keeps running", "reason", err)
		notify(e.log, sd.SdNotifyReady)
		return
	}
	e.reloading, e.stopping = true, false
	e.daemon.Stop(true)
}

func (e *ending) stop(ctx context.Context) {
	switch {
	case e.stopping:
		e.log.Warn("second signal: exiting at once; services keep running")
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
		e.log.Warn("leaving the cluster: systemd does not report whether this is a restart", "error", err)
	}
	if !restarts {
		return false
	}
	if err := e.daemon.CheckSuccessor(ctx, e.program); err != nil {
		e.log.Error("leaving the cluster: the daemon would not come back from this restart", "reason", err)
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
	return e.daemon.HealthSockets().Exec(func(variable string) error {
		return fmt.Errorf("restart: %w", spawn.Exec(e.program, os.Args, append(environment, variable)))
	})
}

// notify tells systemd, where it is there.
func notify(log *slog.Logger, state string) {
	if _, err := sd.SdNotify(false, state); err != nil {
		log.Warn("cannot notify systemd", "state", state, "error", err)
	}
}
