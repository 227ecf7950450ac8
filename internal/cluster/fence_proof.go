package cluster

import "time"

// joinOf is who has ordered a Replacement. It is stored, so it must not change.
func joinOf(node string) string { return "join of " + node }

// Replacement returns the event that records the join of a new host under a name that the cluster
// has known before.
func Replacement(node string) *Event {
	text := node + " joins again and may be another machine: check that its fence device controls the new host"
	return &Event{Kind: "node", Severity: "warning", Node: node, Text: text, Details: Ordered(joinOf(node))}
}

func (e *Event) isReplacement() bool { return e.Details[OrderedBy] == joinOf(e.Node) }

// FenceProof is a fencing that a device has really carried out.
type FenceProof struct {
	Time   time.Time     `json:"time"`
	Device string        `json:"device"` // the last of its level
	Took   time.Duration `json:"took"`   // with the device's delay
}

// ProvenFencing returns the last fencing of a node if it says something about the host that
// has this name now. Otherwise replaced is the time at which that host joined, if it is untested.
func (s *State) ProvenFencing(node string) (proof *FenceProof, replaced time.Time) {
	n := s.Facts.Node(node)
	if n.Proven {
		return n.Fenced, time.Time{}
	}
	return nil, n.Replaced
}

// UntestedReplacement reports whether a host has joined under a known name, and has not returned
// from a fencing since. Until then, nothing shows which machine its device switches.
func (s *State) UntestedReplacement(m *Member) bool { return !s.Facts.Node(m.Name).Replaced.IsZero() }

// UntestedRepair reports the same of a host that a device has left running.
func (s *State) UntestedRepair(m *Member) bool { return !s.Facts.Node(m.Name).Survived.IsZero() }

// testsDevice reports whether the return of its target would show that a device works. One that is
// slower than the watchdog never gets to succeed.
func (f *Fencing) testsDevice() bool {
	if !f.ends() || f.Watchdog {
		return false
	}
	wasOvertaken := f.Error == WatchdogFirst && len(f.Failed) == 0
	return f.Result == FencingOK || wasOvertaken
}

// noteFencing records what the end of a fencing proves. m is its target, which is not off yet.
func (a *applier) noteFencing(m *Member, f *Fencing, device string) {
	n := a.s.Facts.editNode(m.Name)
	n.Boots = nil
	// A fencing that was due before a replacement may end after it, but is still one of the old host.
	current := m.Since.After(n.Replaced)
	if f.Result == FencingOK && device != "" {
		n.Fenced, n.Proven = &FenceProof{Time: a.time, Device: device, Took: f.Ended.Sub(f.Begun)}, current
	}
	if current && f.testsDevice() {
		n.TestedBoot = f.Target.Boot
	}
}

// noteBoot records that m is about to join in a new boot.
func (a *applier) noteBoot(m *Member) {
	if m.Incarnation.Boot == "" {
		return
	}
	if a.s.Facts.Node(m.Name).TestedBoot == m.Incarnation.Boot {
		n := a.s.Facts.editNode(m.Name)
		n.Replaced, n.Survived, n.TestedBoot = time.Time{}, time.Time{}, ""
	}
	for _, f := range a.s.Fencings {
		if f.Open() && f.ends() {
			a.s.Facts.countBoot(f.Target.Node, m.Name)
		}
	}
}

// devicesChanged drops the proof of each device that has another definition than in old.
func (a *applier) devicesChanged(old *Config) {
	a.distrustRenamed(old)
	a.s.Facts.resetBoots()
	for _, n := range a.s.Facts.Nodes {
		if n.Fenced != nil && old.fenceDigest(n.Fenced.Device) != a.s.Config.fenceDigest(n.Fenced.Device) {
			n = a.s.Facts.editNode(n.Name)
			n.Fenced, n.Proven = nil, false
		}
	}
}
