package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/testbed/lab"
)

// size is a number of resources, with the goals for their start and for their recovery after
// the crash of a host. Without a goal the recovery is not measured.
type size struct {
	resources       int
	start, recovery time.Duration
}

var sizes = []size{
	{100, 3 * time.Second, 0},
	{300, 6 * time.Second, 0},
	{1000, 15 * time.Second, 6 * time.Second},
	{3000, 45 * time.Second, 0},
	{10_000, time.Minute, 0},
}

// MeasureSizes measures, once for each of several sizes, how long three nodes take to start many
// new resources beside a service that must not be disturbed.
func (b *Bench) MeasureSizes(ctx context.Context, o Options) error {
	for _, s := range sizes {
		o.Say(fmt.Sprintf("measuring with %d resources", s.resources))
		l, err := lab.Up(ctx, lab.Spec{Name: o.Name, Nodes: 3, Links: 2, Temporary: true}, o.Binary)
		if err != nil {
			return err
		}
		err = measureSize(ctx, l, s, func(what string, goal, took time.Duration) {
			b.record(o, newMeasurement(fmt.Sprintf("%d %s", s.resources, what), goal, []float64{float64(took.Milliseconds())}))
		})
		if err = errors.Join(err, l.Down(context.WithoutCancel(ctx))); err != nil {
			return fmt.Errorf("%d resources: %w", s.resources, err)
		}
	}
	return nil
}

func measureSize(ctx context.Context, l *lab.Lab, s size, record func(what string, goal, took time.Duration)) error {
	if err := formWithService(ctx, l, "normal"); err != nil {
		return err
	}
	if _, err := l.Await(ctx, lab.ServiceTimeout, "the service runs", func(s *client.Status) bool { return l.AllOnline(s) && lab.ServedBy(s) != "" }); err != nil {
		return err
	}
	var many strings.Builder
	for i := range s.resources {
		fmt.Fprintf(&many, "resource \"r%d\" {\n  agent  = \"ha:process\"\n  params = { command = \"sleep infinity\" }\n}\n", i)
	}
	// A large status costs the machine time that the starts need, so it is seldom asked for.
	seldom := max(100*time.Millisecond, time.Duration(s.resources)*time.Millisecond/3)
	allRun := func(status *client.Status) bool {
		return len(status.Resources) > s.resources && !slices.ContainsFunc(status.Resources, func(r client.Resource) bool { return r.State != "started" })
	}
	begun := time.Now()
	if err := l.Apply(ctx, l.BaseConfig("normal")+lab.ServiceConfig(lab.ProcessServer)+many.String()); err != nil {
		return err
	}
	home := ""
	var disturbed error
	status, err := l.AwaitEvery(ctx, lab.ServiceTimeout+4*s.start, seldom, "all run", func(status *client.Status) bool {
		if home == "" {
			home = lab.ServedBy(status)
		}
		if !l.AllOnline(status) || home == "" || lab.ServedBy(status) != home {
			disturbed = errors.New("a node was lost, or the service beside them was stopped")
		}
		return disturbed != nil || allRun(status)
	})
	if err = errors.Join(err, disturbed); err != nil {
		return err
	}
	record("new resources run", s.start, time.Since(begun))
	if s.recovery == 0 {
		return nil
	}
	begun = time.Now()
	if err := l.Crash(status.Leader); err != nil {
		return err
	}
	noticed := func(n client.Node) bool { return n.Name == status.Leader && n.Since.After(begun) }
	if _, err := l.AwaitEvery(ctx, lab.ServiceTimeout, seldom, "all run again", func(now *client.Status) bool {
		return slices.ContainsFunc(now.Nodes, noticed) && allRun(now)
	}); err != nil {
		return err
	}
	record("resources run again after the leader's crash", s.recovery, time.Since(begun))
	return nil
}
