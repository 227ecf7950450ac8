package cibimport

import (
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

// Bookkeeping reports whether a node attribute is a manager's own, and means nothing to the other.
func Bookkeeping(name string) bool {
	return strings.HasPrefix(name, "#") && !strings.HasPrefix(name, "#health") ||
		strings.HasPrefix(name, "fail-count-") || strings.HasPrefix(name, "last-failure-") ||
		slices.Contains([]string{"", "shutdown", "terminate", "probe_complete"}, name)
}

// agentAttributes has the prefix of the transient attributes that an agent sets, and the parameter
// that gives another name. ID stands for the resource.
var agentAttributes = map[string]struct{ prefix, parameter string }{
	"ping": {"pingd", "name"}, "pingd": {"pingd", "name"}, "ethmonitor": {"ethmonitor-", "name"}, "attribute": {"opa-ID", "name"},
	"mysql": {"readable", "reader_attribute"}, "mariadb": {"readable", "reader_attribute"}, "pgsql": {prefix: "ID-"}, "galera": {prefix: "ID-"},
	"HealthCPU": {prefix: "#health-cpu"}, "HealthIOWait": {prefix: "#health-iowait"}, "HealthSMART": {prefix: "#health-smart"}, "storage-mon": {prefix: "#health-ID"},
	"SAPHanaTopology": {prefix: "hana_"}, "SAPInstance": {prefix: "runs_ers_"}, "rabbitmq-cluster": {prefix: "rmq-node-attr-"},
}

// setByAgent reports whether a configured agent is known to set an attribute again.
func (c *converter) setByAgent(name string) bool {
	return strings.HasPrefix(name, "master-") || slices.ContainsFunc(c.primitives(), func(p path) bool {
		a, known := agentAttributes[c.agent(p).Type]
		if named := c.cfg.Param(p.primitive(), a.parameter); named != "" {
			return name == named
		}
		return known && strings.HasPrefix(name, strings.Replace(a.prefix, "ID", p.primitive().ID, 1))
	})
}

// transientAttributes reports those that may have been set by hand. Rules and agents can depend on them.
func (c *converter) transientAttributes(n cluster.NodeStatus) {
	for _, set := range n.Attributes {
		for _, p := range set.Pairs {
			if p.Value == "" || p.Name == config.Standby || p.Name == config.Maintenance || Bookkeeping(p.Name) || c.setByAgent(p.Name) {
				continue
			}
			if cluster.MayBeSecret(p) {
				p.Value = "VALUE"
			}
			c.remark(config.ToDo, "node "+n.Name, "the transient attribute %s is not imported; unless an agent sets it, run before the apply: /run/ha/sbin/attrd_updater --node=%s --name=%s --update=%s",
				p.Name, config.ShellWord(n.Name), config.ShellWord(p.Name), config.ShellWord(p.Value))
		}
	}
}
