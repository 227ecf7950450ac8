package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/internal/testbed/lab"
)

// Presets returns ha with the detections normal and fast.
func Presets() []Contender {
	return []Contender{preset("normal", 1200*time.Millisecond), preset("fast", 205*time.Millisecond)}
}

// FewAndMany returns ha on three hosts and on so many, for crashes alone.
func FewAndMany(hosts int) []Contender {
	few := Presets()[0]
	few.Name, few.faults = "3 hosts", few.faults[:1]
	many := few
	many.Name, many.Hosts, many.Against = fmt.Sprintf("%d hosts", hosts), hosts, few.Name
	many.rest, many.goals = 5*time.Minute, map[string]time.Duration{"crash": 1500 * time.Millisecond}
	return []Contender{few, many}
}

// WithPrevious repeats the main rows with the binary of an earlier release. Each follows its
// original directly, because a machine's speed drifts.
func WithPrevious(contenders []Contender, binary string) (all []Contender) {
	for _, c := range contenders {
		all = append(all, c)
		if slices.Contains([]string{"normal", "fast", "extreme", "vrrp"}, c.Name) {
			c.Name, c.Against, c.binary = c.Name+"-previous", c.Name, binary
			all = append(all, c)
		}
	}
	return all
}

// tiebreakers returns ha on two hosts with watchdogs and each kind of tie-breaker, for crashes alone.
func tiebreakers() (all []Contender) {
	for _, store := range lab.Stores() {
		c := preset("normal", lab.TiebreakerFailoverGoal)
		c.Name, c.Hosts, c.tiebreaker, c.faults = "tiebreaker-"+string(store), 2, store, c.faults[:1]
		c.Setting += fmt.Sprintf(", watchdogs of %v, no fence device, tie-breaker %s", lab.TiebreakerWatchdogTimeout, store)
		all = append(all, c)
	}
	return all
}

// watchdogs returns ha on two hosts with watchdogs and a witness, at the defaults and at the fastest advised setting.
func watchdogs() []Contender {
	with := func(name, detection string, timeout, crashGoal time.Duration) Contender {
		c := preset(detection, crashGoal)
		c.Name, c.watchdog, c.faults = name, timeout, c.faults[:1]
		c.Setting += fmt.Sprintf(", watchdogs of %v, no fence device, a witness", timeout)
		return c
	}
	return []Contender{
		with("watchdogs", "normal", 5*time.Second, 13*time.Second),
		with("watchdogs-fast", "fast", 2*time.Second, 5*time.Second),
	}
}

func preset(detection string, crashGoal time.Duration) Contender {
	return Contender{
		Name: detection, Setting: "ha with detection " + detection, Hosts: 3, Fences: true,
		system: product{detection}, programs: `*ha\ daemon*`, faults: allFaults(), runs: MinRuns, period: 100 * time.Millisecond,
		goals: map[string]time.Duration{"crash": crashGoal, "kill": 60 * time.Millisecond, "move": 100 * time.Millisecond},
	}
}

// product is ha itself.
type product struct{ detection string }

func (p product) install(ctx context.Context, l *lab.Lab) error {
	return formWithService(ctx, l, p.detection)
}

// boot has nothing to do, since a lab's host starts the daemon by itself.
func (product) boot(context.Context, *lab.Lab, string) error { return nil }

func (product) ready(ctx context.Context, l *lab.Lab) (string, error) {
	status, err := l.ClusterStatus(ctx)
	if err != nil {
		return "", err
	}
	if !l.AllOnline(status) || lab.ServedBy(status) == "" {
		return "", errors.New("the cluster does not recover: " + lab.Describe(status))
	}
	return status.Leader, nil
}

func (product) holder(ctx context.Context, l *lab.Lab) string {
	status, err := l.ClusterStatus(ctx)
	if err != nil {
		return ""
	}
	return lab.ServedBy(status)
}

func (product) move(ctx context.Context, l *lab.Lab, from, to string) error {
	args := []string{"resource", "move", lab.ServiceGroup}
	if to != "" {
		args = append(args, to)
	}
	_, err := l.HA(ctx, from, args...)
	return err
}
