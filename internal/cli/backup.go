package cli

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
	"linuxha/internal/host/document"
)

// backupFormat is the newest form of a backup. Every later version reads the earlier ones.
const backupFormat = 2

// maxBackup bounds a backup, in bytes.
const maxBackup = 64 << 20

// backup is what it takes to build a cluster anew. It has nothing of what ran where: only the
// hosts can tell that, and an old word of it would be trusted wrongly.
type backup struct {
	Format   int            `json:"ha_backup"`
	Version  string         `json:"version"`
	Time     time.Time      `json:"time"`
	Revision uint64         `json:"revision"`
	Nodes    []backupNode   `json:"nodes"`
	Config   cluster.Config `json:"config"`
	Checksum string         `json:"checksum"` // of all other members; in format 1, of Config
}

// backupChecksum is that of a backup's text. It depends neither on the layout nor on the members
// that this version of ha knows.
func backupChecksum(text []byte, format int) string {
	var all map[string]any
	_ = json.Unmarshal(text, &all) // what cannot be read has another checksum
	delete(all, "checksum")
	var covered any = all
	if format == 1 {
		covered = all["config"]
	}
	canonical, _ := json.Marshal(covered)
	return fmt.Sprintf("sha256:%x", sha256.Sum256(canonical))
}

type backupNode struct {
	Name  string   `json:"name"`
	Links []string `json:"links"`
}

func newBackup() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup [FILE]",
		Short: "Save everything needed to rebuild this cluster",
		Long: `Save the configuration with its secrets, the overrides that have no deadline (standby, bans, stopped
services), and the nodes with their addresses. The file is readable only by its owner; "-" is
standard output. Quorum is not required.

Not included: service data, files named by file("PATH"), granted tickets, agents' records of which
replica is current, and the cluster's keys and tokens. A new cluster creates its own keys, so hosts
of the old one cannot connect.`,
		Example: "  ha backup\n  ha backup - | gpg --encrypt --recipient admins > web.json.gpg",
		Args:    cobra.MaximumNArgs(1),
	}
	o := addOutputFile(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		v, err := wholeConfig(cmd.Context())
		if err != nil {
			return withCopy(err)
		}
		s, err := connect().Status(cmd.Context())
		if err != nil {
			return err
		}
		b := backup{Format: backupFormat, Version: Version, Time: s.Time, Revision: v.Revision, Config: *config.OfPeople(&v.Config)}
		dropTimed(&b.Config, s)
		for _, n := range s.Nodes {
			b.Nodes = append(b.Nodes, backupNode{n.Name, n.Addresses})
		}
		var warnings []string
		if !s.Quorate {
			warnings = append(warnings, s.Node+" has no quorum: other nodes may have a newer configuration")
		}
		if s.Trial != nil {
			warnings = append(warnings, "this configuration is not confirmed yet")
		}
		for _, found := range regexp.MustCompile(`= file\((".*")\)`).FindAllSubmatch(config.Format(&b.Config), -1) {
			if w := fmt.Sprintf("the file %s is not in the backup: save it separately", found[1]); !slices.Contains(warnings, w) {
				warnings = append(warnings, w)
			}
		}
		text, err := json.Marshal(b)
		if err != nil {
			return err
		}
		b.Checksum = backupChecksum(text, b.Format)
		var data bytes.Buffer
		if err := printJSON(&data, b); err != nil {
			return err
		}
		what := fmt.Sprintf("revision %d of cluster %s, with %d nodes and %d resources", b.Revision, s.Cluster, len(b.Nodes), countPrimitives(b.Config.Resources))
		return o.write(args, stamped("ha-backup")+".json", data.Bytes(), what, warnings)
	}
	return cmd
}

func newRestore() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a file written by 'ha backup'",
		Long: `Apply a backup, with the same checks, plan and confirmation as 'ha apply'. Overrides in the running
cluster are kept. On a host that is not a cluster member, print the commands that recreate the
cluster; run those, then restore. The file may be compressed, and is limited to 64 MiB; "-" is
standard input.

To replace a single host, use 'ha token' and 'ha join' instead.`,
		Example: "  ha restore ha-backup-20260701-120000.json\n  gpg --decrypt web.json.gpg | ha restore --yes -",
		Args:    cobra.ExactArgs(1),
	}
	o := addProposal(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		b, err := readBackup(args[0])
		if err != nil {
			return usage("nothing was changed: %s: %w", args[0], err)
		}
		running, err := connect().Config(cmd.Context())
		if _, none := daemon.ReadSettings(daemon.Root(rootDir)); err != nil && errors.Is(none, daemon.ErrNoCluster) {
			return fmt.Errorf("this host belongs to no cluster. Stop ha on all hosts of the former cluster, recreate it with these commands, then restore:\n%s", b.bringUp())
		}
		if err != nil {
			return err
		}
		if o.note = "the backup of " + b.Time.Local().Format(time.DateTime) + " is restored"; !*o.asJSON {
			fmt.Fprintf(cmd.OutOrStdout(), "backup of cluster %s from %s (%s)\n", b.Config.Name, b.Time.Local().Format(time.DateTime), ago(time.Now(), b.Time))
		}
		stopped := config.AwaitData(&b.Config, &running.Config)
		doc := config.NewDocument(&b.Config)
		for _, p := range stopped {
			doc.Warnings = append(doc.Warnings, doc.Locate(p))
		}
		return o.restore(args[0], doc, running)
	}
	return cmd
}

func readBackup(path string) (*backup, error) {
	in := os.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, errors.Unwrap(err)
		}
		defer f.Close()
		in = f
	}
	text, err := document.Read(in, maxBackup)
	if err != nil {
		return nil, err
	}
	var b backup
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields() // what a newer version has saved must not be dropped in silence
	err = d.Decode(&b)
	switch {
	case !strings.Contains(text, `"ha_backup"`):
		return nil, errors.New("this file was not written by 'ha backup'; use 'ha apply' for a configuration")
	case b.Format > backupFormat:
		return nil, cluster.ErrFormat
	case err != nil:
		return nil, fmt.Errorf("the backup is damaged, or from a newer version of ha: %w", err)
	case b.Checksum != backupChecksum([]byte(text), b.Format):
		return nil, errors.New("the backup is damaged, or was edited: its checksum does not match; use another copy")
	}
	return &b, nil
}

// bringUp returns the commands that form the cluster of a backup.
func (b *backup) bringUp() string {
	word := func(text string) string {
		if regexp.MustCompile(`^[\w.:%-]+$`).MatchString(text) {
			return text
		}
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	var lines []string
	for i, n := range b.Nodes {
		line := "ha join ... --token ..."
		if i == 0 {
			line = "ha init --name " + word(b.Config.Name)
		}
		line += " --node " + word(n.Name)
		for _, address := range n.Links {
			line += " --link " + word(address)
		}
		lines = append(lines, "  "+line)
	}
	return strings.Join(lines, "\n") + "\n'ha token' on the first node prints the beginning of each join"
}
