package cli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"linuxha/internal/top"
)

func newTop() *cobra.Command {
	return &cobra.Command{
		Use:   "top [WORD...]",
		Short: "Watch the cluster live: verdict, map, readiness, events, and why",
		Long: `Fill the terminal with the verdict and one of six views: what runs where and why,
the nodes, what each failure would do, past outages, events, and troubles.
Words show only the rows that have them all. ? lists the keys, and q quits.
No key changes the cluster.`,
		Example: `  ha top
  ha top site          only what concerns site
  ssh -t alpha ha top`,
		ValidArgsFunction: completeResources,
		RunE: func(cmd *cobra.Command, words []string) error {
			if !term.IsTerminal(int(os.Stdin.Fd())) || !term.IsTerminal(int(os.Stdout.Fd())) || os.Getenv("TERM") == "dumb" {
				return usage("'ha top' needs a terminal that can move its cursor (over ssh: -t); for files and programs there is 'ha status --watch', also with --json")
			}
			return top.Run(cmd.Context(), connect(), os.Stdin, os.Stdout, strings.Join(words, " "))
		},
	}
}
