package cli_test

import (
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

// pane is a shell in a real terminal, that of tmux, on a lab's host.
type pane struct{ *host }

func newPane(t *testing.T, nodes int) pane {
	labtest.NeedPrograms(t, "tmux", "pgrep")
	l := labtest.Up(t, lab.Spec{Nodes: nodes, Links: 2})
	if err := l.Form(t.Context(), "normal"); err != nil {
		t.Fatal(err)
	}
	return pane{&host{t, l, "host1"}}
}

func (p pane) tmux(args ...string) string {
	p.t.Helper()
	return labtest.Output(p.t, p.lab, p.on, append([]string{"tmux", "-f", "/dev/null"}, args...)...)
}

// shows types keys, and waits for a text.
func (p pane) shows(text string, keys ...string) {
	p.t.Helper()
	for _, key := range keys {
		p.tmux("send-keys", key)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		screen := p.tmux("capture-pane", "-p")
		if strings.Contains(screen, text) {
			return
		}
		if time.Now().After(deadline) {
			p.t.Fatalf("after %q the screen lacks %q:\n%s", keys, text, screen)
		}
	}
}

func (p pane) signal(name, command string) {
	labtest.Shell(p.t, p.lab, p.on, "kill -"+name+" $(pgrep -f '^[^ ]*ha "+command+"')")
}

// A viewer watches from the client, through the very host that is cut off.
func TestTopThroughAFailover(t *testing.T) {
	tier.CI(t)
	p := newPane(t, 3)
	p.write("/tmp/site.hcl", p.lab.BaseConfig("normal")+lab.ServiceConfig(lab.WebServer))
	p.run("apply", "--yes", "/tmp/site.hcl")
	p.await("the site runs", func(s *client.Status) bool { return lab.ServedBy(s) != "" })
	from := lab.ServedBy(p.status())
	token := strings.TrimSpace(p.run("access", "grant", "watcher", "--token"))
	authority := labtest.Output(t, p.lab, p.on, "cat", "/etc/ha/authority.crt")
	p.on = lab.Client
	p.write("/tmp/authority.crt", authority)
	p.tmux("new", "-d", "-x", "80", "-y", "24", "env", "HA_TOKEN="+token, "HA_AUTHORITY=/tmp/authority.crt", "HA_SERVER="+from+",host1,host2,host3", "ha", "top")
	p.shows("All services are up.")
	p.shows("→ next")
	p.shows("site runs on "+from+".", "Enter")
	p.shows("site moves to", "3")
	if err := p.lab.Cut(lab.Cut{Host: from, Direction: lab.Both}); err != nil {
		t.Fatal(err)
	}
	p.shows("2 of 3 nodes online")
	p.shows("site has moved from "+from, "1")
	p.shows(from+" is fenced", "5", "/fenced", "Enter")
	p.tmux("resize-window", "-x", "160", "-y", "40")
	p.shows("│ The failover from "+from, "/", "C-u", "Enter", "4")
}

func TestTopGivesTheTerminalBack(t *testing.T) {
	tier.CI(t)
	p := newPane(t, 1)
	if code, _, said := p.try("top"); code != 2 || !strings.Contains(said, "needs an interactive terminal") {
		t.Errorf("without a terminal: exit code %d, %s", code, said)
	}
	// Unlike bash, sh does not mend the terminal's modes after a job.
	p.tmux("new", "-d", "-x", "80", "-y", "24", "sh", "-i")
	p.tmux("send-keys", "modes=$(stty -g)", "Enter")
	for _, end := range []string{"q", "C-c", "TERM", "HUP", "QUIT", "C-z"} {
		p.shows("live from host1", `NO_COLOR=1 ha top; [ $(stty -g) = $modes ] && echo restored "after" `+end, "Enter")
		if screen := p.tmux("capture-pane", "-p", "-e"); strings.Contains(screen, "[32m") || strings.Contains(screen, "[38;") {
			t.Errorf("colours in spite of NO_COLOR: %q", screen)
		}
		if end == strings.ToUpper(end) {
			p.signal(end, "top")
		} else {
			p.tmux("send-keys", end)
		}
		p.shows("restored after " + end)
		if flags := p.tmux("display", "-p", "#{alternate_on} #{cursor_flag} #{wrap_flag}"); flags != "0 1 1\n" {
			t.Errorf("after %s: alternate screen, cursor, wrapping: %s", end, flags)
		}
	}
	p.shows("live from host1", "fg", "Enter")
	p.signal("STOP", "daemon")
	p.shows("NOT LIVE")
	p.signal("KILL", "daemon")
	p.shows("no daemon is running")
	labtest.Serve(t, p.lab, p.on, "ha", "daemon")
	p.shows("live from host1")
	p.shows("restored after", "C-z")
	p.shows("ended in the background", `kill %%; bg; while pgrep -r R,S,T -f '^ha top'; do sleep 0.1; done; echo ended "in" the background`, "Enter")
}
