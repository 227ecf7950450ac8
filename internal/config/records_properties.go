package config

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
)

// Some agents keep their records among the cluster options, in a block of their own.

// replicationInfo follows a resource's name in the record of redis, mysql and mariadb.
const replicationInfo = "_REPL_INFO"

// propertyWriters returns the other agents that write a property of this name.
func propertyWriters(name string) []string {
	switch prefix, _, _ := strings.Cut(name, "_"); prefix {
	case "hana":
		return []string{"SAPHana", "SAPHanaController"}
	case "hostName", "azure-events", "azure-events-az":
		return []string{"azure-events", "azure-events-az"}
	}
	return nil
}

func isAgentProperty(name string) bool {
	return strings.HasSuffix(name, replicationInfo) || propertyWriters(name) != nil
}

// propertyOwner returns the resource whose agent writes a property, or "".
func propertyOwner(cfg *cluster.Config, name string) (owner string) {
	cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		if agent, _ := cfg.ParamsOf(r); owner == "" && (name == r.ID+replicationInfo || slices.Contains(propertyWriters(name), agent.Type)) {
			owner = r.ID
		}
	})
	return owner
}

// takeProperties splits cluster options into the real ones and the records.
func takeProperties(options []cluster.AttrSet) (rest []cluster.AttrSet, records []AgentRecord) {
	for _, set := range options {
		for _, p := range set.Pairs {
			if isAgentProperty(p.Name) {
				records = append(records, AgentRecord{Set: set.ID, Property: p.Name, Value: p.Value, Outcome: RecordKept})
			}
		}
	}
	return pruned(options, func(p cluster.NVPair) bool { return isAgentProperty(p.Name) }), records
}

// KeepProperties is KeepAgentRecords for the cluster options.
func KeepProperties(running, cfg *cluster.Config) []AgentRecord {
	_, records := takeProperties(running.Options)
	options, offered := takeProperties(cfg.Options)
	for _, r := range offered {
		owner := propertyOwner(cfg, r.Property)
		records = offerRecord(records, r, owner != "" && running.FindResource(owner) == nil)
	}
	for _, r := range records {
		if r.Outcome != RecordIgnored {
			options = setIn(options, r.Set, cluster.NVPair{ID: cluster.ByAgent, Name: r.Property, Value: r.Value})
		}
	}
	cfg.Options = options
	return records
}

// optionOrProperty checks a value of an options_set.
func (b *body) optionOrProperty(e entry) (cluster.NVPair, bool) {
	if isAgentProperty(e.name) {
		return b.free(e)
	}
	return b.option(e)
}
