package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/agent/postgres"
	"linuxha/internal/view/status"
)

func newPsql() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "psql DATABASE [-- ARGUMENT...]",
		Short: "Open a superuser session on the primary",
		Long: "Run psql as the superuser on the primary, with the arguments after --. Run it as root on any node that has a replica or the primary.\n" +
			"It waits while the database is being created or promoted. The exit code is that of psql.",
		Example: `  ha postgres psql db
  ha postgres psql db -- -d app -c 'select count(*) from orders'`,
		Args: cobra.MinimumNArgs(1),
	}
	wait := cmd.Flags().Duration("wait", 2*time.Minute, "how long to wait for a primary; 0: do not wait")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 1 && cmd.ArgsLenAtDash() != 1 {
			return usage("put -- before the arguments for psql: ha postgres psql %s -- ...", args[0])
		}
		d, s, err := databaseNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(d.Copies, func(c client.Copy) bool { return c.Node == s.Node }) {
			return fmt.Errorf("%s keeps no copy of %s: run this on a node that does", s.Node, d.ID)
		}
		if *wait > 0 && isComing(d) {
			err = waitStatus(cmd.Context(), *wait, func(now *client.Status) bool {
				s, d = now, now.Database(args[0])
				return d == nil || !isComing(d)
			})
		}
		switch {
		case d == nil:
			return fmt.Errorf("%s: %w", args[0], errRemoved)
		case d.Primary == "" || isComing(d):
			return fmt.Errorf("%s has no primary: it is %s; see 'ha status'", d.ID, status.DatabaseLabel(d))
		case err != nil:
			return err
		}
		path, env, err := postgres.Psql(filepath.Dir(client.SocketPath(rootDir)), d.Resource, d.Primary, hostAddress(s, d.Primary))
		if err != nil {
			return err
		}
		return syscall.Exec(path, append([]string{"psql"}, args[1:]...), append(environWithout(env), env...))
	}
	return cmd
}

// isComing reports whether a database is expected to get a primary without help.
func isComing(d *client.Database) bool {
	return d.State == client.DatabaseCreating || d.State == client.DatabasePromoting
}

// hostAddress returns a node's address on the first link that reaches it.
func hostAddress(s *client.Status, node string) string {
	n := s.Nodes[slices.IndexFunc(s.Nodes, func(n client.Node) bool { return n.Name == node })]
	address := n.Addresses[max(0, slices.IndexFunc(n.Links, func(l client.Link) bool { return l.Up && !l.Blocked }))]
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// environWithout returns this process's environment without the variables that env sets.
func environWithout(env []string) []string {
	return slices.DeleteFunc(os.Environ(), func(own string) bool {
		name, _, _ := strings.Cut(own, "=")
		return slices.ContainsFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	})
}
