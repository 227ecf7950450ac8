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
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "recipes", page))
	if err != nil {
		t.Fatal(err)
	}
	steps, err := parsePage(labtest.AdaptPostgresVersion(string(text)))
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	for _, s := range steps {
		if sections != nil && !slices.Contains(sections, sectionAt(string(text), s.line)) {
			continue
		}
		for _, host := range s.hosts {
			if s.file != "" {
				_, err = shell(t.Context(), l, host, `cd /root; printf %s "$2" >"$1"`, s.file, s.text)
			} else {
				_, err = shell(t.Context(), l, host, labShell+withToken(t, l, s.text))
			}
			if err != nil {
				t.Fatalf("%s:%d: %v", page, s.line, err)
			}
		}
	}
}

// withToken fills in the join token that a reader would copy from the first host.
func withToken(t *testing.T, l *lab.Lab, commands string) string {
	before, after, found := strings.Cut(commands, "--token TOKEN")
	if !found {
		return commands
	}
	var invitation struct{ Token string }
	if err := json.Unmarshal([]byte(labtest.Output(t, l, lab.NodeName(1), "ha", "token", "--json")), &invitation); err != nil {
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
