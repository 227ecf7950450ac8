package cluster

// A node reports the faults of its copies in transient attributes, which only placement reads.
const (
	copyFaultPrefix = "#copy-"
	copyLagPrefix   = "#lag-"
)

// CopyFault returns why the node's copy of a replicated resource could not serve, or "".
func (m *Member) CopyFault(id string) string { return m.Attribute(copyFaultPrefix + id) }

// CopyLag returns how the node's copy exceeds its lag limit, or "".
func (m *Member) CopyLag(id string) string { return m.Attribute(copyLagPrefix + id) }

// SetCopyFaults returns the commands after which m has reported these texts, by resource, and no others.
func (m *Member) SetCopyFaults(faults, lags map[string]string) []Command {
	return append(m.setPrefixed(copyFaultPrefix, faults), m.setPrefixed(copyLagPrefix, lags)...)
}
