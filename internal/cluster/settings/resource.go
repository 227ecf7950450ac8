package settings

import (
	"slices"
	"strings"
	"time"
)

// MetaAttributes are the options of resources.
var MetaAttributes = &Table{}

// Requirement is what must hold before a resource is started or promoted.
type Requirement string

const (
	RequireNothing   Requirement = "nothing"
	RequireQuorum    Requirement = "quorum"
	RequireFencing   Requirement = "fencing"
	RequireUnfencing Requirement = "unfencing"
)

// Fencing tells whether lost nodes must be fenced first.
func (q Requirement) Fencing() bool { return q == RequireFencing || q == RequireUnfencing }

// MultipleActive is what becomes of a resource that is found active on several nodes.
type MultipleActive string

const (
	MultipleStopStart      MultipleActive = "stop_start"
	MultipleStopOnly       MultipleActive = "stop_only"
	MultipleBlock          MultipleActive = "block"
	MultipleStopUnexpected MultipleActive = "stop_unexpected"
)

// Of every resource.
var (
	priority = newScore(MetaAttributes, 0, Option{Name: "priority", By: Both,
		Meaning: "If not all resources can run, those with a higher priority are placed first."})
	Stickiness = newScore(MetaAttributes, 0, Option{Name: "resource-stickiness", By: Scheduler, Default: "1",
		Meaning: "The score that a resource adds to its current node. It moves only for a higher score elsewhere."})
	TargetRole = newChoice(MetaAttributes, "", Option{Name: "target-role", By: Scheduler, Default: "started",
		Meaning: "The desired state; `ha resource stop` and `start` set it.",
		Choices: []Choice{
			{"Stopped", "it is kept stopped"},
			{"Started", "it runs, and may be promoted"},
			{"Unpromoted", "it runs, and is not promoted"},
			{"Promoted", "as started"},
		}})
	Managed = newFlag(MetaAttributes, true, Option{Name: "is-managed", By: Scheduler,
		Meaning: "The cluster starts, stops and moves it; if false, it is monitored only."})
	Maintenance = newFlag(MetaAttributes, false, Option{Name: "maintenance", By: Scheduler,
		Meaning: "The cluster does not start, stop or monitor it."})
	MigrationThreshold = newScore(MetaAttributes, Infinity, Option{Name: "migration-threshold", By: Scheduler, Default: "only in a crash loop",
		Meaning: "After how many failures on a node it moves to another; a failed start moves it at once, unless `start_failure_is_fatal` is false. " +
			"If it is not set, three failures within a minute move it for ten minutes, or delay its restarts if no other node can run it; `infinity` always restarts it in place."})
	FailureTimeout = newSpan(MetaAttributes, 0, Option{Name: "failure-timeout", By: Scheduler, Default: "never",
		Meaning: "The time without a new failure after which its fail count is reset."})
	critical = newFlag(MetaAttributes, true, Option{Name: "critical", By: Scheduler,
		Meaning: "When it has to move, the resources that it is colocated with (its group, for example) move too; if false, they stay and it is stopped."})
	Requires = newChoice(MetaAttributes, Requirement(""), Option{Name: "requires", Fixed: true, Safest: "fencing", By: Both, Default: "fencing; quorum if fencing is off",
		Meaning: "The condition for starting or promoting it.",
		Choices: []Choice{
			{"nothing", "as quorum"},
			{"quorum", "its node has quorum, and no lost node may still run it"},
			{"fencing", "also, every lost node was fenced, whatever it ran"},
			{"unfencing", "also, its node was unfenced; a device that cuts only storage or network is then enough to recover it"},
		}})
	multipleActive = newChoice(MetaAttributes, MultipleStopStart, Option{Name: "multiple-active", By: Scheduler,
		Meaning: "The response when it is found running on more nodes than it should.",
		Choices: []Choice{
			{"block", "nothing, until an administrator intervenes"},
			{"stop_only", "it is stopped everywhere and stays stopped"},
			{"stop_start", "it is stopped everywhere and started on one node"},
			{"stop_unexpected", "it is stopped where it should not run"},
		}})
	AllowMigrate = newFlag(MetaAttributes, false, Option{Name: "allow-migrate", By: Scheduler,
		Meaning: "It moves by live migration, which its agent must support."})
	allowUnhealthy = newFlag(MetaAttributes, false, Option{Name: "allow-unhealthy-nodes", By: Scheduler,
		Meaning: "It stays on nodes whose health is bad (`node_health_strategy`)."})
	Data = newText(MetaAttributes, Option{Name: "data", Fixed: true, By: Core, Default: "unknown",
		Meaning: "The directories with its data, separated by spaces. It starts only if they are on the shared storage that last served. A directory with a leading `!` stays behind in a failover. `none`: its files need not follow it to another node."})
	Provides = newText(MetaAttributes, Option{Name: "provides", By: Both, Default: "from the agent's metadata",
		Meaning: "For a fence device: `unfencing` means that a node must be unfenced by it before it runs resources that require unfencing."})
)

