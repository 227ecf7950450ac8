package cli

import (
	"bytes"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// printable returns what of a configuration may go to where cmd prints: a terminal gets no
// secrets, and a file that has them is for its owner only.
func printable(cmd *cobra.Command, cfg *cluster.Config) (*cluster.Config, error) {
	shown := cfg.WithoutSecrets(nil)
	out, ok := cmd.OutOrStdout().(*screen)
	if !ok || bytes.Equal(config.Format(shown), config.Format(cfg)) {
		return cfg, nil
	}
	const better = `consider keeping them in files: password = file("/etc/ha-secrets/NAME")`
	if out.terminal {
		fmt.Fprintf(cmd.ErrOrStderr(), "secrets are shown as %s; redirect the output to include them ('%s > FILE'); %s\n", cluster.HiddenValue, cmd.CommandPath(), better)
		return shown, nil
	}
	changed, err := keepPrivate(cmd)
	if changed {
		fmt.Fprintf(cmd.ErrOrStderr(), "the output file contains passwords, and is now readable only by its owner; %s\n", better)
	}
	return cfg, err
}

// keepPrivate lets only its owner read the file that cmd prints to, if it is one, and tells
// whether others could before.
func keepPrivate(cmd *cobra.Command) (bool, error) {
	out, ok := cmd.OutOrStdout().(*screen)
	if !ok {
		return false, nil
	}
	file, ok := out.file.(*os.File)
	if !ok {
		return false, nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o077 == 0 {
		return false, err
	}
	if err := file.Chmod(info.Mode().Perm() &^ 0o077); err != nil {
		return false, fmt.Errorf("cannot restrict access to the secrets in this file: %w", err)
	}
	return true, nil
}
