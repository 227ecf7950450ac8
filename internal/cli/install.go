package cli

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"linuxha/internal/cli/install"
)

func newInstallFiles() *cobra.Command {
	cmd := &cobra.Command{
		Use: "install-files", Short: "Install the files that accompany the binary (used by 'make install')",
		Hidden: true, Args: cobra.NoArgs,
	}
	destination := cmd.Flags().String("destdir", "", "directory to use as /")
	prefix := cmd.Flags().String("prefix", "/usr", "the binary is PREFIX/sbin/ha")
	cmd.RunE = func(*cobra.Command, []string) error {
		if !filepath.IsAbs(*prefix) {
			return usage("--prefix %q: use an absolute path", *prefix)
		}
		return install.Write(*destination, *prefix, Version, wholeTree())
	}
	return cmd
}

// wholeTree is newRoot, which a command in the table of commands cannot name: Go refuses
// a variable whose value refers to itself.
var wholeTree func(...string) *cobra.Command

func init() { wholeTree = newRoot }
