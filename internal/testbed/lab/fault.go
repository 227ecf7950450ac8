package lab

import (
	"cmp"
	"fmt"
	"time"
)

// Fault is a way in which a host misbehaves without a clean crash. It lasts until Heal.
// Faults of the disk, the log and the network outlast a reboot; load ends with the boot.
type Fault struct {
	Kind FaultKind `json:"kind"`
	// Time is how long a sync of SlowDisk takes, or how long CarrierLoss lasts.
	Time time.Duration `json:"time,omitempty"`
	// Number is the count of BusyCPU's tasks or of Readers, the largest packet of
	// MTUHole in bytes, or the port of BlockedTCP; 0: DefaultNumber.
	Number int `json:"number,omitempty"`
	// Link is that of a network fault; 0: every link.
	Link int `json:"link,omitempty"`
	// Direction of BlockedTCP: connections to the host, from it, or (also "") both.
	Direction Direction `json:"direction,omitempty"`
}

// FaultKind names a fault.
type FaultKind string

// These need Spec.HostFaults.
const (
	SlowDisk    FaultKind = "slow-disk"    // each sync of the cluster's state takes Time
	StalledDisk FaultKind = "stalled-disk" // those syncs hang
	FailedDisk  FaultKind = "failed-disk"  // they fail with EIO
	BlockedLog  FaultKind = "blocked-log"  // the daemon's writes to its log hang
	BusyCPU     FaultKind = "busy-cpu"     // the host has one CPU, and Number tasks spin on it
	MemoryLeak  FaultKind = "memory-leak"  // a program leaks until the OOM killer ends it, again and again
)

// These work in every lab.
const (
	Readers     FaultKind = "readers"      // Number clients read the daemon's API at once
	MTUHole     FaultKind = "mtu-hole"     // the switch drops packets of more than Number bytes
	BlockedTCP  FaultKind = "blocked-tcp"  // the switch drops TCP to port Number
	CarrierLoss FaultKind = "carrier-loss" // ends by itself after Time; Inject returns then
)

// MaxFaultTime bounds Fault.Time.
const MaxFaultTime = 20 * time.Second

// faultNumbers has the default and the range of Fault.Number.
var faultNumbers = map[FaultKind]struct{ standard, least, most int }{
	BusyCPU: {300, 1, 1000}, Readers: {500, 1, 5000}, MTUHole: {1400, 68, 1499}, BlockedTCP: {694, 1, 65535},
}

// DefaultNumber is what a Fault.Number of 0 stands for.
func (k FaultKind) DefaultNumber() int { return faultNumbers[k].standard }

// Validate checks the time, the number and the direction.
func (f Fault) Validate() error {
	switch n := faultNumbers[f.Kind]; {
	case (f.Kind == SlowDisk || f.Kind == CarrierLoss || f.Kind == SlowClaim || f.Kind == LateClaim) && (f.Time <= 0 || f.Time > MaxFaultTime):
		return fmt.Errorf("%s of %v: want a time above 0 and up to %v", f.Kind, f.Time, MaxFaultTime)
	case f.Number != 0 && (f.Number < n.least || f.Number > n.most):
		return fmt.Errorf("%s with %d: want %d to %d", f.Kind, f.Number, n.least, n.most)
	case f.Direction != "" && !f.Direction.Valid():
		return fmt.Errorf("direction %q: want in, out or both", f.Direction)
	}
	return nil
}

func (f Fault) String() string {
	switch {
	case f.Time > 0:
		return fmt.Sprintf("%s %v", f.Kind, f.Time)
	case f.Number > 0:
		return fmt.Sprintf("%s %d", f.Kind, f.Number)
	}
	return string(f.Kind)
}

// Inject starts a fault on a host, and returns once it acts.
func (l *Lab) Inject(host string, f Fault) error {
	return l.order(request{Op: opInject, Host: host, Link: f.Link, Fault: f})
}

func (h *host) inject(f Fault) error {
	if err := f.Validate(); err != nil {
		return err
	}
	if f.Number == 0 {
		f.Number = f.Kind.DefaultNumber()
	}
	switch f.Kind {
	case SlowClaim, LateClaim, FailedClaim:
		if !h.lab.spec.Routed {
			return errNotRouted
		}
		h.claimFault.Store(&f)
		return nil
	case MTUHole:
		return h.rewire(f.Link, func(_ int, c *cable) { c.mtu = f.Number })
	case BlockedTCP:
		return h.rewire(f.Link, func(_ int, c *cable) {
			if f.Direction.in() {
				c.tcpIn = f.Number
			}
			if f.Direction.out() {
				c.tcpOut = f.Number
			}
		})
	case CarrierLoss, Readers:
		if h.lab.spec.kernelOf(h.Name) != "" {
			return fmt.Errorf("%s does not reach a host with a kernel of its own", f.Kind)
		}
		if f.Kind == Readers {
			return h.startLoad(f)
		}
		return h.loseCarrier(f.Link, f.Time)
	case SlowDisk, StalledDisk, FailedDisk, BlockedLog, BusyCPU, MemoryLeak:
		if !h.hasHostFaults() {
			return fmt.Errorf("%s needs a node of a lab created with 'ha lab up --host-faults'", f.Kind)
		}
		if f.Kind == BusyCPU || f.Kind == MemoryLeak {
			return h.startLoad(f)
		}
		h.io.set(f)
		return nil
	}
	return fmt.Errorf("unknown fault %q", f.Kind)
}

func (h *host) hasHostFaults() bool { return h.lab.spec.HostFaults && h.node() }

func (h *host) loseCarrier(link int, long time.Duration) error {
	if err := h.rewire(link, func(_ int, c *cable) { c.noCarrier = true }); err != nil {
		return err
	}
	time.Sleep(long)
	return h.rewire(link, func(_ int, c *cable) { c.noCarrier = false })
}

// heal ends every fault of the host.
func (h *host) heal() error {
	h.deviceFailed.Store(false)
	h.claimFault.Store(nil)
	h.io.heal()
	if err := h.rewire(everyCable, func(_ int, c *cable) { *c = cable{deafTo: map[string][6]byte{}} }); err != nil {
		return err
	}
	if err := h.lab.disks.heal(h.Name); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.endLoads()
}

// faults lists the host's faults other than those of its links. The caller holds h.mu.
func (h *host) faults() (list []string) {
	if !h.deviceWorks() {
		list = append(list, "dead fence device")
	}
	for _, disk := range h.lab.disks.cutFrom(h.Name) {
		list = append(list, fmt.Sprintf("shared disk %d cut", disk))
	}
	disk, log, _ := h.io.get()
	active := []Fault{disk, log, *cmp.Or(h.claimFault.Load(), &Fault{})}
	for _, l := range h.loads {
		active = append(active, l.Fault)
	}
	for _, f := range active {
		if f.Kind != "" {
			list = append(list, f.String())
		}
	}
	return list
}
