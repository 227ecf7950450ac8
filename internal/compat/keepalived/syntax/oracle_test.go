package syntax

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"linuxha/internal/testbed/tier"
)

// peers is where scripts/lab-peers unpacks keepalived.
const peers = "/opt/ha-lab-peers"

// TestAgreesWithKeepalived compares the parser with the configuration dump of real keepalived.
func TestAgreesWithKeepalived(t *testing.T) {
	tier.CI(t)
	program := peers + "/usr/sbin/keepalived"
	if _, err := os.Stat(program); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root, and keepalived from scripts/lab-peers")
	}
	file, words, commands := sample(t)
	libraries, _ := filepath.Glob(peers + "/usr/lib/*-linux-*")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	dir := t.TempDir()
	cmd := exec.CommandContext(ctx, program, "--dont-fork", "--log-console", "--no-syslog", "--dump-conf", "--vrrp", "--config-id", "host1",
		"--use-file", file, "--pid", dir+"/main", "--vrrp_pid", dir+"/vrrp")
	cmd.Env = append(os.Environ(), "LD_LIBRARY_PATH="+strings.Join(libraries, ":"))
	// It has no network, and its children end with it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID}
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	dump := ""
	for lines := bufio.NewScanner(log); !strings.Contains(dump, "< Interfaces >") && lines.Scan(); {
		if _, line, _ := strings.Cut(lines.Text(), ": "); line != "Startup complete" { // from the parent, at any moment
			dump += strings.TrimSpace(line) + "\n"
		}
	}
	cancel()
	cmd.Wait()

	wanted := []string{"Email notification to:\n" + strings.Join(words, "\n") + "\nDefault smtp_alert"}
	for _, argv := range commands {
		wanted = append(wanted, "Command = '"+strings.Join(argv, "' '")+"'\n")
	}
	for _, want := range wanted {
		if !strings.Contains(dump, want) {
			t.Fatalf("keepalived's dump lacks\n%s\n\nIt is:\n%s", want, dump)
		}
	}
}
