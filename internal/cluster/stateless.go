package cluster

import (
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
)

// This file decides which resources are stateless (SAFETY.md#stateless-resources).

// The parameters of ha:ip that decide how the cluster runs it.
const (
	TakeoverParam = "takeover"
	ServesParam   = "serves"
	TakeoverVRRP  = "vrrp"
)

// VirtualIPAgent is ha:ip.
var VirtualIPAgent = Agent{Class: "ha", Type: "ip"}

// Param returns the value that a parameter of a primitive has under no condition, or "".
func (c *Config) Param(r *Resource, name string) string {
	_, params := c.ParamsOf(r)
	if i := slices.IndexFunc(params, func(p NVPair) bool { return p.Name == name }); i >= 0 {
		return params[i].Value
	}
	return ""
}

// UsesVRRP reports whether r is a virtual IP whose holder is elected by VRRP.
func (c *Config) UsesVRRP(r *Resource) bool {
	if r.Kind != Primitive || r.Agent != VirtualIPAgent && r.Template == "" {
		return false
	}
	agent, _ := c.ParamsOf(r)
	return agent == VirtualIPAgent && c.Param(r, TakeoverParam) == TakeoverVRRP
}

// VRRPTimeout is the longest that the backups of a VRRP address wait for an advertisement: four intervals.
func VRRPTimeout(c *Config, id string) time.Duration {
	r, interval := c.FindResource(id), 100*time.Millisecond
	if ms := settings.Milliseconds(c.Param(r, "vrrp_interval")); ms > 0 {
		interval = time.Duration(ms) * time.Millisecond
	} else if c.Param(r, "vrrp_version") == "2" {
		interval = time.Second
	}
	return 4 * interval
}

// Stateless reports whether a resource or an instance belongs to a stateless clone, or is a VRRP speaker.
func (a *Agreed) Stateless(id string) bool {
	v := a.ServiceOf(id)
	return v != nil && v.Stateless
}

// RetriesStart reports whether a failed start of a resource or an instance counts as one failure,
// and is tried again. An explicit start_failure_is_fatal keeps its meaning, whatever its value.
func (a *Agreed) RetriesStart(id string) bool { return a.Stateless(id) && !a.StartFailureSet }

// HasStateless reports whether any service is stateless.
func (a *Agreed) HasStateless() bool { return a.stateless > 0 }

// OnlyStateless reports whether there are services, and none of them needs fencing.
func (a *Agreed) OnlyStateless() bool { return a.stateless > 0 && a.stateless == len(a.services) }

// classify decides whether the service of a top-level resource is stateless. An earlier version
// may have stored the option on any resource, so it counts only where validation allows it.
func (a *agreement) classify(v *Service, top *Resource, says *settings.Resource) {
	v.VRRP = a.config.UsesVRRP(top)
	isDeclared := a.format >= FormatStateless && top.Kind == Clone && says.Stateless
	hasRolesOrIdentity := says.Unique || says.Promotable || top.LegacyPromotable
	v.Stateless = v.VRRP || isDeclared && !hasRolesOrIdentity
}

// speakersSuffix cannot be part of a configured name.
const speakersSuffix = ":vrrp"

// SpeakersOf returns the id of the clone as which the scheduler runs a VRRP address.
func SpeakersOf(address string) string { return address + speakersSuffix }

// WrittenID undoes SpeakersOf, and returns other ids unchanged.
func WrittenID(id string) string { return strings.TrimSuffix(id, speakersSuffix) }

// WithoutFencing returns r so that its starts wait for no fencing, and a failed stop causes none
// unless the configuration asks for it.
func (e *Evaluation) WithoutFencing(r Resource) Resource {
	r.Meta = append(Overriding(settings.Requires.As(string(settings.RequireNothing))), r.Meta...)
	r.Children = slices.Clone(r.Children)
	for i := range r.Children {
		r.Children[i] = e.WithoutFencing(r.Children[i])
	}
	if r.Kind != Primitive {
		return r
	}
	if stop := *e.configured(&r, "stop"); e.operation(&r, &stop).OnFail == "" {
		stop.ID, stop.Attrs = r.ID+"-stop-0s", append(slices.Clip(stop.Attrs), settings.OnFailure.As(string(settings.FailBlock)))
		others := slices.DeleteFunc(slices.Clone(r.Operations), func(op Operation) bool { return op.Name == "stop" })
		r.Operations = append(others, stop)
	}
	return r
}
