package acceptance

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
)

// labShell bridges what differs between a lab's host and a real one: it has the machine's
// packages already, and shares its load. Most also have no systemd, which would have started
// their daemons.
const labShell = `cd /root
apt-get() { for word; do case $word in install | -*) ;; *) dpkg -s "$word" >/dev/null ;; esac; done; }
ha() {
	case $1 in
	init | join) command ha "$@" $daemon_flag ;;
	check) command ha ` + labtest.Check + ` "${@:2}" ;;
	*) command ha "$@" ;;
	esac
}
if [ ! -d /run/systemd/system ]; then
	systemctl() { [ "$1" = disable ]; }
	daemon_flag=--daemon
fi
`

// Follow does on a lab's bare hosts what a page of docs/recipes says, or only some of its sections.
func Follow(t *testing.T, l *lab.Lab, page string, sections ...string) {
	t.Helper()
	follow(t, l, "recipes/"+page, strings.NewReplacer(), sections)
}

// forLab replaces the hosts, addresses and devices of the quick starts, and the package that a lab has already.
var forLab = strings.NewReplacer(
	"alpha", "host1", "beta", "host2", "gamma", "host3", "delta", "host4",
	"10.0.1.", "10.77.1.", "/dev/sdb", lab.DataDisk,
	"apt-get update\n", "", " ./linux-ha_*.deb", "",
	"postgresql-client", "postgresql-client-"+labtest.PostgresVersion,
	`"mail.example.org:587"`, `"`+mailServer+`", tls = "none"`,
	"\n### ", "\n## ",
)

// mailServer is where a quick start's alerts arrive, on the client.
const mailServer = "10.77.1.254:2525"

// FollowQuickStart is Follow for a page of the manual that is written like a quick start. It counts
// subsections as sections.
func FollowQuickStart(t *testing.T, l *lab.Lab, page string, sections ...string) {
	t.Helper()
	follow(t, l, page, forLab, sections)
}

func follow(t *testing.T, l *lab.Lab, page string, adapt *strings.Replacer, sections []string) {
	t.Helper()
	written, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	text := adapt.Replace(labtest.AdaptPostgresVersion(string(written)))
	steps, err := parsePage(text)
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	for _, section := range sections {
		if !strings.Contains(text, "\n## "+section+"\n") {
			t.Fatalf("%s has no section %q", page, section)
		}
	}
	for _, s := range steps {
		if sections != nil && !slices.Contains(sections, sectionAt(text, s.line)) {
			continue
		}
		for _, host := range s.hosts {
			if s.file != "" {
				_, err = shell(t.Context(), l, host, `cd /root; printf %s "$2" >"$1"`, s.file, s.text)
			} else {
				var output string
				output, err = shell(t.Context(), l, host, labShell+withToken(t, l, s.text))
				t.Logf("%s:%d on %s:\n%s", page, s.line, host, output)
			}
			if err != nil {
				t.Fatalf("%s:%d: %v", page, s.line, err)
			}
		}
	}
}

// withToken fills in the join token that a reader would copy from the first host that is on.
func withToken(t *testing.T, l *lab.Lab, commands string) string {
	before, after, found := strings.Cut(commands, "--token TOKEN")
	if !found {
		return commands
	}
	first := slices.IndexFunc(l.Nodes(), func(node string) bool {
		s, err := l.HostStatus(node)
		return err == nil && s.State != "off"
	})
	var invitation struct{ Token string }
	if err := json.Unmarshal([]byte(labtest.Output(t, l, l.Nodes()[first], "ha", "token", "--json")), &invitation); err != nil {
		t.Fatal(err)
	}
	return before + "--token " + invitation.Token + after
}

// shell runs commands on a host until one fails, and returns what they printed.
func shell(ctx context.Context, l *lab.Lab, host, commands string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	stdout, stderr, err := l.Output(ctx, host, append([]string{"bash", "-ec", commands, "bash"}, args...)...)
	if err != nil {
		return "", fmt.Errorf("%w\n%s%s", err, stdout, stderr)
	}
	return stdout, nil
}
