package cli

import "github.com/spf13/cobra"

func newPromoteDRBD() *cobra.Command {
	const done = "%s no longer waits for its last primary; 'ha status' shows the promotion\n"
	cmd := forgetCommand("promote-drbd", "promote %s without its last primary?", done, &cobra.Command{
		Use:   "promote CLONE --accept-loss",
		Short: "Let a DRBD copy be promoted that may lack confirmed writes",
		Long: `A clone of ocf:linbit:drbd waits for its last primary if the other copy was behind, or if DRBD has no fencing policy.
Prefer to bring that node back: the cluster then continues by itself, without loss. Otherwise this command lets the other
copy be promoted. The last primary must be off, or have stopped its copy.`,
		Example: "  ha resource promote mirror --accept-loss",
	})
	accepts := cmd.Flags().Bool("accept-loss", false, "accept that confirmed writes may be lost")
	promote := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if isDryRun, _ := cmd.Flags().GetBool("dry-run"); !*accepts && !isDryRun {
			return usage("this command can lose writes, and needs --accept-loss; for a switchover, run 'ha resource move %s'", args[0])
		}
		return promote(cmd, args)
	}
	return cmd
}
