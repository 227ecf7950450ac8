package lab

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Disturbance is a fault of limited duration, with the hosts that it strikes. Chaos runs,
// benchmarks and tests share these definitions.
type Disturbance struct {
	Name  string
	Lasts time.Duration
	On    Target
	// Provoke is a command that makes the cluster use what is broken.
	Provoke string

	// What a lab must have for a cluster to ride it out.
	leastNodes       int
	leastFence       time.Duration
	pairNeedsGateway bool

	fault Fault                                                // injected, unless there is begin
	begin func(l *Lab, host string) error                      // for each host
	end   func(ctx context.Context, l *Lab, on []string) error // before the hosts are healed
}

// Target says which hosts a disturbance strikes.
type Target int

const (
	AnyHost     Target = iota // one, whichever
	IdleHost                  // one that does not run the service
	ServingHost               // the one that does
	AllHosts
)

// The disturbances that a cluster must ride out: it fences no host and stops no service.
var (
	IdlePause    = Disturbance{Name: "idle host paused", Lasts: 20 * time.Second, On: IdleHost, begin: (*Lab).Pause, end: resumeAll, pairNeedsGateway: true}
	ServingPause = Disturbance{Name: "serving host paused", Lasts: 3 * time.Second, On: ServingHost, begin: (*Lab).Pause, end: resumeAll, leastFence: RideOutFenceTime}
	NetworkAway  = Disturbance{Name: "network down", Lasts: 25 * time.Second, On: AllHosts, begin: (*Lab).Isolate, end: reconnectInTurn, leastNodes: 3}
	CPULoad      = Disturbance{Name: "300 busy tasks", Lasts: 15 * time.Second, fault: Fault{Kind: BusyCPU, Number: 300}}
	Leak         = Disturbance{Name: "memory leak", Lasts: 20 * time.Second, fault: Fault{Kind: MemoryLeak}}
	ReaderBurst  = Disturbance{Name: "500 API readers", Lasts: 15 * time.Second, fault: Fault{Kind: Readers, Number: 500}}
	LogBlock     = Disturbance{Name: "log blocked", Lasts: time.Minute, fault: Fault{Kind: BlockedLog}, begin: blockLog, Provoke: replan}
	DiskStall    = Disturbance{Name: "one disk stalled", Lasts: 15 * time.Second, fault: Fault{Kind: StalledDisk}, Provoke: commit}
	StorageStall = Disturbance{Name: "all disks stalled", Lasts: 15 * time.Second, On: AllHosts, fault: Fault{Kind: StalledDisk}, Provoke: commit}
	CarrierFlap  = Disturbance{Name: "carrier lost", Lasts: 300 * time.Millisecond, begin: unplug}
)

// RideOutFenceTime is the time of a fence device with which all of those are ridden out.
const RideOutFenceTime = 5 * time.Second

// RideOuts returns all of those disturbances.
func RideOuts() []Disturbance {
	return []Disturbance{IdlePause, ServingPause, NetworkAway, CPULoad, Leak, ReaderBurst, LogBlock, DiskStall, StorageStall, CarrierFlap}
}

// Possible reports whether the disturbance can be injected in the lab.
func (d Disturbance) Possible(lab *Status) bool {
	switch d.fault.Kind {
	case BusyCPU, MemoryLeak:
		return lab.Pressure
	case StalledDisk, BlockedLog:
		return lab.HostFaults
	}
	return true
}

// Harmless reports whether a cluster in the lab must ride the disturbance out.
func (d Disturbance) Harmless(lab Spec) bool {
	return lab.Nodes >= d.leastNodes && lab.FenceTime >= d.leastFence && (!d.pairNeedsGateway || lab.Nodes > 2 || lab.Gateway)
}

// Hosts returns the hosts to strike, given the serving one and the one to prefer.
func (d Disturbance) Hosts(l *Lab, serving, preferred string) []string {
	others := slices.DeleteFunc(l.Nodes(), func(n string) bool { return n == serving })
	switch {
	case d.On == AllHosts:
		return append(others, serving) // the worst order for reconnectInTurn
	case d.On == ServingHost:
		return []string{serving}
	case d.On == IdleHost && preferred == serving:
		return others[:1]
	}
	return []string{preferred}
}

// Commands that change nothing.
const (
	commit = "ha access close health"              // Every node writes its state.
	replan = "ha resource probe " + ServiceAddress // The leader logs a transition.
)

// Run disturbs the hosts, and returns when they are healed.
func (d Disturbance) Run(ctx context.Context, l *Lab, on []string) (err error) {
	for _, host := range on {
		if d.begin != nil {
			err = errors.Join(err, d.begin(l, host))
		} else {
			err = errors.Join(err, l.Inject(host, d.fault))
		}
	}
	if err == nil {
		lasting, cancel := context.WithTimeout(ctx, d.Lasts)
		defer cancel()
		if d.Provoke != "" {
			_, _ = l.Shell(lasting, on[0], d.Provoke) // It may well hang.
		}
		<-lasting.Done()
	}
	if d.end != nil {
		err = errors.Join(err, d.end(ctx, l, on))
	}
	for _, host := range on {
		err = errors.Join(err, l.Heal(host))
	}
	return errors.Join(err, ctx.Err())
}

func unplug(l *Lab, host string) error { return l.Cut(Cut{Host: host, Direction: Both, Unplug: true}) }

// blockLog also gives a follower something to log: the loss of its last link.
func blockLog(l *Lab, host string) error {
	if err := l.Inject(host, Fault{Kind: BlockedLog}); err != nil || l.Spec.Links == 1 {
		return err
	}
	return l.Inject(host, Fault{Kind: CarrierLoss, Link: l.Spec.Links, Time: 300 * time.Millisecond})
}

// resumeAll leaves out a host that was fenced meanwhile.
func resumeAll(_ context.Context, l *Lab, on []string) error {
	for _, host := range on {
		if err := l.Resume(host); err != nil {
			if h, unknown := l.HostStatus(host); unknown != nil || h.State == "paused" {
				return err
			}
		}
	}
	return nil
}

// reconnectInTurn brings the last host's ports back 3 s after those of the others.
func reconnectInTurn(ctx context.Context, l *Lab, on []string) error {
	for _, host := range on[:len(on)-1] {
		if err := l.Heal(host); err != nil {
			return err
		}
	}
	return Sleep(ctx, 3*time.Second)
}
