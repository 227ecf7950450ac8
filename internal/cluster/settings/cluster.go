package settings

import (
	"strings"
	"time"
)

// ClusterOptions are those of the whole cluster.
var ClusterOptions = &Table{}

// QuorumPolicy is what a node without quorum does with what it runs. Whatever the
// policy, it starts nothing.
type QuorumPolicy string

const (
	QuorumStop   QuorumPolicy = "stop"
	QuorumFreeze QuorumPolicy = "freeze"
	QuorumIgnore QuorumPolicy = "ignore"
	QuorumDemote QuorumPolicy = "demote"
	QuorumFence  QuorumPolicy = "fence"
)

// FenceAction is what a lost node is fenced with.
type FenceAction string

const (
	FenceReboot FenceAction = "reboot"
	FenceOff    FenceAction = "off"
)

// AutomaticWait is the FenceWait of a cluster that sets none.
const AutomaticWait time.Duration = -1

// Placement says whether and how utilization matters.
type Placement string

const (
	PlaceDefault     Placement = "default"
	PlaceUtilization Placement = "utilization"
	PlaceMinimal     Placement = "minimal"
	PlaceBalanced    Placement = "balanced"
)

// HealthStrategy is how the health of a node counts.
type HealthStrategy string

const (
	HealthNone         HealthStrategy = "none"
	HealthMigrateOnRed HealthStrategy = "migrate-on-red"
	HealthOnlyGreen    HealthStrategy = "only-green"
	HealthProgressive  HealthStrategy = "progressive"
	HealthCustom       HealthStrategy = "custom"
)

// When services stop, and what is fenced.
var (
	NoQuorum = newChoice(ClusterOptions, QuorumStop, Option{Name: "no-quorum-policy", Also: []string{"no-quorum"}, Shown: "no_quorum", Fixed: true, Safest: "stop", By: Both,
		Meaning: "What a node does with its resources without quorum. It starts none until quorum returns.",
		Choices: []Choice{
			{"stop", "stops them all: after 30 s, or at once with a watchdog, a tie-breaker or a ticket"},
			{"freeze", "leaves them running"},
			{"ignore", "the same as freeze"},
			{"demote", "demotes promoted instances and leaves everything running"},
			{"fence", "resets its own host if anything runs there"},
			{"suicide", "the old name of fence"},
		}})
	Fencing = newFlag(ClusterOptions, true, Option{Name: "fencing-enabled", Also: []string{"fencing", "stonith-enabled"}, Shown: "fencing", Fixed: true, Safest: "true", By: Both,
		Meaning: "Lost nodes are fenced, and then their resources are recovered; if false, recovery waits for `ha fence confirm`."})
	fenceAction = newChoice(ClusterOptions, FenceReboot, Option{Name: "fencing-action", Also: []string{"stonith-action"}, Fixed: true, By: Both,
		Meaning: "The fencing action for a lost node.",
		Choices: []Choice{{"reboot", "it is power-cycled"}, {"off", "it stays off"}, {"poweroff", "the old name of off"}}})
	fenceTimeout = newSpan(ClusterOptions, 60*time.Second, Option{Name: "fencing-timeout", Also: []string{"stonith-timeout"}, Fixed: true, By: Both,
		Meaning: "How long a fence device may take, unless the device has a `pcmk_ACTION_timeout`."})
	fenceWait = newSpan(ClusterOptions, AutomaticWait, Option{Name: "fencing-wait", Fixed: true, By: Core, Default: "automatic",
		Meaning: "How long a lost node has to return before its fencing begins; by default that depends on what it runs. With 0 it is fenced at once."})
	fenceLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "fencing-max-nodes", Fixed: true, By: Core, Default: "a minority, at least 1",
		Meaning: "The most nodes that may be fenced before the membership shrinks. Beyond that, the cluster waits and raises an alarm."})
	priorityDelay = newSpan(ClusterOptions, 0, Option{Name: "priority-fencing-delay", Fixed: true, By: Both,
		Meaning: "In a two-node cluster, the fencing delay for the node whose resources have the higher total `priority`."})
	startFailureFatal = newFlag(ClusterOptions, true, Option{Name: "start-failure-is-fatal", Fixed: true, By: Core,
		Meaning: "A resource that fails to start on a node is not started there again until `ha resource cleanup` or `failure_timeout`; if false, `migration_threshold` decides."})
)

