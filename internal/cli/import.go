package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/cibimport"
	"linuxha/internal/compat/cibimport/sbd"
	"linuxha/internal/compat/corosync"
	"linuxha/internal/compat/patroni"
	"linuxha/internal/config"
	"linuxha/internal/host/document"
)

func newImport() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Convert a Pacemaker, keepalived, Patroni or Heartbeat configuration",
		Long: "Convert a Pacemaker CIB (XML from 'cibadmin --query'; - is standard input), a keepalived.conf, a patroni.yml, or Heartbeat's haresources\n" +
			"or ha.cf, and print a configuration for 'ha apply'. Differences from the original are listed on standard error:\n" +
			"  left out      the setting has no equivalent, and is omitted\n" +
			"  to fix        the setting is converted, but is rejected or does not work until you fix it ('to mend' in JSON)\n" +
			"  differs       the setting is converted, but behaves differently or is not supported\n" +
			"  to do         keeping the behaviour needs a command, or a change outside the configuration\n" +
			"  no effect     the setting is kept, but tunes a part of Pacemaker that ha does not have\n" +
			"  spelled out   a default of the old software, or an assumption of the import, is written explicitly\n" +
			"  handed over   an agent's record of which replica is current; only the first 'ha apply' uses it, so import just before that\n" +
			"The CIB's status, its history and the options that Pacemaker sets itself (such as dc-version) are not imported.\n" +
			"Nothing is changed, and no cluster is needed. The exit code is 1 if 'left out', 'to fix', 'differs' or 'to do' has an entry.\n" +
			"The file may be compressed (.bz2, .gz, .xz), and may contain other text around the CIB.\n\n" +
			"Before you apply the result, join all hosts under the node names that they have in the CIB.\n\n" +
			"sbd (external/sbd, fence_sbd or diskless) becomes a watchdog and, with two nodes, a tie-breaker on sbd's disks. The CIB often\n" +
			"lacks the devices and timeouts, so give sbd's settings file with --sbd. Give corosync.conf with --corosync; for that file alone,\n" +
			"the command prints how to form the cluster and what replaces its qdevice, and exits with 2.\n\n" +
			"A bundle becomes ha:container, a remote node becomes a member without a vote, and a guest node becomes ha:vm with a health check.\n" +
			"A bundle with a primitive inside, and a guest node that runs resources, are not converted; they are listed with advice.\n\n" +
			"keepalived's instances become virtual IPs with takeover = \"vrrp\", which work together with hosts that still run keepalived.\n" +
			"Includes are followed. Each host has its own priority, so give the other hosts' files with --peer; their includes below\n" +
			"/etc/keepalived are read from the directory of the copy. Heartbeat's two files are read together if they are in one directory.\n\n" +
			"A patroni.yml becomes a postgres block without any password, followed by the steps of the migration. Give the output of\n" +
			"'patronictl show-config' with --dynamic, the other hosts' files with --peer, and the leader with --primary.",
		Example: "  ha import --corosync /etc/corosync/corosync.conf cib.xml > cluster.hcl\n" +
			"  cibadmin --query | ha import --name web - > cluster.hcl\n" +
			"  ha import --sbd /etc/sysconfig/sbd cib.xml > cluster.hcl\n" +
			"  ha import --name web --node alpha --peer beta=beta/keepalived.conf /etc/keepalived/keepalived.conf > cluster.hcl\n" +
			"  patronictl show-config | ha import --dynamic - --primary alpha --peer beta=beta.yml patroni.yml > db.hcl\n" +
			"  ha config check cluster.hcl; ha plan cluster.hcl",
		Args: cobra.ExactArgs(1),
	}
	asJSON := addJSON(cmd)
	var o importOptions
	cmd.Flags().StringVar(&o.name, "name", "", "name of the target cluster (default: the one in the CIB)")
	cmd.Flags().StringVar(&o.node, "node", "", "node that the file is from (default: this host, or the name in patroni.yml); NODE@ID if keepalived runs with --config-id ID")
	cmd.Flags().StringArrayVar(&o.peers, "peer", nil, "another host's keepalived.conf or patroni.yml, as `NODE[@ID][=FILE]`; without FILE it has the same file (repeatable)")
	cmd.Flags().StringVar(&o.sbd, "sbd", "", "sbd's settings `FILE` from one of the CIB's nodes: /etc/sysconfig/sbd or /etc/default/sbd")
	cmd.Flags().StringVar(&o.corosync, "corosync", "", "corosync.conf `FILE` from one of the CIB's nodes, for the token timeout and the quorum settings")
	cmd.Flags().StringVar(&o.dynamic, "dynamic", "", "`FILE` with the output of 'patronictl show-config'; - is standard input")
	cmd.Flags().StringVar(&o.primary, "primary", "", "`NODE` of Patroni's leader, whose data becomes the database")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		imported, err := importFile(args[0], o, func(cfg *cluster.Config) (*cluster.Config, error) { return printable(cmd, cfg) })
		if err != nil {
			return err
		}
		if *asJSON {
			err = printJSON(cmd.OutOrStdout(), imported)
		} else {
			_, err = io.WriteString(cmd.OutOrStdout(), imported.Configuration)
			printRemarks(cmd.ErrOrStderr(), imported.Remarks)
		}
		if err == nil && config.Incomplete(imported.Remarks) {
			err = &ExitError{Code: ExitFailure}
		}
		return err
	}
	return cmd
}

