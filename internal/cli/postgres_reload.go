package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func newReloadDatabase() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "reload DATABASE",
		Short: "Have all servers read their files again, such as a renewed certificate",
		Long: `Have the server on each node read its files again, such as a renewed certificate or client_ca, and show
whether that took effect. Sessions continue. A change of the postgres block needs no reload.
It exits with 3 if a server has not taken everything, and with 1 if one could not be reloaded.`,
		Example: "  ha postgres reload db",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		d, _, err := databaseNamed(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		reloads := make([]nodeReload, len(d.Copies))
		var asking sync.WaitGroup
		for i, c := range d.Copies {
			asking.Go(func() { reloads[i] = reloadCopy(cmd.Context(), d.Resource, c) })
		}
		if asking.Wait(); *asJSON {
			err = printJSON(cmd.OutOrStdout(), map[string]any{"resource": d.ID, "nodes": reloads})
		} else {
			for _, r := range reloads {
				fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n", r.Node, r.text())
			}
		}
		switch {
		case slices.ContainsFunc(reloads, func(r nodeReload) bool { return r.Error != "" }):
			return &ExitError{Code: ExitFailure}
		case slices.ContainsFunc(reloads, func(r nodeReload) bool { return len(r.NotInForce)+len(r.RestartDue) > 0 }):
			return &ExitError{Code: ExitTrouble}
		}
		return err
	}
	return cmd
}

type nodeReload struct {
	Node string `json:"node"`
	client.Reloaded
	RestartDue []string `json:"restart_due,omitempty"`
	Error      string   `json:"error,omitempty"`
}

func reloadCopy(ctx context.Context, resource string, c client.Copy) nodeReload {
	r := nodeReload{Node: c.Node, RestartDue: c.RestartDue}
	if c.State == client.CopyOffline {
		return r
	}
	switch v, err := connect().AskHost(ctx, c.Node, client.HostQuestion{Reload: resource}); {
	case err != nil:
		r.Error = strings.TrimPrefix(err.Error(), c.Node+": ")
	case v.Reloaded == nil:
		r.Error = "it runs an older version of ha; upgrade it, or run 'select pg_reload_conf()' there"
	default:
		r.Reloaded = *v.Reloaded
	}
	return r
}

func (r nodeReload) text() string {
	switch {
	case r.Error != "":
		return "failed: " + r.Error
	case !r.Running:
		return "no server is running; the next one reads the files when it starts"
	case len(r.NotInForce) > 0:
		return "reloaded, but not everything is in force\n  " + strings.Join(r.NotInForce, "\n  ")
	case len(r.RestartDue) > 0:
		return "reloaded; a restart is due for " + strings.Join(r.RestartDue, ", ")
	}
	return "reloaded and in force"
}
