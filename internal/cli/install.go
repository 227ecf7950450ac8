package cli

import (
	"path/filepath"

	"github.com/spf13/cobra"

	"linuxha/internal/install"
)

func newInstallFiles() *cobra.Command {
	cmd := &cobra.Command{
		Use: "install-files", Short: "Write the files that go with the program ('make install' does it)",
		Hidden: true, Args: cobra.NoArgs,
	}
	destination := cmd.Flags().String("destdir", "", "directory that stands for /")
	prefix := cmd.Flags().String("prefix", "/usr", "the program is PREFIX/sbin/ha")
	cmd.RunE = func(*cobra.Command, []string) error {
		if !filepath.IsAbs(*prefix) {
			return usage("--prefix %q: give a path that begins with /", *prefix)
		}
		return install.Write(*destination, *prefix, Version, wholeTree())
	}
	return cmd
}

// wholeTree is newRoot, which a command in the table of commands cannot name: Go refuses
// a variable whose value refers to itself.
var wholeTree func(...string) *cobra.Command

func init() { wholeTree = newRoot }
