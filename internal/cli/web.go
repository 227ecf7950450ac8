package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon"
)

func newWeb() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "web",
		Short: "Print a sign-in URL for the web UI",
		Long: `Print a URL that opens the web UI and signs you in, with your own role or a lower one. It works
once, within ten minutes. Every node serves the web UI on port 694.

With --relay, this command serves the web UI on 127.0.0.1 until it is interrupted, and forwards
requests to the nodes. Use that through ssh, or on your own machine with HA_SERVER. The browser then
needs no route to the nodes, and shows no certificate warning.`,
		Example: `  ha web
  ha web --role viewer --for 30d                            for a wall display
  ssh -t -L 6940:127.0.0.1:6940 alpha sudo ha web --relay
  ha web --lab lab                                          the cluster of 'ha lab up'`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	role := cmd.Flags().String("role", "", "viewer, operator or admin (default: your own)")
	lasts := addPeriod(cmd, "for", "end the session after this time, at most 30d (default 12h)")
	relay := cmd.Flags().Bool("relay", false, "serve the web UI on 127.0.0.1 until interrupted")
	port := cmd.Flags().Uint16("port", relayPort, "port of the relay; 0: any free port")
	labName := cmd.Flags().String("lab", "", "relay the web UI of the lab with this `name`")
	cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions([]string{"viewer", "operator", "admin"}, cobra.ShellCompDirectiveNoFileComp))
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
		defer stop()
		asked := client.SignIn{Role: cluster.AccessRole(*role), For: *lasts}
		if asked.Role != "" && !slices.Contains(cluster.AccessRoles, asked.Role) {
			return usage("there is no role %q; use viewer, operator or admin", *role)
		}
		var e *entrance
		if *labName != "" {
			e, err = labEntrance(ctx, *labName, asked)
		} else {
			e, err = clusterEntrance(ctx, asked)
		}
		if err != nil {
			return err
		}
		if !*relay && *labName == "" && !cmd.Flags().Changed("port") {
			e.findNode(ctx)
			return e.print(cmd, *asJSON, e.explainCertificate)
		}
		l, err := e.listen(*port)
		if err != nil {
			return err
		}
		if err := e.print(cmd, *asJSON, func(w io.Writer) { explainRelay(w, l) }); err != nil {
			return err
		}
		return e.relay().Serve(ctx, l)
	}
	return cmd
}

// entrance is a browser's way into a cluster.
type entrance struct {
	URL         string `json:"url"`
	Fingerprint string `json:"fingerprint,omitempty"` // SHA-256 of the certificate that the browser will see
	*client.Code

	nodes  []client.Node
	remote client.Remote // how they are reached; without any right
}

func clusterEntrance(ctx context.Context, asked client.SignIn) (*entrance, error) {
	status, err := connect().Status(ctx)
	if err != nil {
		return nil, err
	}
	e := &entrance{nodes: status.Nodes, remote: client.Remote{Authority: daemon.Root(rootDir).Authority()}}
	if servers := os.Getenv("HA_SERVER"); servers != "" {
		e.remote = client.Remote{Nodes: strings.Split(servers, ","), Authority: os.Getenv("HA_AUTHORITY")}
	}
	e.Code, err = connect().SignIn(ctx, asked)
	return e, err
}

// addresses are those to try for a node. The one that has made the code was reached by HA_SERVER, if that is set.
func (e *entrance) addresses(node string) []string {
	if node == e.Node && e.remote.Nodes != nil {
		return e.remote.Nodes
	}
	for _, n := range e.nodes {
		if n.Name == node {
			return n.Addresses
		}
	}
	return nil
}

func (e *entrance) connect(ctx context.Context, addresses ...string) (net.Conn, error) {
	remote := e.remote
	remote.Nodes = addresses
	return remote.Connect(ctx, "h2")
}

// setOrigin puts the code behind the '#', which browsers send to no server.
func (e *entrance) setOrigin(origin string) { e.URL = origin + "/#code=" + e.Code.Code }

// findNode chooses the first address that answers. That by which ssh has come is the likeliest
// to be reached from the user's machine.
func (e *entrance) findNode(ctx context.Context) {
	addresses := slices.Clone(e.addresses(e.Node))
	if ssh := strings.Fields(os.Getenv("SSH_CONNECTION")); len(ssh) == 4 {
		if i := slices.IndexFunc(addresses, func(a string) bool { return strings.HasPrefix(client.WithPort(a), net.JoinHostPort(ssh[2], "")) }); i > 0 {
			addresses[0], addresses[i] = addresses[i], addresses[0]
		}
	}
	e.setOrigin("https://" + client.WithPort(cmp.Or(append(addresses, e.Node)...)))
	for _, address := range addresses {
		if conn, err := e.connect(ctx, address); err == nil {
			e.setOrigin("https://" + client.WithPort(address))
			e.Fingerprint = fmt.Sprintf("%x", sha256.Sum256(conn.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw))
			conn.Close()
			return
		}
	}
}

// print leaves the address alone on standard output, for a program to open it.
func (e *entrance) print(cmd *cobra.Command, asJSON bool, explain func(io.Writer)) error {
	if _, err := keepPrivate(cmd); err != nil {
		return err
	}
	if asJSON {
		return printJSON(cmd.OutOrStdout(), e)
	}
	fmt.Fprintln(cmd.OutOrStdout(), e.URL)
	fmt.Fprintf(cmd.ErrOrStderr(), "\nThis URL works once, within %.0f minutes. It signs you in as %s (%s) until %s.\n",
		api.CodeTime.Minutes(), e.Person, e.Role, e.Expires.Local().Format(time.DateTime))
	explain(cmd.ErrOrStderr())
	return nil
}

func (e *entrance) explainCertificate(w io.Writer) {
	if e.Fingerprint != "" {
		fmt.Fprintf(w, "\nThe browser will warn about the cluster's own certificate. Continue if it shows this SHA-256 fingerprint:\n  %s\n", e.Fingerprint)
	}
	fmt.Fprintf(w, "\nTo avoid that warning, or if you reach %[1]s only by ssh:\n  ssh -t -L %[2]d:127.0.0.1:%[2]d %[1]s sudo ha web --relay\n", e.Node, relayPort)
}
