package cli

import "github.com/spf13/cobra"

// newSwitchover is 'ha resource move' under the name that a DBA looks for.
func newSwitchover() *cobra.Command {
	cmd := newMove()
	cmd.Use, cmd.Short = "switchover DATABASE [NODE]", "Make a replica the primary, without losing a commit"
	cmd.Long = `Make the replica on NODE the primary, or without NODE any fit one. All sessions on the former primary
end, and it becomes a replica. This is refused, before anything stops, unless the target confirms
commits. It is the same as 'ha resource move'.`
	cmd.Example = "  ha postgres switchover db beta"
	cmd.Flag("wait").Usage = "how long to wait until it is the primary; 0: do not wait"
	move := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, _, err := databaseNamed(cmd.Context(), args[0]); err != nil {
			return err
		}
		return move(cmd, args)
	}
	return cmd
}
