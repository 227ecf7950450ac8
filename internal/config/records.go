package config

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Agents of replicated data record in the configuration which replica is current: as permanent
// node attributes, cluster properties or, for DRBD, a constraint. Any file is older than these records,
// and a stale record promotes a stale replica. So a file supplies them only together with a
// resource that the cluster does not have yet.

// AgentRecord is one such record, and what a change of the configuration does with it.
type AgentRecord struct {
	Node       string        `json:"node,omitempty"`
	Attribute  string        `json:"attribute,omitempty"`
	Constraint string        `json:"constraint,omitempty"` // instead of a node attribute
	Property   string        `json:"property,omitempty"`   // of the cluster, likewise
	Set        string        `json:"set,omitempty"`        // the block that has the property
	Outcome    RecordOutcome `json:"outcome"`
	Value      string        `json:"value,omitempty"`   // of the attribute, after the change
	Ignored    string        `json:"ignored,omitempty"` // another value that the file has
}

// RecordOutcome is what a change does with an AgentRecord.
type RecordOutcome string

const (
	RecordKept     RecordOutcome = "kept"     // the cluster's record stays
	RecordImported RecordOutcome = "imported" // the file's record comes in with its resource
	RecordIgnored  RecordOutcome = "ignored"  // only the file has it, and the resource exists already
	RecordRemoved  RecordOutcome = "removed"  // the cluster's constraint goes with its resource
	RecordRestored RecordOutcome = "restored" // and returns with it
)

// recordOwners returns a function that maps the name of a node attribute to the cloned resource
// whose agent writes it, or to "". The name is all there is to go by in an imported file.
func recordOwners(cfg *cluster.Config) func(attribute string) string {
	byName, byPrefix := map[string]string{}, map[string]string{}
	var walk func(rs []cluster.Resource, cloned bool)
	walk = func(rs []cluster.Resource, cloned bool) {
		for i := range rs {
			r := &rs[i]
			walk(r.Children, cloned || r.Kind == cluster.Clone)
			if !cloned || r.Kind != cluster.Primitive {
				continue
			}
			byName["master-"+r.ID], byName[r.ID+"-data-status"] = r.ID, r.ID
			switch agent, _ := cfg.ParamsOf(r); agent.Type {
			case "SAPHana", "SAPHanaController":
				byPrefix["hana"], byPrefix["lpa"] = r.ID, r.ID
			case "db2":
				byPrefix["db2hadr"] = r.ID
			}
		}
	}
	walk(cfg.Resources, false)
	return func(attribute string) string {
		prefix, _, _ := strings.Cut(attribute, "_")
		return cmp.Or(byName[cluster.ConfiguredID(attribute)], byPrefix[prefix])
	}
}

// takeRecords returns a copy of cfg without its records, the removed attributes by node, and
// the removed constraints. Attributes are records if isRecord holds for them.
func takeRecords(cfg *cluster.Config, isRecord func(node string, p cluster.NVPair) bool) (*cluster.Config, []AgentRecord, []cluster.Location) {
	out := *cfg
	out.Nodes, out.Locations = nil, nil
	var attributes []AgentRecord
	for _, n := range cfg.Nodes {
		had := len(n.Attributes)
		n.Attributes = pruned(n.Attributes, func(p cluster.NVPair) bool { return isRecord(n.Name, p) })
		if len(n.Attributes) > 0 || had == 0 || !Silent(&n) {
			out.Nodes = append(out.Nodes, n)
		}
	}
	for _, n := range cfg.Nodes {
		for _, set := range n.Attributes {
			for _, p := range set.Pairs {
				if isRecord(n.Name, p) && findRecord(attributes, n.Name, p.Name) < 0 {
					attributes = append(attributes, AgentRecord{Node: n.Name, Attribute: p.Name, Value: p.Value})
				}
			}
		}
	}
	var fences []cluster.Location
	for _, l := range cfg.Locations {
		if cluster.IsDRBDFence(l) {
			fences = append(fences, l)
		} else {
			out.Locations = append(out.Locations, l)
		}
	}
	if len(fences) > 0 {
		MarkLocations(&out, func(*cluster.Location) bool { return false })
	}
	return &out, attributes, fences
}

func findRecord(records []AgentRecord, node, attribute string) int {
	return slices.IndexFunc(records, func(r AgentRecord) bool { return r.Attribute == attribute && strings.EqualFold(r.Node, node) })
}

// recordsOf is takeRecords for the attributes that an agent has written or, by their names, will write.
func recordsOf(cfg *cluster.Config) (*cluster.Config, []AgentRecord, []cluster.Location) {
	owner := recordOwners(cfg)
	return takeRecords(cfg, func(_ string, p cluster.NVPair) bool {
		return owner(p.Name) != "" || p.ID == cluster.ByAgent && p.Name != Standby && p.Name != Maintenance
	})
}

