package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

const ownFileHelp = "The next 'ha apply' of a file overwrites this change, so add it to that file too."

// filesText is a configuration as a file would have it.
func filesText(cfg *cluster.Config) []byte { return config.Format(config.OfFiles(cfg)) }

func newConfigSet() *cobra.Command {
	return pathCommand(&cobra.Command{
		Use:   "set PATH=VALUE...",
		Short: "Change individual values of the running configuration",
		Long: `Change values of the running configuration atomically, with the same checks, plan and confirmation
as 'ha apply'. A path consists of the names that lead to the value in 'ha config show'; missing
blocks are created. A value is a string, unless it is written as a list, a map or file("PATH").

` + ownFileHelp,
		Example: `  ha config set cluster.no_quorum=freeze
  ha config set resource.web.params.port=81 resource.web.op.monitor.interval=5s
  ha config set resource.mail.agent=systemd:postfix group.site.members='["vip", "web", "mail"]'`,
	}, func(text []byte, path, value string, given bool) ([]byte, error) {
		if !given {
			return nil, errors.New("the value is missing: write PATH=VALUE")
		}
		return config.Set(text, path, value)
	})
}

func newConfigUnset() *cobra.Command {
	return pathCommand(&cobra.Command{
		Use:     "unset PATH...",
		Short:   "Remove values or blocks from the running configuration",
		Long:    "Remove values or whole blocks, named as for 'ha config set'.\n\n" + ownFileHelp,
		Example: "  ha config unset resource.web.meta.migration_threshold\n  ha config unset resource.mail location.mail-on-alpha",
	}, func(text []byte, path, _ string, given bool) ([]byte, error) {
		if given {
			return nil, errors.New("give the path without a value")
		}
		return config.Unset(text, path)
	})
}

// pathCommand completes a command that edits the text of the configuration by each argument.
func pathCommand(cmd *cobra.Command, edit func(text []byte, path, value string, given bool) ([]byte, error)) *cobra.Command {
	cmd.Args = cobra.MinimumNArgs(1)
	o := addProposal(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		running, err := wholeConfig(cmd.Context())
		if err != nil {
			return err
		}
		text := filesText(&running.Config)
		known, hints := config.Paths(text), ""
		for _, arg := range args {
			path, value, given := strings.Cut(arg, "=")
			if text, err = edit(text, path, value, given); err != nil {
				return usage("nothing was changed: %s: %w", path, err)
			}
			if words := strings.Split(path, "."); len(words) > 2 {
				block := words[0] + "." + words[1]
				if near := cluster.Nearest(block, known); near != "" && near != block {
					hints = fmt.Sprintf("\n%s would be a new block; did you mean %s?", block, near)
				}
			}
		}
		const name = "the change"
		doc, err := config.Read(config.Source{Text: text}) // without a name: nobody has seen these lines
		if err != nil {
			return usage("%w%s", unusable(name, err), hints)
		}
		return o.apply(name, doc, running)
	}
	return cmd
}

func newConfigEdit() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "edit",
		Short: "Change the running configuration in an editor",
		Long: `Open the running configuration in $VISUAL or $EDITOR (default: vi), then apply it as 'ha apply'
does. After an error you can return to the editor. Secrets appear as numbered placeholders; leave
one unchanged to keep the secret. Comments are not preserved. If the configuration changes while you
edit, nothing is applied, and your text is saved to a file.

` + ownFileHelp,
		Example: "  ha config edit\n  EDITOR=nano ha config edit --confirm-within 5m",
		Args:    cobra.NoArgs,
	}
	o := addProposal(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		editor := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"))
		if editor == "" && !term.IsTerminal(int(os.Stdin.Fd())) {
			return usage("an editor needs a terminal; scripts use 'ha config set' or 'ha apply'")
		}
		editor = cmp.Or(editor, "vi")
		began, err := wholeConfig(cmd.Context())
		if err != nil {
			return err
		}
		written := config.OfFiles(&began.Config)
		masked := config.Mask(written, written.WithoutSecrets(nil))
		dir, err := os.MkdirTemp("", "ha-edit-") // it hides the editor's own copies, too
		if err != nil {
			return err
		}
		path := filepath.Join(dir, "cluster.hcl")
		err = os.WriteFile(path, []byte(masked.Text), 0o600)
		for again := err == nil; again; {
			if err = runEditor(editor, path); err == nil {
				err = o.applyEdited(path, masked, began)
			}
			if again = isUsage(err) && !*o.yes && term.IsTerminal(int(os.Stdin.Fd())); again {
				fmt.Fprintln(cmd.ErrOrStderr(), err)
				again, err = confirm(cmd, "edit it again?") == nil, usage("nothing was changed")
			}
		}
		if text, _ := os.ReadFile(path); err != nil && len(text) > 0 && string(text) != masked.Text {
			return fmt.Errorf("%w\nyour text is saved in %s", err, path)
		}
		return cmp.Or(err, os.RemoveAll(dir))
	}
	return cmd
}

// runEditor lets the shell read the editor's name, as git does: it may come with options.
func runEditor(editor, path string) error {
	c := exec.Command("/bin/sh", "-c", editor+` "$@"`, "sh", path)
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stderr, os.Stderr
	if err := c.Run(); err != nil {
		return fmt.Errorf("nothing was changed: the editor failed (%w); set $EDITOR to use another one", err)
	}
	return nil
}

func (o *proposal) applyEdited(path string, masked *config.Masked, began *client.ConfigView) error {
	sources, err := loadConfig(path)
	if err != nil {
		return usage("%w", err)
	}
	sources[0].Text = []byte(masked.Unmask(string(sources[0].Text)))
	doc, err := readSources(path, sources, config.Inputs{})
	if err != nil {
		return err
	}
	running, err := connect().Config(o.cmd.Context()) // commands and agents may have set something meanwhile
	if err != nil {
		return err
	}
	if !bytes.Equal(filesText(&running.Config), filesText(&began.Config)) {
		return errors.New("nothing was changed: another configuration was applied in the meantime; see 'ha config diff'")
	}
	return o.apply(path, doc, running)
}
