package cluster

import (
	"cmp"
	"strings"

	"linuxha/internal/cluster/replication"
)

// A node reports the faults of its copies in transient attributes, which only placement reads.
const (
	copyFaultPrefix = "#copy-"
	copyLagPrefix   = "#lag-"
	copySlotsPrefix = "#slots-"
)

// OwnCopyFault returns why the node's copy of a replicated resource could not serve, or "". Faults that
// all running copies share are no reason to prefer one. A copy that is being built has yet to find its own.
func (s *State) OwnCopyFault(m *Member, id string) string {
	if m == nil || m.Attribute(copyFaultPrefix+id) == "" {
		return ""
	}
	faults := func(m *Member) replication.Faults { return decodeAttribute[replication.Faults](m, copyFaultPrefix+id) }
	var others []replication.Faults
	for i := range s.Members {
		other := &s.Members[i]
		if runs := s.Presence(other, id) != Absent || s.restartsPrimary(other, id); runs && !s.Replicated(id).Copies[other.Name].Flushed.IsZero() {
			others = append(others, faults(other))
		}
	}
	return strings.Join(faults(m).Beyond(others), "; ")
}

// CopyLag returns how the replay of the node's copy is stuck or beyond its limit, or "". A seal cures that.
func (m *Member) CopyLag(id string) string { return m.Attribute(copyLagPrefix + id) }

// LacksSlots reports whether promoting the node's copy would cost an outside consumer its position.
func (m *Member) LacksSlots(id string) bool { return m.Attribute(copySlotsPrefix+id) != "" }

// SetCopyFaults returns the commands after which m's attributes agree with a report on its copy.
func (m *Member) SetCopyFaults(id string, report replication.Report) (commands []Command) {
	set := func(prefix, value string) {
		if m.Attribute(prefix+id) != value {
			commands = append(commands, Command{Attribute: &AttributeChange{Node: m.Name, Name: prefix + id, Value: value, Delete: value == ""}})
		}
	}
	faults, none := "", &replication.Finding{}
	if f := report.Faults(); len(f.Texts) > 0 {
		faults = encodeAttribute(f)
	}
	set(copyFaultPrefix, faults)
	set(copyLagPrefix, cmp.Or(report.Found(replication.ReplayStuck, replication.Lags), none).Text)
	set(copySlotsPrefix, cmp.Or(report.Found(replication.SlotUnready), none).Text)
	return commands
}