// Of clones.
var (
	CloneMax = newNumber(MetaAttributes, -1, 0, Option{Name: "clone-max", By: Scheduler, Default: "one for each node",
		Meaning: "The number of instances."})
	CloneNodeMax = newNumber(MetaAttributes, 1, 0, Option{Name: "clone-node-max", Fixed: true, Safest: "2", By: Both,
		Meaning: "How many instances one node may run; more than one needs `globally_unique`."})
	cloneMin = newNumber(MetaAttributes, 0, 0, Option{Name: "clone-min", By: Scheduler, Default: "all",
		Meaning: "The number of instances that must run before resources ordered after the clone start."})
	GloballyUnique = newFlag(MetaAttributes, false, Option{Name: "globally-unique", Fixed: true, Safest: "true", By: Both, Default: "true if `clone_node_max` is above 1",
		Meaning: "Each instance is distinct, and runs on one node only; if false, the instances are identical, with at most one per node."})
	interleave = newFlag(MetaAttributes, false, Option{Name: "interleave", By: Scheduler,
		Meaning: "If the clone depends on another clone, an instance depends only on the other's instance on its own node."})
	Ordered = newFlag(MetaAttributes, false, Option{Name: "ordered", By: Scheduler, Default: "clones: false, groups: true",
		Meaning: "Instances or members are started one after the other."})
	collocated = newFlag(MetaAttributes, true, Option{Name: "collocated", By: Scheduler,
		Meaning: "The members of a group run on one node."})
	notify = newFlag(MetaAttributes, false, Option{Name: "notify", By: Scheduler,
		Meaning: "Instances are notified before and after others start, stop, are promoted or demoted."})
	Stateless = newFlag(MetaAttributes, false, Option{Name: "stateless", Fixed: true, Safest: "false", By: Both,
		Meaning: "The instances of this clone keep no data and are independent of each other, so they run and restart without quorum or fencing."})
	peerProbes = newFlag(MetaAttributes, true, Option{Name: "peer-probes", Fixed: true, By: Core,
		Meaning: "Other nodes probe the ports of this service or virtual IP over the clients' network."})
	healthPortDrain = newSpan(MetaAttributes, 15*time.Second, Option{Name: "health-port-drain", Fixed: true, By: Core,
		Meaning: "Before its planned stop, an instance of a clone keeps serving for this long while its health port returns 503."})
	Promotable = newFlag(MetaAttributes, false, Option{Name: "promotable", By: Scheduler,
		Meaning: "Instances can be promoted, such as the primary of a database."})
	failoverWithLoss = newFlag(MetaAttributes, false, Option{Name: "failover-with-loss", Fixed: true, Safest: "false", By: Core,
		Meaning: "The clone of a DRBD resource without a fencing policy fails over by itself, although that can lose confirmed writes."})
	PromotedMax = newNumber(MetaAttributes, 1, 0, Option{Name: "promoted-max", Also: []string{"master-max"}, Fixed: true, Safest: "1", By: Both,
		Meaning: "How many instances are promoted."})
	promotedNodeMax = newNumber(MetaAttributes, 1, 0, Option{Name: "promoted-node-max", Also: []string{"master-node-max"}, By: Scheduler,
		Meaning: "How many instances are promoted on one node."})
)

// Container is the one option of contents.
var Container = newText(MetaAttributes, Option{Name: "container", By: Scheduler, Default: "none",
	Meaning: "The resource that this one runs inside: it starts after that and stops before it, and if it fails, the container is restarted."})

// Of guests and remote nodes, which only a recorded situation of Pacemaker's has.
const noRemote = "remote and guest nodes are not supported"

var (
	RemoteNode           = newText(MetaAttributes, Option{Name: "remote-node", Instead: noRemote})
	RemoteAddress        = newText(MetaAttributes, Option{Name: "remote-addr", Instead: noRemote})
	RemotePort           = MetaAttributes.add(Option{Name: "remote-port", Kind: Integer, Instead: noRemote})
	RemoteConnectTimeout = MetaAttributes.add(Option{Name: "remote-connect-timeout", Kind: Duration, Instead: noRemote})
	RemoteAllowMigrate   = MetaAttributes.add(Option{Name: "remote-allow-migrate", Kind: Boolean, Instead: noRemote})
	attributeTarget      = MetaAttributes.add(Option{Name: "container-attribute-target", Choices: []Choice{{"host", ""}}, Instead: noRemote})
)

// Ownership is what the meta-attributes of a resource say that are Fixed, evaluated: who
// may have it at the same time, and what ends the right to it.
type Ownership struct {
	Unique      bool // of a clone: each instance runs in one place only
	PromotedMax int
	Requires    Requirement // "": nothing is said
}

