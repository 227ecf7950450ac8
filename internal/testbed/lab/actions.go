package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/host/cadence"
)

// actionTimeout bounds one order to the supervisor.
const actionTimeout = 30 * time.Second

func (l *Lab) ask(r request) (reply, error) {
	answer, err := call(l.dir.control(), r, actionTimeout)
	if errors.Is(err, errNotRunning) {
		return reply{}, fmt.Errorf("lab %q was left half-way and does not run: 'ha lab down --name %s' clears it away", l.Spec.Name, l.Spec.Name)
	}
	return answer, err
}

func (l *Lab) order(r request) error {
	_, err := l.ask(r)
	return err
}

// Status tells the state of every host.
func (l *Lab) Status() (*Status, error) {
	answer, err := l.ask(request{Op: opStatus})
	return answer.Status, err
}

// HostStatus tells the state of one host.
func (l *Lab) HostStatus(host string) (HostStatus, error) {
	status, err := l.Status()
	if err != nil {
		return HostStatus{}, err
	}
	for _, h := range status.Hosts {
		if h.Name == host {
			return h, nil
		}
	}
	return HostStatus{}, fmt.Errorf("no host %q in lab %s", host, l.Spec.Name)
}

// Crash cuts a host's power and returns when the host is off for certain.
func (l *Lab) Crash(host string) error { return l.order(request{Op: opPowerOff, Host: host}) }

// Start powers a host on and returns when it takes commands.
func (l *Lab) Start(host string) error {
	if err := l.order(request{Op: opPowerOn, Host: host}); err != nil {
		return err
	}
	for l.Spec.BootTime > 0 {
		h, err := l.HostStatus(host)
		if err != nil {
			return err
		}
		if h.State == "off" {
			return fmt.Errorf("%s did not boot: %s", host, cmp.Or(h.Error, "it was switched off again"))
		}
		if h.State != "booting" {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	return l.awaitKernels(context.Background(), host)
}

// Pause silences a host's network and stops all of its processes.
func (l *Lab) Pause(host string) error { return l.order(request{Op: opPause, Host: host}) }

// Resume ends a pause.
func (l *Lab) Resume(host string) error { return l.order(request{Op: opResume, Host: host}) }

// Cut says which traffic of a host is to be lost.
type Cut struct {
	Host      string
	Link      int       // 0: every link
	Direction Direction // in: the host hears nothing; out: nobody hears it
	Peer      string    // only what passes between Host and Peer; "": everything
	Unplug    bool      // the host's interface loses its carrier too
	// Tiebreaker cuts the host's path to the tie-breaker instead of its links.
	Tiebreaker bool
	Disk       int // with DiskStore, the one disk to cut, counted from 1; 0: all
}

// Cut cuts links of a host.
func (l *Lab) Cut(c Cut) error {
	return l.order(request{Op: opCut, Host: c.Host, Link: c.Link, Direction: c.Direction, Peer: c.Peer, Unplug: c.Unplug, Tiebreaker: c.Tiebreaker, Disk: c.Disk})
}

// Isolate cuts all links of a host in both directions.
func (l *Lab) Isolate(host string) error { return l.Cut(Cut{Host: host, Direction: Both}) }

// Heal ends all cuts, losses and other faults of a host, or of all hosts if host is "".
func (l *Lab) Heal(host string) error { return l.order(request{Op: opHeal, Host: host}) }

// Loss makes a link of the host, or every link if link is 0, lose packets at
// random; 0 percent ends it.
func (l *Lab) Loss(host string, link int, direction Direction, percent float64) error {
	return l.order(request{Op: opLoss, Host: host, Link: link, Direction: direction, Percent: percent})
}

// Sleep is cadence.Sleep as a step that fails if ctx ends.
func Sleep(ctx context.Context, d time.Duration) error {
	cadence.Sleep(ctx, d)
	return ctx.Err()
}
