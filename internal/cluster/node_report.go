package cluster

import (
	"maps"
	"slices"
	"strings"
)

// NodeReport is one kind of report that nodes make, with values of type T. Each value is a transient
// attribute of the reporting member, named by the report's prefix and a key. node_report_table.go
// declares them all.
type NodeReport[T any] struct {
	reportKind
	codec reportCodec[T]
}

// reportKind is the part of a NodeReport that does not depend on its type.
type reportKind struct {
	prefix string
	traits reportTraits
}

// reportTraits specify how the cluster treats a report. Unless they differ, a boot or fencing of the
// node deletes it, and a cleanup does not.
type reportTraits uint8

const noPlan reportTraits = 0

const (
	// causesPlan: each change runs the scheduler.
	causesPlan reportTraits = 1 << iota
	// causesPlanIfServed: it does so only if a virtual IP serves a resource. A needless plan in the
	// middle of a restart could move the resource.
	causesPlanIfServed
	// outlastsBoot: neither a boot nor fencing deletes it.
	outlastsBoot
	// cleanupDeletesByEndpoint: a cleanup deletes the values for the endpoints of the service.
	cleanupDeletesByEndpoint
	// cleanupMarksClaim: a cleanup sets ClaimReport.Cleaned, and the node then clears its failures.
	cleanupMarksClaim
)

var reportKinds []reportKind

func declareReport[T any](prefix string, codec reportCodec[T], traits reportTraits) NodeReport[T] {
	kind := reportKind{prefix, traits}
	reportKinds = append(reportKinds, kind)
	return NodeReport[T]{kind, codec}
}

// reportKindOf returns the report that an attribute belongs to, if any.
func reportKindOf(attribute string) (reportKind, bool) {
	for _, kind := range reportKinds {
		if strings.HasPrefix(attribute, kind.prefix) {
			return kind, true
		}
	}
	return reportKind{}, false
}

// IsReport reports whether the cluster itself has written an attribute, as a node's report.
func IsReport(attribute string) bool {
	_, is := reportKindOf(attribute)
	return is
}

func (k reportKind) is(trait reportTraits) bool { return k.traits&trait != 0 }

// Name returns the attribute for a key.
func (k reportKind) Name(key string) string { return k.prefix + key }

// Key undoes Name. It returns false for an attribute that is not of this report.
func (k reportKind) Key(attribute string) (string, bool) {
	return strings.CutPrefix(attribute, k.prefix)
}

// Has reports whether m has a value for a key.
func (k reportKind) Has(m *Member, key string) bool { return m.Attribute(k.Name(key)) != "" }

// keys returns those for which m has a value, in order.
func (k reportKind) keys(m *Member) (keys []string) {
	for _, a := range m.Attributes {
		if key, ok := k.Key(a.Name); ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// Get returns what m has reported for a key. A missing or invalid value is the zero value.
func (r NodeReport[T]) Get(m *Member, key string) (zero T) {
	text := m.Attribute(r.Name(key))
	if text == "" {
		return zero
	}
	return r.codec.decode(text)
}

// Encode returns a value as it is stored.
func (r NodeReport[T]) Encode(value T) string { return r.codec.encode(value) }

// store returns the command, if one is needed, after which m has an encoded value. "" deletes it.
func (k reportKind) store(m *Member, key, text string) []Command {
	if m.Attribute(k.Name(key)) == text {
		return nil
	}
	return []Command{{Attribute: &AttributeChange{Node: m.Name, Name: k.Name(key), Value: text, Delete: text == ""}}}
}

// replace returns the commands after which m has reported these values and no others.
func (r NodeReport[T]) replace(m *Member, values map[string]T) (commands []Command) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		commands = append(commands, r.store(m, key, r.Encode(values[key]))...)
	}
	for _, key := range r.keys(m) {
		if _, stays := values[key]; !stays {
			deletion := &AttributeChange{Node: m.Name, Name: r.Name(key), Delete: true}
			commands = append(commands, Command{Attribute: deletion})
		}
	}
	return commands
}

// needsPlan reports whether a change of the report has to run the scheduler.
func (k reportKind) needsPlan(c *Config) bool {
	if k.is(causesPlanIfServed) {
		return slices.ContainsFunc(c.VirtualIPs(), func(ip VirtualIP) bool { return ip.Serves != "" })
	}
	return k.is(causesPlan)
}

// lastingAttributes returns those that outlast a node's boot.
func (m *Member) lastingAttributes() (kept []NVPair) {
	for _, a := range m.Attributes {
		if kind, ok := reportKindOf(a.Name); ok && kind.is(outlastsBoot) {
			kept = append(kept, a)
		}
	}
	return kept
}

// cleanUpReports applies a cleanup or a probe to the reports of all nodes.
func (a *applier) cleanUpReports(c *HistoryForget) {
	// A probe follows manual work, which may have closed a port that used to work.
	keepsPorts := !c.Failcount && a.s.FormatInUse() >= FormatKeptPorts
	for _, kind := range reportKinds {
		switch {
		case kind.is(cleanupDeletesByEndpoint) && !keepsPorts:
			a.deleteEndpointReports(kind, c.Resource)
		case kind.is(cleanupMarksClaim):
			a.cleanUpClaims(c.Resource)
		}
	}
}
