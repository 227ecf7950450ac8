package lab_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// typicalFile is a directory of testdata/keepalived. Its script fails while /run/broken exists.
type typicalFile struct {
	name     string
	preempts bool
	remark   string // the only one that makes the import exit with 1
}

// TestImportedKeepalived plays the same faults under real keepalived, under a mix of both after
// the steps of docs/start/keepalived.md, and under ha alone. The holders and the calls of the
// notify scripts must be the same.
func TestImportedKeepalived(t *testing.T) {
	tier.Release(t)
	if _, err := os.Stat(unpackedPeers + "/usr/sbin/keepalived"); err != nil || os.Getuid() != 0 {
		t.Skip("needs root, and keepalived from scripts/lab-peers")
	}
	for _, file := range []typicalFile{{"proxy", true, "weight -60"}, {"shared", false, ""}, {"router", true, ""}} {
		t.Run(file.name, func(t *testing.T) {
			t.Parallel()
			m := migration{t, labtest.Up(t, lab.Spec{Nodes: 2, Links: 2}), file}
			m.install()
			m.startKeepalived("host1")
			m.awaitHolder("host1")
			m.startKeepalived("host2")
			want := m.play()
			t.Logf("under keepalived:\n%s", want)

			m.importFiles()
			m.stopKeepalived("host2")
			m.sh("host2", "ha init --name web --detection patient --daemon --link "+lab.Address(2, 1).String())
			labtest.Eventually(t, patience, "the new cluster accepts the file", func() bool {
				_, err := m.lab.HA(t.Context(), "host2", "apply", "--yes", "/root/cluster.hcl")
				return err == nil
			})
			if got := m.play(); got != want {
				t.Errorf("with ha on host2 only:\n%s", got)
			}

			m.stopKeepalived("host1")
			m.awaitHolder("host2")
			join := strings.Fields(m.sh("host2", "ha token | grep -o 'ha join [^ ]* --token [^ ]*'"))
			labtest.Output(t, m.lab, "host1", append(join, "--daemon", "--link", lab.Address(1, 1).String())...)
			if !file.preempts {
				m.awaitNote("host1", "BACKUP")
				m.handBack()
			}
			if got := m.play(); got != want {
				t.Errorf("with ha on both:\n%s", got)
			}
		})
	}
}

const unpackedPeers = "/opt/ha-lab-peers"

type migration struct {
	t    *testing.T
	lab  *lab.Lab
	file typicalFile
}

func (m migration) sh(host, script string) string {
	m.t.Helper()
	return labtest.Shell(m.t, m.lab, host, script)
}

func (m migration) install() {
	files := os.DirFS("testdata/keepalived/" + m.file.name)
	for _, host := range m.lab.Nodes() {
		m.sh(host, "cp -rs --remove-destination "+unpackedPeers+`/usr /; ldconfig -X; mkdir -p /etc/keepalived/conf.d /usr/local/bin
			printf '#!/bin/sh\necho "$(id -un): $*" >>/run/notes\n' >/usr/local/bin/note; chmod 755 /usr/local/bin/note`)
		must(m.t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := fs.ReadFile(files, name)
			if err != nil {
				return err
			}
			return m.lab.WriteFile(m.t.Context(), host, path.Join("/etc/keepalived", strings.Replace(name, host, "keepalived", 1)), string(text))
		}))
		m.sh(host, "install -m 666 /dev/null /run/notes")
	}
}

func (m migration) startKeepalived(host string) {
	m.sh(host, ": >/run/notes; keepalived --vrrp --dont-fork --log-console --no-syslog >/var/log/keepalived.log 2>&1 &")
}

// stopKeepalived also forgets the host's notify calls, so that the next ones show a new start.
func (m migration) stopKeepalived(host string) {
	m.sh(host, "kill $(cat /run/keepalived.pid)")
	labtest.Eventually(m.t, patience, "keepalived ends", func() bool { return m.sh(host, "ls /run/keepalived.pid 2>/dev/null || true") == "" })
	m.sh(host, ": >/run/notes")
}

func (m migration) importFiles() {
	peer := "host1"
	if m.sh("host2", "ls /etc/keepalived/host1.conf 2>/dev/null || true") != "" {
		peer += "=/etc/keepalived/host1.conf"
	}
	text, remarks, err := m.lab.Output(m.t.Context(), "host2", "ha", "import", "--name", "web", "--peer", peer, "/etc/keepalived/keepalived.conf")
	if (err != nil) != (m.file.remark != "") || !strings.Contains(remarks, m.file.remark) || strings.Contains(remarks, "left out") {
		m.t.Fatalf("import: %v\n%s", err, remarks)
	}
	// A busy test machine must not look like a failed node.
	text = strings.Replace(text, `cluster "web" {}`, `cluster "web" { detection = "patient" }`, 1)
	must(m.t, m.lab.WriteFile(m.t.Context(), "host2", "/root/cluster.hcl", text))
}

// holds reports whether the host has both addresses, and the other host none.
func (m migration) holds(holder string) bool {
	return !slices.ContainsFunc(m.lab.Nodes(), func(host string) bool {
		want := 0
		if host == holder {
			want = 2
		}
		return strings.Count(m.sh(host, `ip -o -4 address | grep -o '10\.77\..\.10[01]/' || true`), "/") != want
	})
}

func (m migration) awaitHolder(host string) {
	m.t.Helper()
	labtest.Eventually(m.t, patience, host+" alone has the addresses", func() bool { return m.holds(host) })
}

// awaitNote waits until a host's last notify call is about a state.
func (m migration) awaitNote(host, state string) {
	m.t.Helper()
	labtest.Eventually(m.t, patience, host+" is notified of "+state, func() bool {
		return strings.Contains(strings.ToUpper(m.sh(host, "tail -n 1 /run/notes")), state)
	})
}

// handBack moves the addresses to host1 where it does not preempt.
func (m migration) handBack() {
	m.t.Helper()
	m.sh("host2", "touch /run/broken")
	m.awaitHolder("host1")
	m.sh("host2", ": >/run/notes; rm /run/broken")
	m.awaitNote("host2", "BACKUP")
}

// play checks the holder after each fault, and returns the notify calls that it caused.
func (m migration) play() string {
	m.t.Helper()
	transcript := ""
	step := func(name, script, holder string) {
		m.t.Helper()
		m.sh("host2", ": >/run/notes")
		m.sh("host1", ": >/run/notes; "+script)
		m.awaitHolder(holder)
		// Longer than any rise or delay of preemption in the files.
		labtest.Holds(m.t, 6*time.Second, holder+" keeps the addresses after: "+name, func() bool { return m.holds(holder) })
		transcript += fmt.Sprintf("%s: host1 %q, host2 %q\n", name, m.sh("host1", "cat /run/notes"), m.sh("host2", "cat /run/notes"))
	}
	m.awaitHolder("host1")
	m.awaitNote("host1", "MASTER")
	m.awaitNote("host2", "BACKUP")
	step("the script fails on host1", "touch /run/broken", "host2")
	if m.file.preempts {
		step("it passes again", "rm /run/broken", "host1")
	} else {
		step("it passes again", "rm /run/broken", "host2")
		m.handBack()
	}
	return transcript
}
