package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"linuxha/internal/host/atomicfile"
)

// outputFile is where a command puts what is for its owner's eyes only.
type outputFile struct {
	cmd           *cobra.Command
	asJSON, force *bool
}

func addOutputFile(cmd *cobra.Command) *outputFile {
	return &outputFile{cmd, addJSON(cmd), cmd.Flags().Bool("force", false, "replace the file if it exists")}
}

// stamped adds the time to the name of a file.
func stamped(name string) string { return name + time.Now().Format("-20060102-150405") }

// write puts data where args say, or else into the file called name, and tells what it is.
func (o *outputFile) write(args []string, name string, data []byte, what string, warnings []string) error {
	path := append(args, name)[0]
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, name)
	}
	for _, w := range warnings {
		fmt.Fprintln(o.cmd.ErrOrStderr(), "warning:", w)
	}
	if path == "-" {
		return writeStandardOutput(data)
	}
	switch info, err := os.Lstat(path); {
	case err != nil:
	case !info.Mode().IsRegular():
		return usage(`%s is not a regular file: name another one, or "-" for standard output`, path)
	case !*o.force:
		return usage("%s exists: name another file, or add --force", path)
	}
	if err := atomicfile.WriteShared(path, data, 0o600); err != nil {
		return err
	}
	if *o.asJSON {
		return printJSON(o.cmd.OutOrStdout(), map[string]any{"file": path, "bytes": len(data), "warnings": append([]string{}, warnings...)})
	}
	fmt.Fprintf(o.cmd.OutOrStdout(), "%s: %s\n", path, what)
	return nil
}

func writeStandardOutput(data []byte) error {
	if term.IsTerminal(int(os.Stdout.Fd())) {
		return usage("refusing to write this to a terminal: name a file, or use a pipe")
	}
	if info, err := os.Stdout.Stat(); err == nil && info.Mode().IsRegular() {
		if err := os.Stdout.Chmod(info.Mode().Perm() &^ 0o077); err != nil {
			return fmt.Errorf("cannot restrict access to this file: %w", err)
		}
	}
	_, err := os.Stdout.Write(data)
	return err
}
