package chaos

import (
	"context"
	"time"

	"linuxha/internal/testbed/lab"
)

// killDaemon kills a daemon alone, and starts it again before or after the others
// have given it up.
func (c *chaos) killDaemon(ctx context.Context, host string) error {
	if _, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("9")); err != nil {
		return err
	}
	if err := lab.Sleep(ctx, time.Duration(c.rand.IntN(3000))*time.Millisecond); err != nil {
		return err
	}
	return c.startDaemon(ctx, host)
}

func (c *chaos) startDaemon(ctx context.Context, host string) error {
	_, _, err := c.lab.Output(ctx, host, "sh", "-c", "ha daemon >>/var/log/ha.log 2>&1 </dev/null &")
	return err
}

// loseDaemon kills a daemon that does not come back by itself: its host is fenced,
// or its watchdog resets it. Where nobody is left to do that, an administrator
// comes in the end.
func (c *chaos) loseDaemon(ctx context.Context, host string) error {
	const administrator = 20 * time.Second
	boot, err := c.bootID(host)
	if err != nil {
		return err
	}
	if _, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("9")); err != nil {
		return err
	}
	for begin := time.Now(); time.Since(begin) < administrator; {
		if now, err := c.bootID(host); err != nil || now != boot {
			return err
		}
		if err := lab.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	return c.startDaemon(ctx, host)
}

// bootID returns that of a host, "" while it is off.
func (c *chaos) bootID(host string) (string, error) {
	h, err := c.lab.HostStatus(host)
	return h.BootID, err
}

// stopDaemon stops a daemon in an orderly way, and starts it again. One that cannot
// end, since others are missing, is killed as an init system does in the end.
func (c *chaos) stopDaemon(ctx context.Context, host string) error {
	const patience = 5 * time.Second
	if _, _, err := c.lab.Output(ctx, host, "sh", "-c", lab.SignalDaemon("TERM")); err != nil {
		return err
	}
	if err := c.awaitEnd(ctx, host, patience); err != nil {
		return err
	}
	if err := lab.Sleep(ctx, time.Duration(c.rand.IntN(1500))*time.Millisecond); err != nil {
		return err
	}
	return c.startDaemon(ctx, host)
}
