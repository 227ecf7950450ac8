package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/testbed/lab"
)

// CheckRideOut tells why a cluster does not promise to ride disturbances out.
func CheckRideOut(spec lab.Spec, detection string) error {
	switch {
	case spec.HasWatchdogs():
		return errors.New("--ride-out needs a fence device, since a watchdog resets a host that is silent for too long: omit --watchdog and --tiebreaker")
	case spec.Nodes < 2:
		return errors.New("--ride-out needs two or more nodes")
	case detection == "fast" || detection == "extreme":
		return fmt.Errorf("detection %s fences a silent host at once: use --ride-out with normal or patient", detection)
	}
	return nil
}

// chooseDisturbances keeps those that suit the lab and the mode, and reports the others.
func (c *chaos) chooseDisturbances(rideOut bool) error {
	status, err := c.lab.Status()
	if err != nil {
		return err
	}
	for _, d := range lab.RideOuts() {
		switch {
		case !d.Possible(status):
			c.tell(d.Name + ": left out, since this lab cannot inject it (see 'ha lab fault --help')")
		case rideOut && !d.Harmless(status.Spec):
			c.tell(d.Name + ": left out, since this cluster need not ride it out")
		default:
			c.disturbances = append(c.disturbances, d)
		}
	}
	return nil
}

// disturb strikes the host, if that suits the disturbance, or those that do.
func (c *chaos) disturb(ctx context.Context, d lab.Disturbance, host string) (on []string, err error) {
	s, err := c.lab.ClusterStatus(ctx)
	if err != nil {
		return nil, err
	}
	serving := lab.ServedBy(s)
	if serving == "" {
		return nil, errors.New("the service does not run")
	}
	on = d.Hosts(c.lab, serving, host)
	if c.rand.IntN(2) == 0 {
		c.rand.Shuffle(len(on), func(i, j int) { on[i], on[j] = on[j], on[i] })
	}
	c.tell(fmt.Sprintf("%s for %v on %v (%s serves, %s leads)", d.Name, d.Lasts.Round(time.Millisecond), on, serving, s.Leader))
	return on, d.Run(ctx, c.lab, on)
}

// asFault is the disturbance as a part of the default mix, where it lasts a random part of its time.
func asFault(d lab.Disturbance) fault {
	return fault{d.Name, 2, func(c *chaos, ctx context.Context, host string) error {
		const longest = 25 * time.Second // so that a run is not spent waiting
		shorter := d
		shorter.Lasts = time.Duration(c.rand.Int64N(int64(min(d.Lasts, longest))))
		_, err := c.disturb(ctx, shorter, host)
		return err
	}}
}

// rideOut is a round of that mode. Disturbances come in random order, and each comes once
// before any is repeated. It returns what it did.
func (c *chaos) rideOut(ctx context.Context) (string, error) {
	if len(c.due) == 0 {
		c.due = c.rand.Perm(len(c.disturbances))
	}
	d := c.disturbances[c.due[0]]
	c.due = c.due[1:]
	c.report.Faults[d.Name]++
	c.report.FaultsTotal++
	on, err := c.disturb(ctx, d, c.host())
	if err != nil {
		return "", fmt.Errorf("%s: %w", d.Name, err)
	}
	// A fencing that has only just begun is to be blamed on this round.
	const aftermath = 2 * time.Second
	return fmt.Sprintf("%s on %v", d.Name, on), lab.Sleep(ctx, aftermath)
}

// calm is what a disturbance must leave as it is. It is seen on the hosts themselves,
// whatever the cluster reports.
type calm struct {
	hosts  []lab.HostStatus
	owners map[string][]string // every start of the ledger, and of the address, is a new claim
}

func observe(l *lab.Lab) (calm, error) {
	status, err := l.Status()
	if err != nil {
		return calm{}, err
	}
	alive, err := l.Owners()
	delete(alive, lab.GuestResource) // It may still be migrating.
	return calm{slices.DeleteFunc(status.Hosts, func(h lab.HostStatus) bool { return !lab.IsNode(h.Name) }), alive}, err
}

// noteHarm reports what has changed since an observation.
func (c *chaos) noteHarm(before calm, cause string) error {
	after, err := observe(c.lab)
	if err != nil {
		return err
	}
	for _, harm := range before.harm(after) {
		c.tell(harm)
		c.report.Harm = append(c.report.Harm, harm+" after "+cause)
	}
	return nil
}

// plantHarm restarts the service, or fences an idle host.
func (c *chaos) plantHarm(ctx context.Context, plant string) error {
	s, err := c.lab.ClusterStatus(ctx)
	if err != nil {
		return err
	}
	args := []string{"resource", "restart", lab.ServiceServer}
	if plant == "fencing" {
		args = []string{"fence", c.other(lab.ServedBy(s)), "--yes"}
	}
	_, err = c.lab.HA(ctx, lab.ServedBy(s), args...)
	return err
}

// harm lists the fencings and stops between two observations.
func (before calm) harm(after calm) (found []string) {
	for i, h := range after.hosts {
		if was := before.hosts[i]; h.Fenced > was.Fenced {
			found = append(found, h.Name+" was fenced")
		} else if h.BootID != was.BootID {
			found = append(found, h.Name+" rebooted")
		}
	}
	for _, what := range slices.Sorted(maps.Keys(before.owners)) {
		if !slices.Equal(before.owners[what], after.owners[what]) {
			found = append(found, "the "+what+" was stopped")
		}
	}
	return found
}
