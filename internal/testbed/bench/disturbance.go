package bench

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"linuxha/internal/testbed/lab"
)

// Outcome is what one disturbance has cost a contender.
type Outcome struct {
	Disturbance string `json:"disturbance"`
	// Fenced has "serving" or "idle" for each fencing, by the host's role before the disturbance.
	Fenced     []string `json:"fenced"`
	DowntimeMS float64  `json:"downtime_ms"` // see lab.ProbeResult.Downtime
}

// realBootTime goes with the slow device. A host that is back within a second rejoins before
// its fencing has been reported, which makes Pacemaker shut down there.
const realBootTime = 10 * time.Second

// withRealDevice returns a contender twice more, with a fence device as slow as a BMC: on
// three hosts for a crash and for disturbances, and on two for a pulled cable.
func withRealDevice(c Contender) []Contender {
	const crashes = 4 // half of them on the leader
	c.Setting += fmt.Sprintf(", a fence device that takes %v, a boot of %v", lab.RideOutFenceTime, realBootTime)
	c.fenceTime, c.bootTime, c.goals = lab.RideOutFenceTime, realBootTime, nil
	crash := allFaults()[0]
	crash.runs = crashes
	three, two := c, c
	three.Name, three.faults = c.Name+"-bmc", []fault{crash}
	three.disturbances = []lab.Disturbance{lab.CarrierFlap, lab.ServingPause, lab.IdlePause, lab.CPULoad, lab.StorageStall, lab.NetworkAway}
	two.Name, two.Hosts, two.faults, two.Against = c.Name+"-two-nodes", 2, nil, ""
	unplugged := lab.CarrierFlap
	unplugged.Name, unplugged.Lasts, unplugged.On = "two nodes, idle host unplugged", 20*time.Second, lab.IdleHost
	two.disturbances = []lab.Disturbance{unplugged}
	if c.Against != "" {
		three.Against += "-bmc"
	}
	return []Contender{three, two}
}

// measureDisturbances runs each once. One that may strike any host strikes the serving one.
func (t *trial) measureDisturbances(ctx context.Context) error {
	status, err := t.lab.Status()
	if err != nil {
		return err
	}
	for _, d := range t.disturbances {
		name := fmt.Sprintf("%s, %v", d.Name, d.Lasts)
		if !d.Possible(status) {
			t.options.Say(name + ": left out, since this lab cannot inject it (see 'ha lab fault --help')")
			continue
		}
		outcome, err := t.disturb(ctx, d)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		outcome.Disturbance = name
		t.Outcomes = append(t.Outcomes, outcome)
		t.bench.record(t.options, newMeasurement(t.Name+": "+name, 0, []float64{outcome.DowntimeMS}))
	}
	return nil
}

func (t *trial) disturb(ctx context.Context, d lab.Disturbance) (Outcome, error) {
	o := Outcome{Fenced: []string{}}
	serving, err := t.place(ctx, false)
	if err != nil {
		return o, err
	}
	before, err := t.lab.Status()
	if err != nil {
		return o, err
	}
	p, err := t.lab.StartProbe(ctx, lab.Client, lab.ServiceTarget, lab.ProbeHTTP, 0)
	if err != nil {
		return o, err
	}
	defer p.Stop()
	if err := p.AwaitAnswers(ctx, 10); err != nil {
		return o, err
	}
	if d.Provoke != "" {
		d.Provoke = cmp.Or(t.write, d.Provoke)
	}
	if err := d.Run(ctx, t.lab, d.Hosts(t.lab, serving, serving)); err != nil {
		return o, err
	}
	// A fencing that the disturbance has caused may still be under way.
	if err := lab.Sleep(ctx, t.fenceTime); err != nil {
		return o, err
	}
	mistakes := t.Mistakes // These fencings are counted in the outcome.
	if _, _, err := t.settle(ctx); err != nil {
		return o, err
	}
	t.Mistakes = mistakes
	if err := p.AwaitAnswers(ctx, 50); err != nil {
		return o, err
	}
	after, err := t.lab.Status()
	if err != nil {
		return o, err
	}
	for i, h := range after.Hosts {
		role := "idle"
		if h.Name == serving {
			role = "serving"
		}
		for range h.Fenced - before.Hosts[i].Fenced {
			o.Fenced = append(o.Fenced, role)
		}
	}
	seen, err := p.Stop()
	o.DowntimeMS = seen.Downtime * 1000
	return o, err
}
