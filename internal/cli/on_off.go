package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// withOnOff lets the command that begins a maintenance take "on" or "off", after or before its
// name, and returns both commands. A lone "off" is still the name of a node or resource.
func withOnOff(begin, end *cobra.Command) []*cobra.Command {
	names, run := strings.Count(begin.Use, " "), begin.RunE
	example, _, _ := strings.Cut(begin.Example, "\n")
	begin.Use += " [on|off]"
	begin.Example += "\n" + example + " off"
	begin.Args = cobra.RangeArgs(names, names+1)
	begin.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if len(args) == names {
			return run(cmd, args)
		}
		if last := args[names]; last != "on" && last != "off" {
			slices.Reverse(args)
		}
		switch args[names] {
		case "on":
			return run(cmd, args[:names])
		case "off":
			cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
				if f.Changed && end.Flags().Set(f.Name, f.Value.String()) != nil {
					err = cmp.Or(err, usage("--%s cannot be used with 'off'", f.Name))
				}
			})
			if err != nil {
				return err
			}
			end.SetContext(cmd.Context())
			return end.RunE(end, args[:names])
		}
		return usage("expected 'on' or 'off', but got %q; see '%s --help'", args[0], cmd.CommandPath())
	}
	return []*cobra.Command{begin, end}
}
