package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/internal/testbed/lab"
)

// peersDirectory is where scripts/lab-peers unpacks the packages of the peers.
const peersDirectory = "/opt/ha-lab-peers"

// Field returns ha and its peers. A peer at its defaults is compared with ha at its
// default, and at its fastest with ha at its fastest.
func Field() []Contender {
	standard := pacemaker{monitor: time.Second}.contender("pacemaker", "normal", 4)
	instant := append(Presets(), preset("extreme", 65*time.Millisecond),
		keepalived{advert: time.Second}.contender("keepalived", "normal", 4),
		keepalived{advert: 10 * time.Millisecond, told: true}.contender("keepalived-tuned", "extreme", MinRuns),
		// Of an even number of runs, half hit Pacemaker's coordinator, which takes longer
		// to replace, and the median is the lower of the two in the middle.
		standard,
		pacemaker{monitor: 100 * time.Millisecond, token: 130 * time.Millisecond}.contender("pacemaker-tuned", "extreme", 4),
	)
	return slices.Concat(instant, withRealDevice(instant[0]), withRealDevice(standard), watchdogs(), tiebreakers(), webServers(), balancers())
}

// Optional reports whether a comparison is complete without this contender.
func (c Contender) Optional() bool { return c.tiebreaker != "" }

// Check tells why the contender cannot run on this machine.
func (c Contender) Check() error {
	if c.tiebreaker != "" {
		return c.tiebreaker.Check()
	}
	for _, program := range c.needs {
		if _, err := os.Stat(program); err != nil {
			return fmt.Errorf("the row %s needs %s: scripts/test-deps, in the source of ha, installs it", c.Name, program)
		}
	}
	switch {
	case len(c.packages)+len(c.needs) == 0:
		return nil
	case os.Getuid() != 0:
		return errors.New("the peers and nginx need root: their daemons change their user and their priority")
	case len(c.packages) > 0 && peerVersions(c.packages) == "":
		return fmt.Errorf("%s is not in %s: scripts/lab-peers, in the source of ha, unpacks Debian's packages there and installs nothing", c.packages[0], peersDirectory)
	}
	return nil
}

// peerVersions names those of the packages that are unpacked, with their versions.
func peerVersions(packages []string) string {
	text, _ := os.ReadFile(peersDirectory + "/versions") // Without the file none is.
	var found []string
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 2 && slices.Contains(packages, words[0]) {
			found = append(found, strings.Join(words, " "))
		}
	}
	return strings.Join(found, ", ")
}

// peer is what all peers have in common.
type peer struct{}

// unpack puts the packages on a host, and then the files. It makes links instead of
// copies, so that the hosts share the programs' memory as they share that of ha.
func (peer) unpack(ctx context.Context, l *lab.Lab, host string, files map[string]string) error {
	if _, err := l.Shell(ctx, host, `cp -rs --remove-destination `+peersDirectory+`/usr /
		ldconfig -X
		mkdir -p /etc/keepalived /etc/corosync `+agentDirectory); err != nil {
		return err
	}
	for path, text := range files {
		if err := l.WriteFile(ctx, host, path, text); err != nil {
			return err
		}
	}
	return nil
}

// holder asks the service, which answers with the name of its host.
func (peer) holder(ctx context.Context, l *lab.Lab) string {
	return l.AskServer(ctx, lab.ServiceTarget.Addr())
}
