package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register/witness"
)

func newWitness() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "witness",
		Short: "Run a witness server, the tie-breaker of two-node clusters",
		Long: `A witness server keeps the tie-breaker records of up to ` + fmt.Sprint(witness.MaxClusters) + ` two-node clusters. It is not a member of
any of them. Run it, and these commands, on a machine that does not fail together with their nodes.
Its data is in ` + witness.Directory + `.`,
		Example: "  ha witness serve\n  ha witness add web",
	}
	cmd.AddCommand(newWitnessServe(), newWitnessAdd(), newWitnessRotate(), newWitnessList(), newWitnessRemove())
	return cmd
}

func openWitness(open func(dir string) (*witness.Store, error)) (*witness.Store, error) {
	store, err := open(filepath.Join(rootDir, witness.Directory))
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w; run this as root", err)
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("this host is not a witness server (%w); 'ha witness add' makes it one", err)
	}
	return store, err
}

func newWitnessServe() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "serve",
		Short:   "Run the witness server in the foreground",
		Long:    "Run the witness server in the foreground. 'systemctl enable --now ha-witness' runs it as a service.",
		Example: "  ha witness serve --listen 10.0.5.9:6941",
		Args:    cobra.NoArgs,
	}
	address := cmd.Flags().String("listen", fmt.Sprintf(":%d", tiebreaker.WitnessPort), "`ADDRESS:PORT` to listen on; without an address, on all")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if _, port, err := net.SplitHostPort(*address); err != nil || port == "" {
			return usage("--listen needs ADDRESS:PORT or :PORT, not %q", *address)
		}
		listener, err := net.Listen("tcp", *address)
		if err != nil {
			return err
		}
		defer listener.Close()
		store, err := openWitness(witness.OpenOrCreate)
		if err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		signal.Ignore(syscall.SIGPIPE) // a log reader that exits must not end the server
		log, flushLog := newLog(cmd.ErrOrStderr(), false)
		defer flushLog()
		log.Info("the witness server is listening", "address", listener.Addr())
		notify(log, sd.SdNotifyReady)
		return witness.Serve(ctx, listener, store, log)
	}
	return cmd
}

func newWitnessAdd() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add CLUSTER",
		Short: "Print a new token for a cluster",
		Long: `Print a new token for a cluster. It works at once, and cannot be shown again.
CLUSTER is a label of your choice. Give each cluster its own token.`,
		Example: "  ha witness add web > web.token",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := args[0]
		if err := witness.CheckName(name); err != nil {
			return usage("%w", err)
		}
		store, err := openWitness(witness.OpenOrCreate)
		if err != nil {
			return err
		}
		if _, err := keepPrivate(cmd); err != nil {
			return err
		}
		token, err := store.Add(cmd.Context(), name)
		if errors.Is(err, witness.ErrExists) {
			return fmt.Errorf("%s has a token already; to replace it, run 'ha witness rotate %[1]s'", name)
		} else if err != nil {
			return err
		}
		if err := printWitnessToken(cmd, name, token, *asJSON); err != nil { // the token is lost
			return errors.Join(err, store.Remove(cmd.Context(), name))
		}
		return nil
	}
	return cmd
}

func printWitnessToken(cmd *cobra.Command, name, token string, asJSON bool) error {
	if asJSON {
		return printJSON(cmd.OutOrStdout(), map[string]string{"name": name, "token": token})
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), token)
	return err
}

func witnessError(name string, err error) error {
	if errors.Is(err, witness.ErrUnknown) {
		return usage("there is no cluster %.80q; see 'ha witness list'", name)
	}
	return err
}

func newWitnessRotate() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate CLUSTER",
		Short: "Replace a cluster's token without interrupting its tie-breaker",
		Long: `Print a new token for the same records. Replace the token file on both nodes with it, then run this
command with --finish. Until then, the old token works too.`,
		Example: "  ha witness rotate web > web.token\n  ha witness rotate web --finish",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	finish := cmd.Flags().Bool("finish", false, "revoke all tokens of the cluster but the newest")
	force := cmd.Flags().Bool("force", false, "print another token although a rotation is unfinished")
	cmd.MarkFlagsMutuallyExclusive("force", "finish")
	cmd.MarkFlagsMutuallyExclusive("json", "finish")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := args[0]
		store, err := openWitness(witness.Open)
		if err != nil {
			return err
		}
		if *finish {
			if err = store.FinishRotation(cmd.Context(), name); err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "revoked the older tokens of %s\n", name)
			}
			return witnessError(name, err)
		}
		if _, err := keepPrivate(cmd); err != nil {
			return err
		}
		deliver := func(token string) error { return printWitnessToken(cmd, name, token, *asJSON) }
		return witnessError(name, store.Rotate(cmd.Context(), name, *force, deliver))
	}
	return cmd
}

func newWitnessList() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the clusters that have a token, and when each last wrote",
		Example: "  ha witness list",
		Args:    cobra.NoArgs,
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		store, err := openWitness(witness.Open)
		if err != nil {
			return err
		}
		clusters, err := store.List(cmd.Context())
		if err != nil {
			return err
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), clusters)
		}
		table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "CLUSTER\tRECORDS\tLAST WRITE")
		for _, c := range clusters {
			last := "never"
			if !c.LastWrite.IsZero() {
				last = c.LastWrite.Local().Format(time.DateTime)
			}
			fmt.Fprintf(table, "%s\t%d\t%s\n", c.Name, c.Records, last)
		}
		return table.Flush()
	}
	return cmd
}

func newWitnessRemove() *cobra.Command {
	return &cobra.Command{
		Use:   "remove CLUSTER",
		Short: "Revoke a cluster's token and delete its records",
		Long: `Revoke a cluster's token and delete its records, at once. A cluster that still uses the token
loses its tie-breaker, as if this server had failed.`,
		Example: "  ha witness remove web",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := openWitness(witness.Open)
			if err != nil {
				return err
			}
			if err := store.Remove(cmd.Context(), args[0]); err != nil {
				return witnessError(args[0], err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "removed %s\n", args[0])
			return nil
		},
	}
}