// What runs where.
var (
	symmetric = newFlag(ClusterOptions, true, Option{Name: "symmetric-cluster", By: Scheduler,
		Meaning: "Resources may run on every node; if false, only on nodes that a `location` allows."})
	MaintenanceMode = newFlag(ClusterOptions, false, Option{Name: "maintenance-mode", By: Scheduler,
		Meaning: "No resource is monitored, started or stopped; all stay as they are."})
	StopAll = newFlag(ClusterOptions, false, Option{Name: "stop-all-resources", By: Scheduler,
		Meaning: "All resources are stopped."})
	stopRemoved = newFlag(ClusterOptions, true, Option{Name: "stop-removed-resources", Also: []string{"stop-orphan-resources"}, By: Scheduler,
		Meaning: "A resource that is removed from the configuration is stopped; if false, it is left running."})
	cancelRemoved = newFlag(ClusterOptions, true, Option{Name: "cancel-removed-actions", Also: []string{"stop-orphan-actions"}, By: Scheduler,
		Meaning: "A monitor that is removed from the configuration is cancelled."})
	startupProbes = newFlag(ClusterOptions, true, Option{Name: "enable-startup-probes", By: Scheduler,
		Meaning: "Before a resource is first started, it is probed on every node."})
	PlacementOption = newChoice(ClusterOptions, PlaceDefault, Option{Name: "placement-strategy", By: Scheduler,
		Meaning: "Whether the `utilization` of nodes and resources counts.",
		Choices: []Choice{
			{"default", "ignored; each resource goes to the node with the fewest resources"},
			{"utilization", "nodes without enough capacity are excluded"},
			{"minimal", "as utilization, and as few nodes as possible are used"},
			{"balanced", "as utilization, and nodes with more free capacity are preferred"},
		}})
	healthStrategy = newChoice(ClusterOptions, HealthNone, Option{Name: "node-health-strategy", By: Scheduler,
		Meaning: "How node attributes whose names begin with `#health` count; each is green, yellow, red or a score.",
		Choices: []Choice{
			{"none", "they are ignored"},
			{"migrate-on-red", "resources leave a node with a red one"},
			{"only-green", "resources leave a node with a yellow or red one"},
			{"progressive", "their scores, and `node_health_base`, are added to those of the node"},
			{"custom", "their scores are added to those of the node"},
		}})
	healthBase = newScore(ClusterOptions, 0, Option{Name: "node-health-base", By: Scheduler,
		Meaning: "The base score of every node, for the strategy progressive."})
	healthGreen = newScore(ClusterOptions, 0, Option{Name: "node-health-green", By: Scheduler,
		Meaning: "The score of green, for the strategies progressive and custom."})
	healthYellow = newScore(ClusterOptions, 0, Option{Name: "node-health-yellow", By: Scheduler,
		Meaning: "The score of yellow, for the strategies progressive and custom."})
	healthRed = newScore(ClusterOptions, -Infinity, Option{Name: "node-health-red", By: Scheduler,
		Meaning: "The score of red, for the strategies progressive and custom."})
	clusterName = newText(ClusterOptions, Option{Name: "cluster-name", By: Scheduler, Default: "the name of the block",
		Meaning: "The value of `cluster_name` in rules."})
	haveWatchdog = newFlag(ClusterOptions, false, Option{Name: "have-watchdog", By: Scheduler,
		Meaning: "Pacemaker's record that its hosts have watchdogs. Use `watchdog` instead."})
)

// How much is done at once.
var (
	batchLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "batch-limit", Fixed: true, By: Core, Default: "no limit",
		Meaning: "The most concurrent operations in the cluster."})
	nodeActionLimit = newNumber(ClusterOptions, 20, 1, Option{Name: "node-action-limit", Fixed: true, By: Core,
		Meaning: "The most concurrent operations on one node."})
	migrationLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "migration-limit", Fixed: true, By: Core, Default: "no limit",
		Meaning: "The most concurrent live migrations on one node. If it is not set, `ha:vm` sends two guests at a time from each node."})
	MigrationBandwidth = newNumber(ClusterOptions, 500, 1, Option{Name: "migration-bandwidth", Fixed: true, By: Core,
		Meaning: "How many Mbit/s all live migrations of `ha:vm` on one node may use together. Keep it well below the speed of the first link, which carries heartbeats too."})
)

