package cli

import "github.com/spf13/cobra"

func newForgetDatabase() *cobra.Command {
	return forgetCommand("forget-database", "forget %s?", "%s is forgotten; its data is still on the nodes\n", &cobra.Command{
		Use:   "forget DATABASE",
		Short: "Delete the cluster's record of a removed database, so that its name can be used again",
		Long: "Delete the cluster's record of a database whose block was removed. No data is deleted, but the cluster no longer knows which\n" +
			"copy is the newest. A block of that name then creates a new database, once its data directory is empty on every node, or adopts one.",
		Example: "  ha postgres forget db",
	})
}
