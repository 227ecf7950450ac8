package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon"
	"linuxha/internal/host/platform"
)

// nodeFlags are those that both init and join have.
type nodeFlags struct {
	node       string
	links      []string
	port       uint16
	background bool
}

func (f *nodeFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.node, "node", daemon.DefaultNode(), "name of this node")
	cmd.Flags().Lookup("node").DefValue = "the host's" // shown alike everywhere
	cmd.Flags().StringArrayVar(&f.links, "link", nil, "this host's address on a link; repeat for each network, the most important first")
	cmd.Flags().Uint16Var(&f.port, "port", daemon.DefaultPort, "UDP and TCP port of this node")
	cmd.Flags().BoolVar(&f.background, "daemon", false, "run the daemon in the background, without systemd")
}

// notBroughtUp reports why init or join has changed nothing. A repetition is a success. It does
// not start the daemon, which somebody may have stopped on purpose.
func notBroughtUp(cmd *cobra.Command, asJSON bool, err error) error {
	if _, ok := errors.AsType[*daemon.InputError](err); ok {
		return usage("%w", err)
	}
	node, repeated := errors.AsType[*daemon.AlreadyNode](err)
	if !repeated {
		return err
	}
	running := daemon.Running(daemon.Root(rootDir))
	if !running {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: the daemon is not running; start it with 'systemctl enable --now ha' or '%s'\n", haCommand("daemon"))
	}
	if node.Unconfirmed {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: no other node with quorum has responded, so it is unknown whether this node is still a member")
	}
	if asJSON {
		return printJSON(cmd.OutOrStdout(), map[string]any{"cluster": node.Cluster, "node": node.Node, "links": node.Links, "started": running, "changed": false})
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%v; nothing was changed\n", node)
	return nil
}

// repeatHelp is part of the help of init and join.
const repeatHelp = `

Repeated with the same arguments, the command succeeds and changes nothing ("changed":
false with --json). With other arguments it fails and changes nothing.`

// start has the daemon run, and tells whether it does; where nothing starts it
// by itself, it says what to type.
func (f *nodeFlags) start(cmd *cobra.Command) (bool, error) {
	for _, lack := range platform.CheckHost(cmd.Context()) { // no refusal: a distribution may have backported enough
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", lack)
	}
	root := daemon.Root(rootDir)
	if f.background {
		return true, daemon.StartBackground(cmd.Context(), root)
	}
	started, err := daemon.StartService(cmd.Context(), root)
	if err != nil || started {
		return started, err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "the daemon was not started, because systemd does not manage this node; start it with: %s\n", haCommand("daemon"))
	return false, nil
}

// haCommand is a command as it has to be typed for this node.
func haCommand(args ...string) string {
	words := []string{"ha"}
	if rootDir != "" {
		words = append(words, "--root", rootDir)
	}
	return strings.Join(append(words, args...), " ")
}

func newInit() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init --name CLUSTER --link ADDRESS...",
		Short: "Create a cluster with this host as its first node",
		Long: `Create a cluster with this host as its first node, including its certificate authority (CA), keys
and initial configuration. On a host with systemd, the daemon is started and enabled at boot. The
join command for the next node is printed.

If it replaces a former cluster, first stop ha on all hosts of that cluster, and empty /var/lib/ha
and /etc/ha there. Otherwise they may start its services again.` + repeatHelp,
		Example: "  ha init --name web --link 10.0.0.1 --link 10.1.0.1",
		Args:    cobra.NoArgs,
	}
	var flags nodeFlags
	flags.add(cmd)
	name := cmd.Flags().String("name", "", "name of the cluster")
	detection := cmd.Flags().String("detection", "normal", "failure detection: extreme, fast, normal or patient")
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		preset, ok := cluster.Presets[*detection]
		if !ok {
			return usage("--detection %q: use extreme, fast, normal or patient", *detection)
		}
		invitation, err := daemon.Init(daemon.Root(rootDir), daemon.InitOptions{
			Cluster: *name, Node: flags.node, Links: flags.links, Port: flags.port, Version: Version, Detection: cluster.Detection{Preset: preset.Preset},
		})
		if err != nil {
			return notBroughtUp(cmd, *asJSON, err)
		}
		started, err := flags.start(cmd)
		if err != nil {
			return err
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"cluster": *name, "node": flags.node, "token": invitation.Token, "join": invitation.Join, "started": started, "changed": true})
		}
		fmt.Fprintf(cmd.OutOrStdout(), "cluster %s was created, %s is its first node\n\n", *name, flags.node)
		fmt.Fprintf(cmd.OutOrStdout(), "to add a node, run this on it within %s:\n  %s\n\n'%s' creates a token for each further node\n", daemon.TokenValid, invitation.Join, haCommand("token"))
		return nil
	}
	return cmd
}
