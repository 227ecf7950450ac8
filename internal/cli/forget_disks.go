package cli

import (
	"github.com/spf13/cobra"
)

func newForgetDisks() *cobra.Command {
	return forgetCommand("forget-disks", "forget the disks of %s?", "%s will start from the images in its definition\n", &cobra.Command{
		Use:   "forget-disks GUEST",
		Short: "Let a stopped guest start from the images in its definition, although it has used newer ones",
		Long: "After an external snapshot or a block copy, a guest starts from the images that it used last. Run this command if you have\n" +
			"merged them while it was stopped, or to return to the snapshot. No file is deleted.",
		Example: "  ha resource forget-disks mail",
	})
}
