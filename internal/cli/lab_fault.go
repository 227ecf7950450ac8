package cli

import (
	"github.com/spf13/cobra"

	"linuxha/internal/lab"
)

func newLabFault(o *labOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "fault",
		Short:   "Inject a fault that is not a clean crash, until 'ha lab heal'",
		Example: "  ha lab fault dead-fence host1\n  ha lab heal",
	}
	cmd.AddCommand(newLabDeadFence(o))
	return cmd
}

func newLabDeadFence(o *labOptions) *cobra.Command {
	return labAction(o, &cobra.Command{
		Use:     "dead-fence [HOST]",
		Short:   "Make the fence device of one host or of all fail every call after 2 s",
		Example: "  ha lab fault dead-fence host1",
		Args:    cobra.MaximumNArgs(1),
	}, func(l *lab.Lab, args []string) (string, error) {
		if len(args) == 0 {
			return "the fence device is dead", l.FailFence("")
		}
		return "the fence device of " + args[0] + " is dead", l.FailFence(args[0])
	})
}
