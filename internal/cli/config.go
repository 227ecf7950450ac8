package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/keepalived"
	"linuxha/internal/compat/patroni"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
)

func newConfig() *cobra.Command {
	cmd := &cobra.Command{Use: "config", Short: "Show, change, compare and roll back the configuration"}
	cmd.AddCommand(newConfigShow(), newConfigCheck(), newConfigEdit(), newConfigSet(), newConfigUnset(),
		newConfigDiff(), newConfigHistory(), newConfigRollback(), newConfigConfirm())
	return cmd
}

func newConfigShow() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Print the running configuration",
		Long: `Print the running configuration. Overrides (standby, maintenance, bans, stopped or unmanaged
resources) and agents' records of which replica is current are omitted, so that a saved copy cannot
bring them back. The overrides are listed on stderr; --json and 'ha plan' show both.`,
		Example: `  ha config show > cluster.hcl      keep it in version control
  ha apply cluster.hcl              changes nothing`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		v, err := connect().Config(cmd.Context())
		if err != nil {
			return withCopy(err)
		}
		shown, err := printable(cmd, &v.Config)
		if err != nil {
			return err
		}
		v.Config = *shown
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), v)
		}
		bare := config.WithoutOverrides(&v.Config)
		_, err = cmd.OutOrStdout().Write(config.Format(bare))
		omitted := config.KeepByHand(config.WithoutAgentRecords(&v.Config), config.Editable(bare))
		printOverrides(cmd.ErrOrStderr(), "are omitted; a renamed resource or another cluster does not get them", omitted)
		return err
	}
	return cmd
}

// withCopy adds to an error where the node keeps the last configuration that it knew.
func withCopy(err error) error {
	path := daemon.Root(rootDir).Configuration()
	if _, missing := os.Stat(path); missing != nil || strings.Contains(err.Error(), path) {
		return err
	}
	return fmt.Errorf("%w\nthe last configuration known to this node is in %s", err, path)
}

func newConfigCheck() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "check FILE",
		Short:   "Check a configuration file or directory without a cluster",
		Example: "  ha config check cluster.hcl",
		Args:    cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	var vars variableFlags
	vars.add(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		doc, err := checkConfig(args[0], vars)
		var warnings []*config.Error
		if err == nil {
			warnings = doc.Warnings
		}
		if *asJSON {
			errs := config.Errors(err)
			if err != nil && errs == nil {
				return err
			}
			if printErr := printJSON(cmd.OutOrStdout(), map[string]any{"ok": err == nil, "errors": errs, "warnings": warnings}); printErr != nil {
				return printErr
			}
		}
		if err != nil {
			return err
		}
		if cfg := doc.Config; !*asJSON {
			fmt.Fprintf(cmd.OutOrStdout(), "%s is valid: %d resources, %d constraints\n", args[0], countPrimitives(cfg.Resources),
				len(cfg.Locations)+len(cfg.Colocations)+len(cfg.Orders)+len(cfg.TicketRules))
			printWarnings(cmd.ErrOrStderr(), warnings)
		}
		return nil
	}
	return cmd
}

func countPrimitives(rs []cluster.Resource) int {
	n := 0
	for i := range rs {
		if rs[i].Kind == cluster.Primitive {
			n++
		}
		n += countPrimitives(rs[i].Children)
	}
	return n
}

// printWarnings says what was accepted and does not do what one may think.
func printWarnings(stderr io.Writer, warnings []*config.Error) {
	for _, w := range warnings {
		fmt.Fprintln(stderr, "warning:", w)
	}
}

// readConfig reads a file or directory; what is wrong with it is a usage error.
func readConfig(path string, vars variableFlags) (*config.Document, error) {
	sources, err := loadConfig(path)
	if err != nil {
		return nil, &ExitError{Code: ExitUsage, Err: err}
	}
	in, err := vars.inputs()
	if err != nil {
		return nil, err
	}
	return readSources(path, sources, in)
}

func readSources(path string, sources []config.Source, in config.Inputs) (*config.Document, error) {
	for _, s := range sources {
		if err := config.CheckMarks(s); err != nil {
			return nil, unusable(path, err)
		}
	}
	doc, err := config.ReadWith(in, sources...)
	if err != nil {
		return nil, unusable(path, fmt.Errorf("%w%s", err, importHint(sources)))
	}
	return doc, nil
}

// checkConfig is readConfig, and refuses what no cluster can carry out.
func checkConfig(path string, vars variableFlags) (*config.Document, error) {
	doc, err := readConfig(path, vars)
	if err != nil {
		return nil, err
	}
	if wrong := slices.Concat(config.CheckAddresses(doc.Config), config.CheckOrders(doc.Config), config.CheckFenceDevices(doc.Config, nil)); len(wrong) > 0 {
		return nil, unusable(path, located(doc, wrong))
	}
	return doc, nil
}

// unusable refuses a configuration with all that is wrong with it.
func unusable(path string, err error) error {
	return &ExitError{Code: ExitUsage, Err: fmt.Errorf("%s is invalid (errors: %d); nothing was changed\n%w", path, len(config.Errors(err)), err)}
}

// importHint is for files that resemble those of another program. It is only a guess, so it follows
// the parser's errors, and suggests no command that writes a file.
func importHint(sources []config.Source) string {
	for _, s := range sources {
		if other := otherFormat(string(s.Text)); other != "" {
			return fmt.Sprintf("\nIf %s is %s, 'ha import' converts it, or explains what to do.", s.Name, other)
		}
	}
	return ""
}

// otherFormat says what a text is that is no configuration of ours, "" if it may be one.
func otherFormat(text string) string {
	if cib.IsCIB(text) {
		return "a CIB"
	}
	if patroni.Recognizes(text) {
		return "a configuration of Patroni"
	}
	return keepalived.Name(text)
}
