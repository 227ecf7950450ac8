// Package install makes the files that a host has beside the program: the systemd units,
// manual pages, shell completions, a firewalld service, and the names of Pacemaker's tools.
package install

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"linuxha/internal/compat/crm"
	"linuxha/internal/config"
	"linuxha/internal/daemon"
)

// tools is on no PATH, so that Pacemaker can stay installed while a cluster moves.
const tools = "libexec/ha"

//go:embed ha-witness.service
var witnessUnit string

const firewalld = `<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Linux-HA</short>
  <description>Traffic of a Linux-HA cluster: heartbeats by UDP, everything else by TCP, and VRRP for virtual IPs.</description>
  <port protocol="udp" port="%[1]d"/>
  <port protocol="tcp" port="%[1]d"/>
  <protocol value="112"/>
</service>
`

// Write writes the files for a program at prefix/sbin/ha, on a host whose root is the
// directory destination.
func Write(destination, prefix, version string, commands *cobra.Command) error {
	var bash, zsh, fish bytes.Buffer
	if err := errors.Join(commands.GenBashCompletionV2(&bash, true), commands.GenZshCompletion(&zsh), commands.GenFishCompletion(&fish, true)); err != nil {
		return err
	}
	files := map[string]string{
		"lib/systemd/system/ha.service":           daemon.Unit(filepath.Join(prefix, "sbin/ha")),
		"lib/systemd/system/ha-witness.service":   daemon.WithProgram(witnessUnit, filepath.Join(prefix, "sbin/ha")),
		"lib/firewalld/services/linux-ha.xml":     fmt.Sprintf(firewalld, daemon.DefaultPort),
		"share/bash-completion/completions/ha":    bash.String(),
		"share/zsh/site-functions/_ha":            zsh.String(),
		"share/fish/vendor_completions.d/ha.fish": fish.String(),
	}
	files["share/man/man5/"+configurationPage+".5"] = configurationManual(config.Reference(), version)
	for _, c := range documented(commands) {
		files["share/man/man8/"+pageName(c)+".8"] = manualPage(c, version)
	}
	for name, text := range files {
		path := filepath.Join(destination, prefix, name)
		if err := makeRoom(path); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	for _, name := range crm.Names() {
		path := filepath.Join(destination, prefix, tools, name)
		if err := makeRoom(path); err != nil {
			return err
		}
		if err := os.Symlink("../../sbin/ha", path); err != nil {
			return err
		}
	}
	return nil
}

// makeRoom makes the directory of a file, and removes that of an earlier installation.
func makeRoom(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.MkdirAll(filepath.Dir(path), 0o755)
}