// What only a recorded situation of Pacemaker's (ha simulate) is judged by: a running
// cluster never is in that situation.
var (
	ShutdownLock = newFlag(ClusterOptions, false, Option{Name: "shutdown-lock", By: Scheduler, Harmless: "false",
		Instead: "a node's resources start elsewhere once it has left"})
	shutdownLockLimit = newSpan(ClusterOptions, 0, Option{Name: "shutdown-lock-limit", By: Scheduler, Harmless: anyValue,
		Instead: "a node's resources start elsewhere once it has left"})
	startupFencing = newFlag(ClusterOptions, true, Option{Name: "startup-fencing", By: Scheduler, Harmless: "true",
		Instead: "a configured node that has never joined runs nothing, and is not fenced"})
	pendingTimeout = newSpan(ClusterOptions, 0, Option{Name: "node-pending-timeout", By: Scheduler, Harmless: "0",
		Instead: joinsAtLeisure})
	concurrentFencing = newFlag(ClusterOptions, true, Option{Name: "concurrent-fencing", By: Scheduler, Harmless: "true",
		Instead: "lost nodes are fenced concurrently"})
	fenceRemote = newFlag(ClusterOptions, false, Option{Name: "fence-remote-without-quorum", By: Scheduler, Harmless: "false",
		Instead: "remote nodes are not supported, and without quorum nothing is fenced"})
)

const (
	joinsAtLeisure = "the cluster waits for a joining node as long as it is reachable"
	byDetection    = "detection sets how long the cluster waits for an unreachable node"
	bySimulate     = "'ha simulate --save' saves a situation"
	pacemakersNote = "only Pacemaker's tools use it"
)

// PacemakersOwn are the options that Pacemaker itself writes for others to read.
var PacemakersOwn = []string{clusterName.Name, haveWatchdog.Name, Infrastructure.Name, "dc-version", "last-lrm-refresh"}

// Infrastructure names the membership layer under which a CIB was written.
var Infrastructure = ClusterOptions.add(Option{Name: "cluster-infrastructure", Harmless: anyValue, Instead: pacemakersNote})

// SiteName is also an attribute of nodes, which rules look at.
var SiteName = ClusterOptions.add(Option{Name: "site-name", Harmless: anyValue, Instead: "site_name in a rule is the node's attribute of that name, else the cluster's name"})

// WatchdogTimeout says of a configuration of Pacemaker's that it relies on watchdogs.
var WatchdogTimeout = ClusterOptions.add(Option{Name: "fencing-watchdog-timeout", Also: []string{"stonith-watchdog-timeout"}, Kind: Duration, Harmless: "0",
	Instead: "watchdogs are configured with watchdog = { timeout = ... }"})

// What tunes parts of Pacemaker that do not exist here.
var _ = []*Option{
	ClusterOptions.add(Option{Name: "cluster-delay", Kind: Duration, Harmless: anyValue, Instead: byDetection}),
	ClusterOptions.add(Option{Name: "cluster-recheck-interval", Kind: Duration, Harmless: anyValue,
		Instead: "the cluster replans exactly when a rule or a timeout may change something"}),
	ClusterOptions.add(Option{Name: "dc-deadtime", Kind: Duration, Harmless: "20s", Instead: byDetection}),
	ClusterOptions.add(Option{Name: "enable-acl", Kind: Boolean, Harmless: anyValue, Instead: "access is always limited to root and to users with a role"}),
	ClusterOptions.add(Option{Name: "election-timeout", Kind: Duration, Harmless: anyValue, Instead: byDetection}),
	ClusterOptions.add(Option{Name: "join-finalization-timeout", Also: []string{"crmd-finalization-timeout"}, Kind: Duration, Harmless: anyValue, Instead: joinsAtLeisure}),
	ClusterOptions.add(Option{Name: "join-integration-timeout", Also: []string{"crmd-integration-timeout"}, Kind: Duration, Harmless: anyValue, Instead: joinsAtLeisure}),
	ClusterOptions.add(Option{Name: "fencing-max-attempts", Also: []string{"stonith-max-attempts"}, Kind: Integer, Harmless: anyValue,
		Instead: "a failed fencing is retried until it succeeds or 'ha fence confirm' ends it"}),
	ClusterOptions.add(Option{Name: "fencing-reaction", Also: []string{"fence-reaction"}, Choices: []Choice{{"stop", ""}, {"panic", ""}}, Harmless: "panic",
		Instead: "a node that learns that it was fenced resets its host"}),
	ClusterOptions.add(Option{Name: "load-threshold", Kind: Percent, Harmless: anyValue, Instead: "batch_limit and node_action_limit limit concurrent operations"}),
	ClusterOptions.add(Option{Name: "pe-error-series-max", Kind: Integer, Harmless: anyValue, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "pe-input-series-max", Kind: Integer, Harmless: anyValue, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "pe-warn-series-max", Kind: Integer, Harmless: anyValue, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "shutdown-escalation", Kind: Duration, Harmless: "20min", Instead: "a node that leaves stops everything first, however long that takes"}),
	ClusterOptions.add(Option{Name: "transition-delay", Also: []string{"crmd-transition-delay"}, Kind: Duration, Harmless: "0", Instead: "a plan is carried out without delay"}),
	ClusterOptions.add(Option{Name: "dc-version", Harmless: anyValue, Instead: pacemakersNote}),
	ClusterOptions.add(Option{Name: "last-lrm-refresh", Harmless: anyValue, Instead: pacemakersNote}),
}

