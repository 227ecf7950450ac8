package cli

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/cli/upgrade"
	"linuxha/internal/cluster"
)

// Version is the release that this binary was built from.
var Version = "0.9.0"

func newVersion() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this binary",
		Example: "  ha version --json\n  ha --version",
		Args:    cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *asJSON {
			answer := map[string]any{"version": Version, "format": cluster.Format, "os": runtime.GOOS, "arch": runtime.GOARCH, "go": runtime.Version()}
			if refusesSuccession(cmd.Context()) {
				// A daemon rejects that format, and quotes the version in its log.
				answer["format"], answer["version"] = 0, Version+" (see 'ha upgrade check')"
			}
			return printJSON(cmd.OutOrStdout(), answer)
		}
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "ha %s %s/%s\n", Version, runtime.GOOS, runtime.GOARCH)
		return err
	}
	return cmd
}

// successionTime is well below the time for which a daemon waits for its successor's version.
const successionTime = 3 * time.Second

// refusesSuccession reports whether a daemon has started this program, which cannot run beside some member.
// Before a reload, a daemon runs 'ha version --json' of its successor. That is the last moment for a
// refusal: a successor that exited later would get its host fenced.
func refusesSuccession(ctx context.Context) bool {
	if !isChildOfDaemon() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, successionTime)
	defer cancel()
	state, err := connect().State(ctx)
	if err != nil {
		return false // The reload may be the repair of a daemon that does not respond.
	}
	return upgrade.OldMembers(state) != ""
}

// isChildOfDaemon reports whether the parent process is the one that listens on the API's socket.
func isChildOfDaemon() bool {
	conn, err := net.DialTimeout("unix", client.SocketPath(rootDir), successionTime)
	if err != nil {
		return false
	}
	defer conn.Close()
	socket, err := conn.(*net.UnixConn).File()
	if err != nil {
		return false
	}
	defer socket.Close()
	listener, err := unix.GetsockoptUcred(int(socket.Fd()), unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return false
	}
	// Both numbers are 0 for processes outside of this PID namespace.
	return listener.Pid != 0 && int(listener.Pid) == os.Getppid()
}