type importOptions struct {
	name, node, sbd, corosync string
	dynamic, primary          string
	peers                     []string
}

// imported is what a CIB has become.
type imported struct {
	Configuration string          `json:"configuration"` // HCL
	Remarks       []config.Remark `json:"remarks"`
}

// importFile reads a file of another cluster manager. shown is told what configuration is
// to be printed, and returns what of it may be.
func importFile(file string, o importOptions, shown func(*cluster.Config) (*cluster.Config, error)) (*imported, error) {
	text, err := readImported(file)
	if err != nil {
		return nil, err
	}
	switch isCIB := cib.IsCIB(text); {
	case !isCIB && o.sbd+o.corosync != "":
		return nil, usage("%s is not a CIB, and --corosync or --sbd needs one; save it with 'cibadmin --query'", file)
	case !isCIB && patroni.Recognizes(text):
		return importPatroni(file, text, o)
	case o.dynamic+o.primary != "":
		return nil, usage("%s is not a patroni.yml, and --dynamic or --primary needs one", file)
	case !isCIB:
		return importForeign(file, text, o, shown)
	case len(o.peers) > 0:
		return nil, usage("%s is a CIB, and --peer is only for keepalived and Patroni", file)
	}
	return importCIB(file, text, o, shown)
}

func importCIB(file, text string, o importOptions, shown func(*cluster.Config) (*cluster.Config, error)) (*imported, error) {
	doc, err := cib.Parse(text, cib.Options{Lenient: true})
	if err != nil {
		return nil, usage("read %s as a CIB: %w", file, err)
	}
	x := &imported{Remarks: []config.Remark{}}
	for _, w := range doc.Warnings {
		x.Remarks = append(x.Remarks, config.Remark{Kind: config.LeftOut, At: fmt.Sprintf("%s:%d:%d", file, w.Line, w.Column), Text: w.Text})
	}
	name := cmp.Or(o.name, doc.Config.Name)
	if name == "" {
		name = "cluster"
		x.Remarks = append(x.Remarks, config.Remark{Kind: config.SpelledOut, At: "cluster " + name, Text: "the CIB names no cluster; specify it with --name"})
	}
	files := cibimport.Options{Root: os.DirFS("/"), Disabled: &cluster.Config{}}
	if files.SBD, err = readFlagFile(o.sbd, "sbd's settings", sbd.ParseSettings); err != nil {
		return nil, err
	}
	if files.Corosync, err = readFlagFile(o.corosync, "Corosync's settings", corosync.Parse); err != nil {
		return nil, err
	}
	x.Remarks = append(x.Remarks, cibimport.CIB(&doc.Config, &doc.Status, files)...)
	cfg, err := shown(&doc.Config)
	if err != nil {
		return nil, err
	}
	disabled, err := shown(files.Disabled)
	if err != nil {
		return nil, err
	}
	adopted, remarks := config.Adopt(cfg, name)
	x.Configuration, x.Remarks = string(adopted)+commentedDevices(disabled), append(x.Remarks, remarks...)
	return x, nil
}

// commentedDevices keeps the definitions of fence devices in the one form in which ha never uses them.
func commentedDevices(cfg *cluster.Config) (text string) {
	for _, o := range config.Objects(cfg) {
		if o.Kind == "fence_device" {
			text += "\n# Pacemaker does not fence with this device. ha does if you uncomment it.\n# " + strings.ReplaceAll(strings.TrimSpace(o.Text), "\n", "\n# ") + "\n"
		}
	}
	return text
}

// readFlagFile reads the file of a flag, and returns nil if none is named.
func readFlagFile[T any](file, what string, parse func(file, text string) (*T, error)) (*T, error) {
	if file == "" {
		return nil, nil
	}
	text, err := readImported(file)
	if err != nil {
		return nil, err
	}
	s, err := parse(file, text)
	if err != nil {
		return nil, usage("read %s: %w", what, err)
	}
	return s, nil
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
	text, err := document.Read(in, cib.MaxSize)
	if err != nil {
		return "", usage("read %s: %w", file, err)
	}
	return text, nil
}

// printRemarks lists remarks by kind, those that need a person first.
func printRemarks(out io.Writer, remarks []config.Remark) {
	for _, kind := range []config.RemarkKind{config.ToMend, config.LeftOut, config.Differs, config.ToDo, config.HandedOver, config.NoEffect, config.SpelledOut, config.Step} {
		title := kind
		if kind == config.ToMend { // its value in JSON is released
			title = "to fix"
		}
		for _, r := range remarks {
			if r.Kind != kind {
				continue
			}
			if title != "" {
				fmt.Fprintf(out, "%s:\n", title)
				title = ""
			}
			fmt.Fprintf(out, "  %s: %s\n", oneLine(r.At), oneLine(r.Text))
		}
	}
}
