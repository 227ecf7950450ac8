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
		Meaning: "What a node does with its resources when it is without quorum; it starts none until quorum is back.",
		Choices: []Choice{
			{"stop", "stops them all, after 30 s unless a watchdog or a ticket is configured"},
			{"freeze", "leaves them running"},
			{"ignore", "the same as freeze"},
			{"demote", "demotes promoted instances and leaves everything running"},
			{"fence", "resets its own host if anything runs there"},
			{"suicide", "the old name of fence"},
		}})
	Fencing = newFlag(ClusterOptions, true, Option{Name: "fencing-enabled", Also: []string{"fencing", "stonith-enabled"}, Shown: "fencing", Fixed: true, Safest: "true", By: Both,
		Meaning: "Lost nodes are fenced, and then their resources are recovered; if false, recovery waits for `ha fence confirm`."})
	fenceAction = newChoice(ClusterOptions, FenceReboot, Option{Name: "fencing-action", Also: []string{"stonith-action"}, Fixed: true, By: Both,
		Meaning: "What is done to a lost node.",
		Choices: []Choice{{"reboot", "it is switched off and on again"}, {"off", "it stays off"}, {"poweroff", "the old name of off"}}})
	fenceTimeout = newSpan(ClusterOptions, 60*time.Second, Option{Name: "fencing-timeout", Also: []string{"stonith-timeout"}, Fixed: true, By: Both,
		Meaning: "How long a fence device may take, unless the device has a `pcmk_ACTION_timeout`."})
	fenceWait = newSpan(ClusterOptions, AutomaticWait, Option{Name: "fencing-wait", Fixed: true, By: Core, Default: "automatic",
		Meaning: "How long a lost node may return before its fencing begins; by default that depends on what it runs. With 0 it is fenced at once."})
	fenceLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "fencing-max-nodes", Fixed: true, By: Core, Default: "a minority, at least 1",
		Meaning: "How many nodes may be fenced before the membership is smaller; beyond it the cluster waits and alarms."})
	priorityDelay = newSpan(ClusterOptions, 0, Option{Name: "priority-fencing-delay", Fixed: true, By: Both,
		Meaning: "In a cluster of two, how much later the node is fenced whose resources have the higher `priority` in total."})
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
		Meaning: "A resource that is taken out of the configuration is stopped; if false, it is left running."})
	cancelRemoved = newFlag(ClusterOptions, true, Option{Name: "cancel-removed-actions", Also: []string{"stop-orphan-actions"}, By: Scheduler,
		Meaning: "A monitor that is taken out of the configuration ends."})
	startupProbes = newFlag(ClusterOptions, true, Option{Name: "enable-startup-probes", By: Scheduler,
		Meaning: "Before a resource is first started, every node is asked whether it runs there already."})
	placement = newChoice(ClusterOptions, PlaceDefault, Option{Name: "placement-strategy", By: Scheduler,
		Meaning: "Whether the `utilization` of nodes and resources counts.",
		Choices: []Choice{
			{"default", "it does not; each resource goes where the fewest run"},
			{"utilization", "nodes without enough capacity are left out"},
			{"minimal", "as utilization, and as few nodes as possible are used"},
			{"balanced", "as utilization, and nodes with more free capacity are preferred"},
		}})
	healthStrategy = newChoice(ClusterOptions, HealthNone, Option{Name: "node-health-strategy", By: Scheduler,
		Meaning: "How node attributes whose names begin with `#health` count; each is green, yellow, red or a score.",
		Choices: []Choice{
			{"none", "not at all"},
			{"migrate-on-red", "resources leave a node with a red one"},
			{"only-green", "resources leave a node with a yellow or red one"},
			{"progressive", "their scores, and `node_health_base`, are added to those of the node"},
			{"custom", "their scores are added to those of the node"},
		}})
	healthBase = newScore(ClusterOptions, 0, Option{Name: "node-health-base", By: Scheduler,
		Meaning: "What every node has to begin with, for the strategy progressive."})
	healthGreen = newScore(ClusterOptions, 0, Option{Name: "node-health-green", By: Scheduler,
		Meaning: "What green stands for, for the strategies progressive and custom."})
	healthYellow = newScore(ClusterOptions, 0, Option{Name: "node-health-yellow", By: Scheduler,
		Meaning: "What yellow stands for, for the strategies progressive and custom."})
	healthRed = newScore(ClusterOptions, -Infinity, Option{Name: "node-health-red", By: Scheduler,
		Meaning: "What red stands for, for the strategies progressive and custom."})
	clusterName = newText(ClusterOptions, Option{Name: "cluster-name", By: Scheduler, Default: "that of the block",
		Meaning: "The name that `cluster_name` in a rule stands for."})
	haveWatchdog = newFlag(ClusterOptions, false, Option{Name: "have-watchdog", By: Scheduler,
		Meaning: "Pacemaker's own note that its hosts have watchdogs; here `watchdog` says it."})
)

// How much is done at once.
var (
	batchLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "batch-limit", Fixed: true, By: Core, Default: "no limit",
		Meaning: "How many operations the whole cluster works on at once."})
	nodeActionLimit = newNumber(ClusterOptions, 20, 1, Option{Name: "node-action-limit", Fixed: true, By: Core,
		Meaning: "How many operations one node works on at once."})
	migrationLimit = newNumber(ClusterOptions, 0, 1, Option{Name: "migration-limit", Fixed: true, By: Core, Default: "no limit",
		Meaning: "How many live migrations one node takes part in at once."})
	MigrationBandwidth = newNumber(ClusterOptions, 500, 1, Option{Name: "migration-bandwidth", Fixed: true, By: Core,
		Meaning: "How many Mbit/s all live migrations of `ha:vm` on one node may use together. Keep it well below the speed of the first link, which carries heartbeats too."})
)

