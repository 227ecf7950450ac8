package cli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"linuxha/internal/cli/top"
)

func newTop() *cobra.Command {
	return &cobra.Command{
		Use:   "top [WORD...]",
		Short: "Watch the cluster live: health, placement, readiness and events",
		Long: `Show the health status and one of six views: resource placement, nodes, readiness, past outages,
events and problems. Only rows that contain every WORD are shown. ? lists the keys, and q quits. No
key changes the cluster.`,
		Example: `  ha top
  ha top site          only rows that contain site
  ssh -t alpha ha top`,
		RunE: func(cmd *cobra.Command, words []string) error {
			if !term.IsTerminal(int(os.Stdin.Fd())) || !term.IsTerminal(int(os.Stdout.Fd())) || os.Getenv("TERM") == "dumb" {
				return usage("'ha top' needs an interactive terminal (with ssh, use -t); for files and scripts, use 'ha status --watch', optionally with --json")
			}
			return top.Run(cmd.Context(), connect(), os.Stdin, os.Stdout, strings.Join(words, " "))
		},
	}
}