// Resource is what the meta-attributes of a resource say, evaluated.
type Resource struct {
	Ownership

	Priority           int
	Stickiness         int
	Target             Role // RoleUnknown: nothing is said
	Managed            bool
	PeerProbes         bool
	HealthPortDrain    time.Duration
	Maintenance        bool
	MigrationThreshold int // Infinity: never; 0: never
	ThresholdGiven     bool
	FailureTimeout     time.Duration // whole seconds; 0: never
	Critical           bool
	MultipleActive     MultipleActive
	AllowMigrate       bool
	AllowUnhealthy     bool
	ProvidesUnfencing  bool
	Data               string

	CloneMax        int // -1: one for each node
	CloneNodeMax    int
	CloneMin        int
	CloneMinGiven   bool
	Interleave      bool
	Ordered         bool
	Collocated      bool
	Notify          bool
	Promotable      bool
	Stateless       bool // as written; cluster.Agreed decides whether it counts
	PromotedNodeMax int

	FailoverWithLoss bool

	RemoteNode      string
	Container       string // the resource that it runs inside
	AttributeTarget string
}

// Sort is what the meaning of some meta-attributes depends on.
type Sort int

const (
	Plain      Sort = iota
	Group           // has its members ordered unless it says otherwise
	Connection      // of a remote node: moves without a stop unless it says otherwise
)

// ReadOwnership reads those meta-attributes that are Fixed.
func ReadOwnership(v Values) Ownership {
	return Ownership{
		Unique:      TrueOr(v[GloballyUnique.Name], CloneNodeMax.of(v) > 1),
		PromotedMax: PromotedMax.of(v), Requires: Requires.of(v),
	}
}

// ReadResource reads the meta-attributes of a resource.
func ReadResource(v Values, sort Sort) *Resource {
	r := &Resource{
		Ownership: ReadOwnership(v),
		Priority:  priority.of(v), Stickiness: Stickiness.of(v), Target: ParseRole(v[TargetRole.Name]), Managed: Managed.strictly(v),
		Maintenance: Maintenance.of(v), MigrationThreshold: min(Infinity, int(IntOr(v[MigrationThreshold.Name], Infinity, 0))),
		FailureTimeout: time.Duration(Seconds(FailureTimeout.of(v).Milliseconds())) * time.Second, Critical: critical.strictly(v),
		MultipleActive: multipleActive.of(v), AllowMigrate: AllowMigrate.of(v), AllowUnhealthy: allowUnhealthy.of(v),
		ProvidesUnfencing: strings.EqualFold(v[Provides.Name], string(RequireUnfencing)),

		CloneMax: CloneMax.of(v), CloneNodeMax: CloneNodeMax.of(v), CloneMin: cloneMin.of(v),
		Interleave: interleave.of(v), Ordered: Ordered.of(v), Collocated: collocated.of(v), Notify: notify.of(v),
		Promotable: Promotable.of(v), Stateless: Stateless.of(v), PromotedNodeMax: promotedNodeMax.of(v), PeerProbes: peerProbes.of(v),
		FailoverWithLoss: failoverWithLoss.of(v),

		HealthPortDrain: healthPortDrain.of(v), Data: v[Data.Name],

		RemoteNode: v[RemoteNode.Name], Container: v[Container.Name], AttributeTarget: v[attributeTarget.Name],
	}
	_, r.ThresholdGiven = v[MigrationThreshold.Name]
	_, r.CloneMinGiven = v[cloneMin.Name]
	switch {
	case sort == Group:
		r.Ordered = TrueOr(v[Ordered.Name], true)
	case sort == Connection && r.Container == "":
		_, given := v[AllowMigrate.Name]
		r.AllowMigrate = r.AllowMigrate || !given
	}
	return r
}

// Inherit evaluates the meta-attributes of a resource: its own blocks, those of what it
// is in, nearest first, and the defaults, as given; then what its parent's came to. With
// sticky, the resource stays where it is unless something else is said.
func (e *Evaluator) Inherit(blocks [][]AttrSet, agent *Agent, parent Values, sticky bool) Values {
	values := make(Values, 8)
	for _, sets := range blocks {
		e.merge(sets, Context{Agent: agent}, values, MetaAttributes)
	}
	for name, value := range parent {
		if _, set := values[name]; !set && name != RemoteNode.Name {
			values[name] = value
		}
	}
	if _, set := values[Stickiness.Name]; !set && sticky {
		values[Stickiness.Name] = "1"
	}
	return values
}

// Says tells whether some block sets an option.
func Says(sets []AttrSet, name string) bool {
	return slices.ContainsFunc(sets, func(s AttrSet) bool {
		return slices.ContainsFunc(s.Pairs, func(p NVPair) bool { return p.Name == name })
	})
}
