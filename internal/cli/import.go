package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/config/foreign"
	"linuxha/internal/document"
	"linuxha/internal/pacemaker"
)

func newImport() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Turn a configuration of Pacemaker, keepalived or Heartbeat into one of ours",
		Long: "Read a Pacemaker CIB (XML, as 'cibadmin --query' prints it; - is standard input), a keepalived.conf or Heartbeat's haresources, and\n" +
			"print the configuration in the language of 'ha apply'. It means the same here, but for what is listed on standard error:\n" +
			"  left out      it has no counterpart, and is not in the text\n" +
			"  to mend       it is in the text, and 'ha config check' refuses it until you have mended it\n" +
			"  differs       it is in the text, but does something else here, or nothing\n" +
			"  no effect     it is in the text, and tunes a part of Pacemaker that does not exist here\n" +
			"  spelled out   the text says what Pacemaker does without being told\n" +
			"  handed over   an agent's record of which replica is current; only the first 'ha apply' uses it, so import just before that\n" +
			"Status and history in the CIB are not taken over, nor what Pacemaker writes into its options itself (dc-version and the like).\n" +
			"Nothing is changed, and no cluster is needed. The exit code is 1 if something is left out, to mend, or differs.\n" +
			"The file may be compressed (.bz2, .gz, .xz), and have other text around the CIB.\n\n" +
			"Nodes are known by their names: let all hosts join under the names that they have in the CIB before you apply it.",
		Example: "  ha import cib.xml > cluster.hcl\n" +
			"  cibadmin --query | ha import --name web - > cluster.hcl\n" +
			"  ha import --node alpha /etc/keepalived/keepalived.conf > cluster.hcl\n" +
			"  ha config check cluster.hcl; ha plan cluster.hcl",
		Args: cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	name := cmd.Flags().String("name", "", "name of the cluster that it is for (default: the one in the CIB)")
	node := cmd.Flags().String("node", "", "node that a keepalived.conf is from (default: this host)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		imported, err := importFile(args[0], *name, *node, func(cfg *cluster.Config) (*cluster.Config, error) { return printable(cmd, cfg) })
		if err != nil {
			return err
		}
		if *asJSON {
			err = printJSON(cmd.OutOrStdout(), imported)
		} else {
			_, err = io.WriteString(cmd.OutOrStdout(), imported.Configuration)
			printRemarks(cmd.ErrOrStderr(), imported.Remarks)
		}
		if err == nil && imported.incomplete() {
			err = &ExitError{Code: ExitFailure}
		}
		return err
	}
	return cmd
}

// imported is what a CIB has become.
type imported struct {
	Configuration string          `json:"configuration"` // HCL
	Remarks       []config.Remark `json:"remarks"`
}

func (x *imported) incomplete() bool {
	for _, r := range x.Remarks {
		if r.Kind != config.SpelledOut && r.Kind != config.NoEffect && r.Kind != config.HandedOver {
			return true
		}
	}
	return false
}

// importFile reads a file of another cluster manager. shown is told what configuration is
// to be printed, and returns what of it may be.
func importFile(file, name, node string, shown func(*cluster.Config) (*cluster.Config, error)) (*imported, error) {
	text, err := readImported(file)
	if err != nil {
		return nil, err
	}
	if !pacemaker.IsCIB(text) {
		return importForeign(file, text, name, node)
	}
	cib, err := pacemaker.Parse(text, pacemaker.Options{Lenient: true})
	if err != nil {
		return nil, usage("read %s as a CIB: %w", file, err)
	}
	x := &imported{Remarks: []config.Remark{}}
	for _, w := range cib.Warnings {
		x.Remarks = append(x.Remarks, config.Remark{Kind: config.LeftOut, At: fmt.Sprintf("%s:%d:%d", file, w.Line, w.Column), Text: w.Text})
	}
	if name == "" {
		name = cib.Config.Name
	}
	if name == "" {
		name = "cluster"
		x.Remarks = append(x.Remarks, config.Remark{Kind: config.SpelledOut, At: "cluster " + name, Text: "the CIB names no cluster; say it with --name"})
	}
	cfg, err := shown(&cib.Config)
	if err != nil {
		return nil, err
	}
	adopted, remarks := config.Adopt(cfg, name)
	x.Configuration, x.Remarks = string(adopted), append(x.Remarks, remarks...)
	return x, nil
}

// importForeign takes over the file of something else than Pacemaker.
func importForeign(file, text, name, node string) (*imported, error) {
	if name == "" {
		name = "cluster"
	}
	if node == "" {
		node, _ = os.Hostname() // only a preference hangs on it
	}
	adopted, remarks, err := foreign.Read(text, name, node)
	if err != nil {
		return nil, usage("read %s: %w", file, err)
	}
	return &imported{Configuration: string(adopted), Remarks: append([]config.Remark{}, remarks...)}, nil
}

// readImported reads at most what a CIB can be.
func readImported(file string) (string, error) {
	in := io.Reader(os.Stdin)
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return "", usage("read configuration: %w", err)
		}
		defer f.Close()
		in = f
	}
	text, err := document.Read(in, pacemaker.MaxSize)
	if err != nil {
		return "", usage("read %s: %w", file, err)
	}
	return text, nil
}

// printRemarks lists remarks by kind, those that need a person first.
func printRemarks(out io.Writer, remarks []config.Remark) {
	for _, kind := range []config.RemarkKind{config.ToMend, config.LeftOut, config.Differs, config.HandedOver, config.NoEffect, config.SpelledOut} {
		title := kind
		for _, r := range remarks {
			if r.Kind != kind {
				continue
			}
			if title != "" {
				fmt.Fprintf(out, "%s:\n", title)
				title = ""
			}
			fmt.Fprintf(out, "  %s: %s\n", r.At, r.Text)
		}
	}
}