// WithoutAgentRecords returns a configuration as it may be saved and applied later.
func WithoutAgentRecords(cfg *cluster.Config) *cluster.Config {
	out, _, _ := recordsOf(cfg)
	out.Options, _ = takeProperties(out.Options)
	return out
}

// AgentRecords lists the records in a file, as a cluster without resources would import them.
func AgentRecords(cfg *cluster.Config) []AgentRecord {
	return KeepAgentRecords(&cluster.Config{}, Editable(cfg))
}

// KeepAgentRecords replaces the records in cfg by those of the running configuration.
func KeepAgentRecords(running, cfg *cluster.Config) []AgentRecord {
	_, records, fences := recordsOf(running)
	for i := range records {
		records[i].Outcome = RecordKept
	}
	owner := recordOwners(cfg)
	next, offered, offeredFences := takeRecords(cfg, func(node string, p cluster.NVPair) bool {
		return owner(p.Name) != "" || findRecord(records, node, p.Name) >= 0
	})
	for _, r := range offered {
		records = offerRecord(records, r, running.FindResource(owner(r.Attribute)) == nil)
	}
	for _, r := range records {
		if r.Outcome != RecordIgnored {
			SetNode(next, r.Node, r.Attribute, cluster.NVPair{ID: cluster.ByAgent, Value: r.Value})
		}
	}

	for _, l := range fences {
		l = followDRBDRename(l, running, next)
		outcome := RecordRemoved
		if l.Resource == "" || next.FindResource(l.Resource) != nil {
			next.Locations, outcome = append(next.Locations, l), RecordKept
		}
		records = append(records, AgentRecord{Constraint: l.ID, Outcome: outcome})
	}
	for _, l := range offeredFences {
		switch {
		case slices.ContainsFunc(next.Locations, func(kept cluster.Location) bool { return kept.ID == l.ID }):
		case running.FindResource(l.Resource) == nil:
			next.Locations = append(next.Locations, l)
			records = append(records, AgentRecord{Constraint: l.ID, Outcome: RecordImported})
		default:
			records = append(records, AgentRecord{Constraint: l.ID, Outcome: RecordIgnored})
		}
	}
	if len(fences)+len(offeredFences) > 0 {
		MarkLocations(next, func(l *cluster.Location) bool { return cluster.IsDRBDFence(*l) })
	}
	*cfg = *next
	return append(records, KeepProperties(running, cfg)...)
}

// offerRecord adds a file's record to the cluster's. isNew says whether its resource comes with the file.
func offerRecord(records []AgentRecord, r AgentRecord, isNew bool) []AgentRecord {
	same := func(o AgentRecord) bool {
		return o.Attribute == r.Attribute && o.Property == r.Property && strings.EqualFold(o.Node, r.Node)
	}
	switch i := slices.IndexFunc(records, same); {
	case i >= 0:
		if records[i].Value != r.Value {
			records[i].Ignored = r.Value
		}
		return records
	case isNew:
		r.Outcome = RecordImported
	default:
		r.Outcome, r.Value, r.Ignored = RecordIgnored, "", r.Value
	}
	return append(records, r)
}

// Problem describes the record as a remark on a configuration.
func (r AgentRecord) Problem() Problem {
	at, name, place := "node "+r.Node, r.Attribute, "--node "+r.Node
	if r.Property != "" {
		at, name, place = "cluster", r.Property, "--type crm_config"
		if r.Set != "" {
			place += " --set-name " + r.Set
		}
	}
	p := Problem{At: at, Remark: true, Text: name + " = " + r.Value}
	switch {
	case r.Constraint != "":
		p.At, p.Text = "location "+r.Constraint, "DRBD's fence constraint"
	case r.Outcome == RecordIgnored:
		p.Text = name + " = " + r.Ignored
	}
	switch r.Outcome {
	case RecordImported:
		p.Text += " is imported once; from then on the agent maintains it"
	case RecordIgnored:
		p.Text += " is ignored: the agent maintains it, and the cluster has no such record now"
	case RecordRemoved:
		p.Text += " is removed with its resource"
		p.Hint = "'ha apply' or a rollback restores it with the resource, unless some node runs a version of ha before 0.7"
	case RecordRestored:
		p.Text += " is restored as it was when its resource was removed"
		p.Hint = "if you have synchronized the replicas by hand since, delete it with cibadmin"
	case RecordKept:
		if p.Text += " is kept"; r.Ignored != "" {
			p.Text += "; the file's value " + r.Ignored + " is ignored"
		}
	}
	if r.Ignored != "" {
		p.Hint = "to override the agent: crm_attribute " + place + " --name " + name + " --update VALUE"
	}
	return p
}