// Agreed are the cluster options that are Fixed, evaluated.
type Agreed struct {
	NoQuorum          QuorumPolicy
	Fencing           bool
	FenceAction       FenceAction
	FenceTimeout      time.Duration
	FenceWait         time.Duration // or AutomaticWait
	FenceLimit        int           // 0: a minority
	PriorityDelay     time.Duration
	StartFailureFatal bool
	StartFailureSet   bool // StartFailureFatal is configured, and not the default

	BatchLimit      int // 0: none
	NodeActionLimit int
	MigrationLimit  int // 0: none

	MigrationBandwidth int // Mbit/s
}

// Cluster is what the cluster options say, evaluated.
type Cluster struct {
	Agreed

	Symmetric      bool
	Maintenance    bool
	StopAll        bool
	StopRemoved    bool
	CancelRemoved  bool
	StartupProbes  bool
	Placement      Placement
	HealthStrategy HealthStrategy
	HealthBase     int
	HealthGreen    int
	HealthYellow   int
	HealthRed      int
	Name           string // "": not set
	HaveWatchdog   bool

	ShutdownLock        bool
	ShutdownLockLimit   time.Duration
	StartupFencing      bool
	PendingTimeout      time.Duration
	ConcurrentFencing   bool
	FenceRemoteNoQuorum bool
}

// ReadCluster reads the cluster options.
func ReadCluster(v Values) Cluster {
	return Cluster{
		Agreed: readAgreed(v),

		Symmetric: symmetric.of(v), Maintenance: MaintenanceMode.of(v), StopAll: StopAll.of(v), StopRemoved: stopRemoved.of(v),
		CancelRemoved: cancelRemoved.of(v), StartupProbes: startupProbes.of(v), Placement: PlacementOption.of(v), HealthStrategy: healthStrategy.of(v),
		HealthBase: healthBase.of(v), HealthGreen: healthGreen.of(v), HealthYellow: healthYellow.of(v), HealthRed: healthRed.of(v),
		Name: v[clusterName.Name], HaveWatchdog: haveWatchdog.of(v),

		ShutdownLock: ShutdownLock.of(v), ShutdownLockLimit: shutdownLockLimit.of(v), StartupFencing: startupFencing.of(v),
		PendingTimeout: pendingTimeout.of(v), ConcurrentFencing: concurrentFencing.of(v), FenceRemoteNoQuorum: fenceRemote.of(v),
	}
}

func readAgreed(v Values) Agreed {
	a := Agreed{
		NoQuorum: readQuorumPolicy(v), Fencing: Fencing.of(v), FenceAction: fenceAction.of(v), FenceTimeout: fenceTimeout.of(v),
		FenceWait: fenceWait.of(v), FenceLimit: fenceLimit.of(v), PriorityDelay: priorityDelay.of(v), StartFailureFatal: startFailureFatal.of(v),
		StartFailureSet: v[startFailureFatal.Name] != "",
		BatchLimit:      batchLimit.of(v), NodeActionLimit: nodeActionLimit.of(v), MigrationLimit: migrationLimit.of(v),
		MigrationBandwidth: MigrationBandwidth.of(v),
	}
	if a.FenceAction == "poweroff" {
		a.FenceAction = FenceOff
	}
	return a
}

// readQuorumPolicy knows the policy under its old name, too, and in any case.
func readQuorumPolicy(v Values) QuorumPolicy {
	policy := QuorumPolicy(strings.ToLower(v[NoQuorum.Name]))
	switch policy {
	case "suicide":
		return QuorumFence
	case QuorumFreeze, QuorumIgnore, QuorumDemote, QuorumFence:
		return policy
	}
	return NoQuorum.otherwise
}