// What only a recorded situation of Pacemaker's (ha simulate) is judged by: a running
// cluster never is in that situation.
var (
	ShutdownLock = newFlag(ClusterOptions, false, Option{Name: "shutdown-lock", By: Scheduler,
		Instead: "what a node ran starts elsewhere once that node has left"})
	shutdownLockLimit = newSpan(ClusterOptions, 0, Option{Name: "shutdown-lock-limit", By: Scheduler,
		Instead: "what a node ran starts elsewhere once that node has left"})
	startupFencing = newFlag(ClusterOptions, true, Option{Name: "startup-fencing", By: Scheduler,
		Instead: "a configured node that has never joined runs nothing, and is not fenced"})
	pendingTimeout = newSpan(ClusterOptions, 0, Option{Name: "node-pending-timeout", By: Scheduler,
		Instead: joinsAtLeisure})
	concurrentFencing = newFlag(ClusterOptions, true, Option{Name: "concurrent-fencing", By: Scheduler,
		Instead: "nodes that are lost are fenced at once, side by side"})
	fenceRemote = newFlag(ClusterOptions, false, Option{Name: "fence-remote-without-quorum", By: Scheduler,
		Instead: "remote nodes are not acted on, and without quorum nothing is fenced"})
)

const (
	joinsAtLeisure = "a node that joins is waited for as long as it is heard"
	byDetection    = "detection says how long a silent node is waited for"
	bySimulate     = "'ha simulate --save' keeps a situation"
	pacemakersNote = "it is a note of Pacemaker's tools"
)

// PacemakersOwn are the options that Pacemaker itself writes for others to read.
var PacemakersOwn = []string{clusterName.Name, haveWatchdog.Name, "cluster-infrastructure", "dc-version", "last-lrm-refresh"}

// SiteName is also an attribute of nodes, which rules look at.
var SiteName = ClusterOptions.add(Option{Name: "site-name", Instead: "site_name in a rule is the node's attribute of that name, else the cluster's name"})

// WatchdogTimeout says of a configuration of Pacemaker's that it relies on watchdogs.
var WatchdogTimeout = ClusterOptions.add(Option{Name: "fencing-watchdog-timeout", Also: []string{"stonith-watchdog-timeout"}, Kind: Duration,
	Instead: "watchdogs count by watchdog = { timeout = ... }"})

// What tunes parts of Pacemaker that do not exist here.
var _ = []*Option{
	ClusterOptions.add(Option{Name: "cluster-delay", Kind: Duration, Instead: byDetection}),
	ClusterOptions.add(Option{Name: "cluster-recheck-interval", Kind: Duration,
		Instead: "the cluster looks again at the moment at which a rule or a time-out may change something"}),
	ClusterOptions.add(Option{Name: "dc-deadtime", Kind: Duration, Instead: byDetection}),
	ClusterOptions.add(Option{Name: "enable-acl", Kind: Boolean, Instead: "access is always limited to root and to those who have a role"}),
	ClusterOptions.add(Option{Name: "election-timeout", Kind: Duration, Instead: byDetection}),
	ClusterOptions.add(Option{Name: "join-finalization-timeout", Also: []string{"crmd-finalization-timeout"}, Kind: Duration, Instead: joinsAtLeisure}),
	ClusterOptions.add(Option{Name: "join-integration-timeout", Also: []string{"crmd-integration-timeout"}, Kind: Duration, Instead: joinsAtLeisure}),
	ClusterOptions.add(Option{Name: "fencing-max-attempts", Also: []string{"stonith-max-attempts"}, Kind: Integer,
		Instead: "a fencing that failed is tried again until it succeeds or 'ha fence confirm' ends it"}),
	ClusterOptions.add(Option{Name: "fencing-reaction", Also: []string{"fence-reaction"}, Choices: []Choice{{"stop", ""}, {"panic", ""}},
		Instead: "a node that learns that it was fenced resets its host"}),
	ClusterOptions.add(Option{Name: "load-threshold", Kind: Percent, Instead: "batch_limit and node_action_limit bound what is done at once"}),
	ClusterOptions.add(Option{Name: "pe-error-series-max", Kind: Integer, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "pe-input-series-max", Kind: Integer, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "pe-warn-series-max", Kind: Integer, Instead: bySimulate}),
	ClusterOptions.add(Option{Name: "shutdown-escalation", Kind: Duration, Instead: "a node that leaves stops everything first, however long that takes"}),
	ClusterOptions.add(Option{Name: "transition-delay", Also: []string{"crmd-transition-delay"}, Kind: Duration, Instead: "what is decided is done at once"}),
	ClusterOptions.add(Option{Name: "cluster-infrastructure", Instead: pacemakersNote}),
	ClusterOptions.add(Option{Name: "dc-version", Instead: pacemakersNote}),
	ClusterOptions.add(Option{Name: "last-lrm-refresh", Instead: pacemakersNote}),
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
		CancelRemoved: cancelRemoved.of(v), StartupProbes: startupProbes.of(v), Placement: placement.of(v), HealthStrategy: healthStrategy.of(v),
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
		BatchLimit: batchLimit.of(v), NodeActionLimit: nodeActionLimit.of(v), MigrationLimit: migrationLimit.of(v),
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
