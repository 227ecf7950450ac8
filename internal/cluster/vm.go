package cluster

import (
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster/settings"
)

// This file has the defaults that ha:vm has in place of the usual ones. They are never stored.

// VMAgent is ha:vm.
var VMAgent = Agent{Class: "ha", Type: "vm"}

// Parameters of ha:vm that the cluster reads too.
const (
	DefinitionParam      = "definition"
	ShutdownTimeoutParam = "shutdown_timeout"
)

const (
	// DefaultShutdownTimeout is how long a guest may take to shut down, unless its parameter says so.
	DefaultShutdownTimeout = 2 * time.Minute
	// VMPowerOffTime is the part of a stop's timeout that is reserved for powering the guest off.
	VMPowerOffTime = 30 * time.Second
)

// vmTimeouts are the default timeouts of ha:vm. The agent itself ends a migration that stalls.
var vmTimeouts = map[string]time.Duration{
	"start": 2 * time.Minute, "stop": DefaultShutdownTimeout + VMPowerOffTime, "migrate_to": 24 * time.Hour, "migrate_from": time.Minute,
}

// IsVM reports whether r is a resource of ha:vm.
func (c *Config) IsVM(r *Resource) bool {
	if r.Template == "" {
		return r.Agent == VMAgent
	}
	agent, _ := c.ParamsOf(r)
	return agent == VMAgent
}

// EachVM calls visit with the path from the top to each resource of ha:vm.
func (c *Config) EachVM(visit func(path []*Resource)) {
	c.EachPath(func(path []*Resource) {
		if c.IsVM(path[len(path)-1]) {
			visit(path)
		}
	})
}

func (c *Config) usesVMs() (found bool) {
	c.EachVM(func([]*Resource) { found = true })
	return found || settings.Says(c.Options, settings.MigrationBandwidth.Name)
}

// VMTimeout returns the time that an action of a guest needs, or 0 if the usual time is enough.
func (c *Config) VMTimeout(r *Resource, action string) time.Duration {
	if d, err := settings.ParseSeconds(c.Param(r, ShutdownTimeoutParam)); action == "stop" && err == nil {
		return d + VMPowerOffTime
	}
	return vmTimeouts[action]
}

// withVMTimeouts returns a guest whose operations all have a timeout. One from the defaults of all
// operations counts only if it is longer: it would cut off shutdowns and migrations.
func (e *Evaluation) withVMTimeouts(r Resource) Resource {
	for _, action := range []string{"start", "stop", "migrate_to", "migrate_from"} {
		op := *e.configured(&r, action)
		if op.Attr(settings.Timeout.Name) != "" || settings.Says(op.Meta, settings.Timeout.Name) {
			continue
		}
		limit := max(e.operation(&r, &op).Timeout, e.config.VMTimeout(&r, action))
		op.ID, op.Attrs = r.ID+"-"+action+"-0s", append(slices.Clip(op.Attrs), settings.Timeout.As(settings.DurationText(limit)))
		r.Operations = append(slices.DeleteFunc(slices.Clone(r.Operations), func(o Operation) bool { return o.Name == action }), op)
	}
	return r
}

// AdaptVMs gives each guest in c its timeouts, lets it migrate unless that is configured, and
// counts the size that definition returns as its utilization.
func (a *Agreed) AdaptVMs(c *Config, definition func(id string) VMDefinition) {
	if len(a.vms) == 0 {
		return
	}
	options := c.At(time.Time{})
	decides := func(meta []AttrSet) bool { return settings.Says(meta, settings.AllowMigrate.Name) }
	var adapt func(resources []Resource, decided bool) []Resource
	adapt = func(resources []Resource, decided bool) []Resource {
		resources = slices.Clone(resources)
		for i := range resources {
			r := &resources[i]
			decided := decided || decides(options.references.Meta(r))
			if r.Children = adapt(r.Children, decided); !c.IsVM(r) {
				continue
			}
			if *r = options.withVMTimeouts(*r); !decided {
				r.Meta = append(Overriding(settings.AllowMigrate.As("true")), r.Meta...)
			}
			d := definition(r.ID)
			options.demand(r, "cpu", d.CPUs)
			options.demand(r, "memory", d.MemoryMiB)
		}
		return resources
	}
	c.Resources = adapt(c.Resources, decides(c.ResourceDefaults))
}

// demand adds to the utilization of r, unless that amount is configured. If no node has such a
// capacity, the demand would only keep r from running.
func (e *Evaluation) demand(r *Resource, name string, amount int) {
	template := e.references.Resources[r.Template]
	configured := settings.Says(r.Utilization, name) || template != nil && settings.Says(template.Utilization, name)
	if amount > 0 && !configured && slices.ContainsFunc(e.config.Nodes, func(n Node) bool { return settings.Says(n.Utilization, name) }) {
		r.Utilization = append(slices.Clip(r.Utilization), AttrSet{Pairs: []NVPair{{Name: name, Value: strconv.Itoa(amount)}}})
	}
}

// VMs returns the ids of the resources of ha:vm.
func (a *Agreed) VMs() []string { return a.vms }
