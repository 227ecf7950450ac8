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
			if refusal := refuseSuccession(cmd.Context()); refusal != "" {
				// Earlier daemons read no refusal. They reject the format, and quote the version in their log.
				answer["refusal"], answer["format"], answer["version"] = refusal, 0, Version+" (see 'ha upgrade check')"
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

// refuseSuccession returns why this program must not take over from the daemon that has started it, or "".
// Before a reload, a daemon runs 'ha version --json' of its successor. That is the last moment for a
// refusal: a successor that exited later would get its host fenced.
func refuseSuccession(ctx context.Context) string {
	if !isChildOfDaemon() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, successionTime)
	defer cancel()
	state, err := connect().State(ctx)
	if err != nil {
		return "" // The reload may be the repair of a daemon that does not respond.
	}
	if old := upgrade.OldMembers(state); old != "" {
		return "it cannot run beside " + old
	}
	return ""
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
