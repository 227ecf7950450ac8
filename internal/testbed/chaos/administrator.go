package chaos

import (
	"context"
	"fmt"
	"time"

	"linuxha/internal/testbed/lab"
)

// initScript is an LSB service "slip" whose start and stop do what they are told.
const initScript = `#!/bin/sh
# Provides: slip
case "$1" in
start) %s ;;
stop) %s ;;
status) [ -e /run/slip ] || exit 3 ;;
esac
`

const slip = "\nresource \"slip\" {\n  agent = \"lsb:slip\"\n}\n"

// What "slip" does to start and to stop.
var (
	works = [2]string{"touch /run/slip", "rm -f /run/slip"}
	slow  = [2]string{"sleep 3; touch /run/slip", "rm -f /run/slip"}
	wrong = [2]string{"exit 1", "exit 1"}
)

// installSlip writes the script of "slip" on every host that is on.
func (c *chaos) installSlip(ctx context.Context, does [2]string) {
	for _, node := range c.lab.Nodes() {
		script := fmt.Sprintf(initScript, does[0], does[1])
		if _, _, err := c.lab.Output(ctx, node, "sh", "-c", "printf %s \"$1\" >/etc/init.d/slip; chmod +x /etc/init.d/slip", "sh", script); err != nil {
			c.tell(fmt.Sprintf("no script on %s: %v", node, err))
		}
	}
}

// mistake is a service that can neither be started nor stopped. Somebody sees that after
// a while, mends it, and takes it out again.
func (c *chaos) mistake(ctx context.Context, _ string) error {
	c.installSlip(ctx, wrong)
	if err := c.apply(ctx, slip); err != nil {
		return err
	}
	if err := lab.Sleep(ctx, time.Duration(c.rand.IntN(6000))*time.Millisecond); err != nil {
		return err
	}
	c.installSlip(ctx, works)
	return c.apply(ctx, "")
}

// hurry changes the configuration while a service takes its time to start.
func (c *chaos) hurry(ctx context.Context, _ string) error {
	c.installSlip(ctx, slow)
	for _, text := range []string{slip, slip + "\nresource \"extra\" {\n  agent  = \"ha:process\"\n  params = { command = \"sleep infinity\" }\n}\n", ""} {
		if err := c.apply(ctx, text); err != nil {
			return err
		}
		if err := lab.Sleep(ctx, time.Duration(c.rand.IntN(2500))*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// apply makes the cluster run what it always runs, and more.
func (c *chaos) apply(ctx context.Context, more string) error {
	const patience = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c.extra = false
	return c.lab.Apply(ctx, c.config+more)
}

// stopAll stops all daemons in an orderly way, at once or one after the other, and starts
// them again: first a majority, then the others.
func (c *chaos) stopAll(ctx context.Context, _ string) error {
	const patience = 30 * time.Second
	nodes := c.lab.Nodes()
	c.rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	between := time.Duration(c.rand.IntN(2)*c.rand.IntN(2000)) * time.Millisecond
	for _, node := range nodes {
		if _, _, err := c.lab.Output(ctx, node, "sh", "-c", lab.SignalDaemon("TERM")); err != nil {
			return fmt.Errorf("stop the daemon of %s: %w", node, err)
		}
		if err := lab.Sleep(ctx, between); err != nil {
			return err
		}
	}
	for _, node := range nodes {
		if err := c.awaitEnd(ctx, node, patience); err != nil {
			return err
		}
	}
	for i, node := range nodes {
		if i == len(nodes)/2+1 {
			if err := lab.Sleep(ctx, time.Duration(c.rand.IntN(5000))*time.Millisecond); err != nil {
				return err
			}
		}
		if err := c.startDaemon(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

// awaitEnd waits until a daemon has ended; who takes longer is killed, as an init system
// does in the end.
func (c *chaos) awaitEnd(ctx context.Context, node string, patience time.Duration) error {
	for begin := time.Now(); ; {
		if _, _, err := c.lab.Output(ctx, node, "sh", "-c", lab.SignalDaemon("0")); err != nil {
			return nil
		}
		if time.Since(begin) > patience {
			_, _, _ = c.lab.Output(ctx, node, "sh", "-c", lab.SignalDaemon("9")) // it may just have ended
			return nil
		}
		if err := lab.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// loseRecords takes away what daemons keep in /run, as an overzealous clean-up does, and
// now and then the daemon as well.
func (c *chaos) loseRecords(ctx context.Context, host string) error {
	if _, _, err := c.lab.Output(ctx, host, "sh", "-c", "rm -rf /run/ha"); err != nil {
		return err
	}
	if c.rand.IntN(2) == 0 {
		return nil
	}
	return c.killDaemon(ctx, host)
}
