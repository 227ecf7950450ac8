package read

import (
	"cmp"
	"strconv"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/scheduler/model"
)

func itoa(n int) string { return strconv.Itoa(n) }

// readOptions evaluates the cluster options (SCHEDULER.md 4).
func (rn *Input) readOptions() {
	o := rn.Eval.Cluster(rn.Config.Options)
	o.Name = cmp.Or(o.Name, rn.Config.Name)
	o.HaveWatchdog = o.HaveWatchdog || rn.Status.HaveWatchdog
	rn.Quorate = rn.Status.Quorate
	if o.NoQuorum == settings.QuorumFence && !(o.Fencing && (rn.Status.QuorumPanic || rn.Quorate)) {
		o.NoQuorum = settings.QuorumStop
	}
	rn.Options = o
	rn.FencingReady = o.Fencing && (o.HaveWatchdog || rn.Status.FencingUsable)
}

// evaluate fills what the configuration says of r by itself: meta-attributes
// and all that they decide, operations, utilization (SCHEDULER.md 3, 5).
func (rn *Input) evaluate(r *model.Resource) {
	r.Agent = r.Config.Agent
	r.Meta = rn.evaluateMeta(r)
	sort := settings.Plain
	switch {
	case r.IsGroup():
		sort = settings.Group
	case r.IsPrimitive() && r.Agent.IsConnection():
		sort = settings.Connection
	}
	o := settings.ReadResource(r.Meta, sort)
	r.Options = o
	r.Priority, r.Stickiness, r.Threshold = model.Score(o.Priority), model.Score(o.Stickiness), o.MigrationThreshold
	r.FailTimeout = int64(o.FailureTimeout / time.Second)
	r.Critical, r.Notify, r.OnMultiple = o.Critical, o.Notify, o.MultipleActive
	r.Managed, r.Maintenance = rn.configuredManaged(r), o.Maintenance || rn.Options.Maintenance
	if r.IsGroup() {
		r.Group = &model.GroupData{Ordered: o.Ordered, Colocated: o.Collocated}
	}
	if r.IsPrimitive() {
		rn.evaluatePrimitive(r)
	}
	r.Requires = rn.requirementOf(r)
	rn.evaluateTarget(r)
}

func (rn *Input) evaluatePrimitive(r *model.Resource) {
	r.IsFence = r.Agent.IsFence()
	rn.noteFenceDevice(r)
	r.IsConnection = r.Agent.IsConnection()
	r.RemoteName = r.Options.RemoteNode
	r.AllowMigrate = r.Options.AllowMigrate
	r.Utilization = rn.ReadAmounts(r.Config.Utilization)
	rn.EvaluateOperations(r)
	if r.IsConnection && r.Options.Container == "" {
		if v, ok := rn.Params(r, nil)["reconnect_interval"]; ok {
			r.Reconnect = settings.Milliseconds(v)
			r.FailTimeout = r.Reconnect / 1000
		}
	}
}

func (rn *Input) noteFenceDevice(r *model.Resource) {
	if r.IsFence && rn.Options.Fencing {
		rn.FencingReady = true
	}
}

// evaluateMeta merges r's own blocks, those of its ancestors, nearest first,
// the defaults, and the evaluated meta-attributes of its parent.
func (rn *Input) evaluateMeta(r *model.Resource) settings.Values {
	blocks := make([][]cluster.AttrSet, 0, 4)
	for a := r; a != nil; a = a.Parent {
		blocks = append(blocks, a.Config.Meta)
	}
	var parent settings.Values
	if r.Parent != nil {
		parent = r.Parent.Meta
	}
	sticky := r.IsClone() || rn.Config.Origin == cluster.OriginNative
	return rn.Eval.Inherit(append(blocks, rn.Config.ResourceDefaults), &r.Agent, parent, sticky)
}

// requirementOf decides what must hold before r is started or promoted.
func (rn *Input) requirementOf(r *model.Resource) settings.Requirement {
	required := r.Options.Requires
	if required == "" {
		switch {
		case r.IsFence || r.IsConnection:
			required = settings.RequireQuorum
		case rn.Unfencing:
			required = settings.RequireUnfencing
		case rn.Options.Fencing:
			required = settings.RequireFencing
		case rn.Options.NoQuorum == settings.QuorumIgnore:
			required = settings.RequireNothing
		default:
			required = settings.RequireQuorum
		}
	}
	if required == settings.RequireUnfencing && (r.IsFence || !rn.Options.Fencing) {
		return settings.RequireQuorum
	}
	return required
}

// evaluateTarget reads target-role. Roles above Started mean something only
// below a promotable clone, and Started and Promoted restrict nothing.
func (rn *Input) evaluateTarget(r *model.Resource) {
	switch r.Options.Target {
	case settings.RoleStopped:
		r.Target = settings.RoleStopped
	case settings.RoleUnpromoted:
		if rn.belowPromotable(r) {
			r.Target = settings.RoleUnpromoted
		}
	}
	r.NextRole = r.Target
}

func (rn *Input) belowPromotable(r *model.Resource) bool {
	for a := r; a != nil; a = a.Parent {
		if a.Promotable {
			return true
		}
		if a.IsClone() && (a.Config.LegacyPromotable || a.Options.Promotable) {
			return true
		}
	}
	return false
}

// copyEvaluated gives a further instance, or the same resource in another run, what
// its twin has evaluated already.
func (rn *Input) copyEvaluated(r, twin *model.Resource) {
	r.Config = twin.Config
	r.Agent = twin.Agent
	r.Meta = twin.Meta
	r.Options = twin.Options
	r.Ops = twin.Ops
	r.Utilization = twin.Utilization
	r.Priority = twin.Priority
	r.Stickiness = twin.Stickiness
	r.Threshold = twin.Threshold
	r.FailTimeout = twin.FailTimeout
	r.OnMultiple = twin.OnMultiple
	r.Requires = twin.Requires
	r.Target = twin.Target
	r.NextRole = twin.Target
	r.RemoteName = twin.RemoteName
	r.Reconnect = twin.Reconnect
	r.Critical = twin.Critical
	r.Notify = twin.Notify
	r.Managed = rn.configuredManaged(twin)
	r.Maintenance = twin.Options.Maintenance || rn.Options.Maintenance
	r.IsFence = twin.IsFence
	rn.noteFenceDevice(r)
	r.IsConnection = twin.IsConnection
	r.AllowMigrate = twin.AllowMigrate
	r.ParamTwin = twin
	if twin.ParamTwin != nil {
		r.ParamTwin = twin.ParamTwin
	}
	if twin.Group != nil {
		g := *twin.Group
		r.Group = &g
	}
}

// configuredManaged is whether the configuration leaves r to the cluster,
// whatever its history made of that.
func (rn *Input) configuredManaged(r *model.Resource) bool {
	return r.Options.Managed && !r.Options.Maintenance && !rn.Options.Maintenance
}
