package health

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// The codes that other code refers to. All others appear only in the table.
const (
	NoState     = "no-state"
	NoQuorum    = "no-quorum"
	ServiceDown = "service-down"
	Away        = "away"        // ServiceDown in the verdict
	NotRunning  = "not-running" // ServiceDown among the warnings, and in 'ha check'
	Blocked     = "blocked"
	CrashLoop   = "crash-loop"
	Detached    = "detached"
	Unhealthy   = "unhealthy"
	Overloaded  = "overloaded"
	AlertFails  = "alert-fails"

	TiebreakerDegraded = "tiebreaker-degraded"

	twoHistories      = "two-histories"
	removed           = "removed"
	otherAddress      = "other-address"
	diskStalled       = "disk-stalled"
	partlyStopped     = "partly-stopped"
	cannotStart       = "cannot-start"
	lastNode          = "last-node"
	noPlace           = "no-place"
	noHolder          = "no-holder"
	maintenance       = "maintenance"
	instanceFails     = "resource"
	clocksApart       = cluster.ClocksApart
	gatewayDown       = "gateway-down"
	noDefaultRoute    = "no-default-route"
	singleFailure     = "at-risk"
	failedFencing     = "fencing-failed"
	nodeLost          = "node-lost"
	failedStart       = "failed-start"
	databaseDiskFills = "database-disk-fills"
)

const (
	// Settle is how long a problem has to last, or to be gone, before an alert reports that.
	Settle = 3 * time.Second
	// failover is the delay of problems that every failover causes for a moment.
	failover = 10 * time.Second
	// QuorumDelay is for how long a node lacks quorum before it sends anything itself.
	QuorumDelay = failover
)

// kindOf returns the row of a code, nil if there is none.
func kindOf(code string) *kind {
	if i := slices.IndexFunc(table, func(k kind) bool { return k.code == code }); i >= 0 {
		return &table[i]
	}
	return nil
}

// table has every problem. Problems of the same severity are shown in this order. The links in
// meaning and action are relative to docs/reference.
var table = []kind{
	// This node and its quorum.
	{code: twoHistories, severity: outage, find: findTwoHistories,
		meaning: "The logs of the nodes have diverged.", action: "[Recover from split brain](../operate/recovery.md#recovering-from-split-brain)."},
	{code: removed, severity: outage, find: findRemoved,
		meaning: "This node was removed from the cluster.", action: rejoin},
	{code: NoState, severity: outage, find: findNoState, onHost: findOutside,
		meaning: "This daemon has no usable state.", action: rejoin},
	{code: NoQuorum, severity: outage, delay: failover, find: findNoQuorum, runbook: majorityIsDead,
		meaning: "Too few voters are reachable. A warning for up to 5 s of a daemon restart (1 s if the restarted daemon hears no majority), and during a change of leader in which no voter has vanished, unless a managed service is down after a failure, or one has stopped on this node. Critical, but no outage, if all services are stateless.", action: restoreQuorum},
	{code: "awaits", severity: warning, find: findAwaited,
		meaning: "This node has booted and waits for others.", action: restoreQuorum},
	{code: "may-be-stale", severity: warning, find: findMayBeStale,
		meaning: "One of two nodes has booted and serves without having reached the other, which has no power.", action: "Start the other node, or remove it."},
	{code: "cluster-stops", severity: warning, find: findClusterStop,
		meaning: "The whole cluster is being shut down.", action: "Start `ha` on the voters again."},
	{code: "reboot", severity: warning, flags: silent, find: findReboot,
		meaning: "A [rolling reboot](../operate/maintenance.md#rolling-reboot) is under way.", action: "None."},
	{code: "reboot-halted", severity: warning, find: findHaltedReboot,
		meaning: "A rolling reboot has halted at a problem.", action: "Fix the cause, and run `ha cluster reboot` with `--resume` or `--cancel`."},
	{code: "scheduler-failed", severity: critical, flags: shared | unready | allServices, find: findSurveyError, onHost: findPlanningError,
		meaning: "The scheduler has hit a bug. Services keep running, but none is started, stopped or recovered.", action: "Undo the last change, and report the bug with the file from `ha report`."},
	{code: "history-incomplete", severity: warning, find: findSkippedHistory,
		meaning: "Because of a bug, an entry of the last 24 hours is missing from the availability history. No decision depends on it.", action: "Report the bug with the file from `ha report`."},

	// Other cluster managers.
	{code: "other-manager", severity: critical, flags: shared | stableText | unready, onHost: findOtherManagers,
		meaning: "Pacemaker, Patroni or keepalived is running, and manages a resource of this cluster too. A warning if it only starts at boot.", action: "[Disable it](../start/pacemaker.md#two-managers)."},
	{code: "migrate-unfinished", severity: critical, flags: unready | allServices, onHost: findUnfinishedHandover,
		meaning: "`ha migrate` is running, or was interrupted.", action: "[Finish or undo it](../start/pacemaker.md#interruptions)."},
	{code: "migrate-undone", severity: critical, onHost: findHandedBack,
		meaning: "`ha migrate` has handed the services back to Pacemaker.", action: "Migrate again, or disable `ha`."},

	// Databases.
	{code: "database-blocked", severity: outage, delay: failover, find: findBlockedDatabases, runbook: majorityIsDead,
		meaning: "No copy of a [database](../concepts/postgresql.md) can be promoted without a possible loss, or it cannot be created.", action: "[Bring back the node that it names](../concepts/postgresql.md#when-no-replica-can-be-promoted)."},
	{code: "commits-wait", severity: outage, delay: failover, flags: unready, find: findWaitingCommits, runbook: databaseHangs,
		meaning: "A database has a primary that acknowledges no commits: it does not respond, too few replicas confirm them, its disk is full or hangs, or it is read-only. A warning in the first 10 s of a start, switchover or failover.", action: "Fix the cause that it names. If replicas are missing, bring one back or lower `synchronous_min`."},
	{code: "database-disk-hangs", severity: critical, delay: failover, find: findInCopies(replication.DiskHangs), runbook: databaseHangs,
		meaning: "A [test write](postgresql.md#hung-disks) to a disk of a database fails, or has taken more than 5 s.", action: "Check the storage and the kernel's log."},
	{code: "agent-refused", severity: critical, delay: failover, flags: unready, find: findInCopies(replication.RefusesAgent),
		meaning: "A database server runs, but [refuses every login of the cluster](postgresql.md#refused-logins). A failover may not work.", action: "As another superuser, undo the change that it names."},
	{code: "connections-used-up", severity: warning, delay: failover, flags: harmsClients, find: findUsedUpConnections,
		meaning: "A database server has only reserved connections left, so it refuses new clients. Critical on the primary.", action: "Close some, use a connection pool, or raise `max_connections`."},
	{code: "unreplicated", severity: critical, delay: failover, find: findUnreplicated,
		meaning: "A primary commits without a replica, so it cannot fail over. A warning if the other nodes are in standby or maintenance.", action: "Bring a replica back."},
	{code: "no-gate", severity: critical, find: findMissingGates,
		meaning: "A node cannot load the packet filter of `promote_after`, so a failover from it needs fencing. A warning if it can be fenced.", action: "Check the [requirements](promote-after.md#requirements)."},
	{code: "database-revoked", severity: warning, delay: failover, find: findRevokedServers,
		meaning: "A database was [revoked](promote-after.md#a-failover) from an online node, and its server there has not stopped yet.", action: "If it lasts, check that node's disks, or reboot it."},
	{code: "slot-fault", severity: warning, delay: failover, find: findInCopies(replication.SlotFault, replication.SlotUnready),
		meaning: "A [replication slot](postgresql-slots.md) holds back vacuum or WAL, has no consumer, is invalidated or stale, was left behind, lost or given up, or is not synchronised on a replica.", action: "Let its consumer catch up, or run the command in the hint."},
	{code: "replica-unfit", severity: warning, delay: failover, find: findUnfitCopies, runbook: databaseFailed,
		meaning: "A replica does not stream from the primary, or a node cannot manage its copy. Critical if it may have commits that a failover has left behind.", action: "Wait for a rewind or rebuild. Otherwise fix the cause that it names, or run `ha postgres rebuild`."},
	{code: "reindex-due", severity: critical, find: findDamagedIndexes,
		meaning: "A host has been the primary with another collation version than the indexes were built with.", action: "[Rebuild the indexes](postgresql.md#collation-versions)."},
	{code: "cannot-serve", severity: warning, flags: unready | harmsClients, find: findCopiesThatCannotServe,
		meaning: "A copy's host lacks a locale, collation version, extension library, text search file or tablespace, its TLS certificate has expired, or its replay is stuck. Critical on the primary.", action: "[Fix the cause that it names](postgresql.md#unfit-copies)."},
	{code: "cannot-recover", severity: warning, flags: unready, find: findInCopies(replication.CannotRecover),
		meaning: "A database server runs, but would not start again, or no replica could be rewound or rebuilt from it.", action: "[Fix the file or setting that it names](postgresql.md#the-next-start)."},
	{code: "replication-blocked", severity: warning, delay: failover, flags: unready, find: findInCopies(replication.PortBlocked),
		meaning: "A node cannot connect to the database's port on another node.", action: "[Open that port between the nodes](../start/install.md#network-and-time)."},
	{code: "replica-lags", severity: warning, find: findLaggingReplicas,
		meaning: "A replica is further behind than [`max_lag`](postgresql.md#lag).", action: "Look for long queries, a slow disk or a slow network there, or raise `max_lag`."},
	{code: "archive-fails", severity: critical, delay: failover, find: findInCopies(replication.ArchiveFails),
		meaning: "The archiving of a database's WAL fails, or has made no progress for 30 s.", action: "[Repair the archive](../operate/postgresql.md#the-wal-archive) before the disks fill."},
	{code: "archive-gap", severity: critical, delay: failover, find: findInCopies(replication.ArchiveGap),
		meaning: "No reachable node has some WAL that is not known to be archived. A recovery cannot cross the gap.", action: "[Bring back the former primary, or take a new base backup](../operate/postgresql.md#the-wal-archive)."},
	{code: databaseDiskFills, severity: warning, find: findInCopies(replication.DiskFills), runbook: databaseDiskFull,
		meaning: "A file system of a database's data, WAL or tablespaces is 90 % full, or [retained WAL](postgresql.md#retained-wal) is about to be given up.", action: "Free some space, or enlarge it."},
	{code: "restart-due", severity: warning, flags: minor, find: findDueRestarts,
		meaning: "A changed setting or environment of a database, or an update of PostgreSQL, takes effect only after a restart.", action: "Run `ha resource restart`."},
	{code: "not-in-force", severity: warning, delay: failover, find: findNotInForce,
		meaning: "A database server does not use a configured rule, setting or certificate, its certificate expires within 14 days (or a fifth of its lifetime, if that is shorter) or is unlike those of the other nodes, or files outside the cluster's configuration or a [subscription](postgresql-slots.md#subscribing-to-another-server) conflict with it.", action: "Fix the cause that it names. `ha postgres reload` loads changed files, and shows the server's reasons."},

	// Volumes.
	{code: "volume-blocked", severity: outage, delay: failover, find: findBlockedVolumes,
		meaning: "A [volume](volumes.md) was not created, or no copy that can run is known to have every acknowledged write.", action: "Run `ha volume create`, or [bring back the copy that it names](volumes.md#when-no-copy-can-be-promoted)."},
	{code: "volume-frozen", severity: critical, delay: failover, flags: harmsClients, find: findFrozenVolumes,
		meaning: "The primary of a volume has lost the other copy, and has not been allowed to write alone yet.", action: "If it lasts, read the daemon's log on that node."},
	{code: "volume-encryption", severity: warning, delay: failover, find: findEncryptionFaults,
		meaning: "ESP does not pass between the nodes of a volume, or a kernel lacks it. A volume that is not [encrypted](volumes.md#encryption) yet goes on replicating in clear. Or a node cannot attach the filter that blocks clear packets.", action: "Allow IP protocol 50 between the nodes, or set `encryption = \"none\"` for a private link. For the filter, fix the cause that it names."},
	{code: "volume-utilities", severity: warning, flags: unready, find: findFaultyUtilities,
		meaning: "A node of a volume has drbd-utils 9.33 to 9.35, which can leave the copies different after a crash of the primary.", action: "Install another release while the node is in standby, and run `ha volume verify`."},
	{code: "rehearsal-failed", severity: warning, find: findFailedRehearsals,
		meaning: "The services of a volume have not started in their last [rehearsal](volumes.md#rehearsals) on the spare. The cluster still fails over to it.", action: "Run `ha drill SERVICE --rehearse`, which shows the journal, and repair the spare."},
	{code: "volume-differs", severity: warning, flags: unready, find: findDifferingVolumes,
		meaning: "A comparison has found blocks in which the copies of a volume differ, so one of them is damaged.", action: "[Find the right version, and repair the other copy](volumes.md#when-the-copies-differ)."},

	// Services.
	{code: ServiceDown, severity: outage, delay: failover, flags: quietWarning, find: findServicesDown,
		aliases: aliases{warnings: NotRunning, check: NotRunning, verdict: Away},
		meaning: "A resource should run and no instance works, or a promotable clone has no primary. Without quorum, only stateless resources are judged. A warning without an alert during a planned start, stop, move or restart. If it has failed, `ha check` reports `resource`.", action: diagnose},
	{code: noHolder, severity: outage, flags: quietWarning, find: findNoHolder,
		meaning: "Speakers run for a VRRP address, but no reachable node holds it. A warning if the address is unmanaged or the cluster is in maintenance, and for four intervals plus 5 s after a speaker has started, stopped or resigned.", action: "Check the links, the checks, and the clone that the address serves."},
	{code: "address-unserved", severity: outage, delay: failover, flags: quietWarning, find: findMisplacedAddresses,
		meaning: "A virtual IP is on a node where the clone that it serves is starting or has failed, while another instance works. A warning if either is unmanaged.", action: "If it lasts, see what keeps the address there with `ha explain`."},
	{code: "vrrp-unfit", severity: warning, find: findUnfitSpeakers,
		meaning: "A node cannot take over a VRRP address, because an interface is missing or down.", action: "Check its interfaces, also the tracked ones and those of the sync group."},
	{code: "held-outside", severity: warning, find: findOutsideHolders,
		meaning: "A VRRP router that is no node of the cluster holds an address, as during a [migration](../start/keepalived.md).", action: "Stop that router to hand the address over."},
	{code: "two-holders", severity: critical, flags: unready, find: findSeveralHolders,
		meaning: "Several nodes hold a VRRP address at once.", action: "Let IP protocol 112 pass between the nodes on the clients' network."},
	{code: "claim-failed", severity: critical, flags: unready, find: findFailedClaims,
		meaning: "The holder of a virtual IP cannot [claim](../operate/clouds.md#when-a-command-fails) it. It is a warning for a node that has given way.", action: "Read the command's output in that node's journal. After a repair, run `ha resource cleanup`."},
	{code: "verify-failed", severity: warning, flags: unready, find: findFailedVerifies,
		meaning: "The [verify](../operate/clouds.md#claim-and-verify) command of a virtual IP cannot tell where it is delivered.", action: "Check that node's credentials, and the provider's status."},
	{code: "notify-failed", severity: warning, flags: unready, find: findFailedNotifies,
		meaning: "A VRRP notify command has failed, and has not succeeded since. It is critical if the holder ran it for the state MASTER.", action: "Fix the command, run it if it is still needed, and run `ha resource cleanup`."},
	{code: "route-failed", severity: critical, flags: unready | harmsClients, find: findFailedRoutes,
		meaning: "The holder of a VRRP address cannot add one of its [routes](vrrp.md#routes). It is a warning for a node that has given way for that, or for a [gateway](vrrp.md#gateways) that only a holder can test.", action: "Correct the route; or repair that node's network, and run `ha resource cleanup`."},
	{code: "address-unreachable", severity: critical, flags: unready | harmsClients, find: findUnreachableAddresses,
		meaning: "A port of a virtual IP does not answer the [probes](fitness.md#probes-from-peers) of other nodes, although it used to, or answers at a node's own address. Without a virtual IP, a port no longer answers on any node that runs its service.", action: "[Check the firewall and the network](../operate/troubleshooting.md#a-port-or-a-virtual-ip-does-not-answer)."},
	{code: "port-closed", severity: warning, flags: unready, find: findUnreachablePorts,
		meaning: "A service's port on a node does not answer the [probes](fitness.md#probes-from-peers) of other nodes, although it used to, does on another node, or is a health port.", action: "[Check that node's firewall](../operate/troubleshooting.md#a-port-or-a-virtual-ip-does-not-answer)."},
	{code: "health-port", severity: critical, flags: shared | stableText | unready, onHost: findUnboundPorts,
		meaning: "A node cannot open a [health port](health-port.md), so load balancers cannot tell whether it serves.", action: "Stop the program that has the port, or choose another one."},
	{code: "balancer-broken", severity: warning, find: findBrokenBalancers,
		meaning: "A node cannot take part in the [balancer](balancer.md) of a virtual IP.", action: "Install nftables there, or repair its interface. The node tries again every second."},
	{code: "balancer-split", severity: warning, find: findSplitBalancers,
		meaning: "Nodes of a [balancer](balancer.md) exchange heartbeats, but do not reach each other on the clients' network.", action: "Check their switch ports and VLANs. They test the path every second."},
	{code: "balancer-port-closed", severity: warning, find: findClosedPorts,
		meaning: "A node gets a share of a [balancer](balancer.md), but no server listens on a balanced port there.", action: "Make the server listen on the virtual IP or on all addresses, or remove the port from `balance`."},
	{code: "awaits-members", severity: warning, find: findAwaitingMembers,
		meaning: "A resource is [no longer stateless](resources.md#stateless-clones), and cannot start until every node has applied that change.", action: "Bring the missing node back, or remove it."},
	{code: "cut-off", severity: outage, foresee: foreseeCutOff,
		meaning: "A service runs on a node whose link to the clients is down.", action: "Repair the link, or move the service."},
	{code: singleFailure, severity: warning, foresee: foreseeRisks,
		meaning: "A service would not recover from a single failure.", action: "Run [`ha ready`](../operate/readiness.md)."},
	{code: "drill-failed", severity: warning, foresee: foreseeFailedDrills,
		meaning: "A drill failed or was interrupted in the last 24 hours, and has not been repeated.", action: "Fix the cause, then repeat the drill."},
	{code: Blocked, severity: critical, find: findBlocked,
		meaning: "A stop failed.", action: "[Stop it by hand](../operate/troubleshooting.md#a-service-is-blocked)."},
	{code: instanceFails, severity: critical, delay: failover, flags: tabled, find: findFailedInstances,
		meaning: "An instance has failed, while another one works, none is required, or the resource is unmanaged. An outage if the only one has failed on a node in maintenance.", action: diagnose},
	{code: Unhealthy, severity: critical, flags: quietWarning | unready, find: findUnhealthy, runbook: checkFails,
		meaning: "A [health check](checks.md) fails. While a clone still serves other sites, each failing site is one problem for all nodes. A warning without an alert while a start waits for the first pass.", action: "Check the service's log on that node."},
	{code: Overloaded, severity: critical, flags: unready | harmsClients, find: findOverload,
		meaning: "The failure of a [health check](checks.md) has followed the traffic to another node, so its cause is load. It moves and restarts nothing.", action: "Add workers, or reduce the load. If the cause is not load, run `ha resource probe`."},
	{code: "certificate-expires", severity: warning, find: findExpiringCertificates,
		meaning: "A [health check](checks.md) sees a certificate that expires within 14 days.", action: "Renew it, and reload the server on every node."},
	{code: "validate-failed", severity: warning, flags: unready, find: findInvalidConfigurations, runbook: startFailed,
		meaning: "A resource's [`validate` command](fitness.md#validate) fails on a node, so it would not start there.", action: "Run that command on the node, and correct the service's configuration."},
	{code: "files-missed", severity: warning, delay: failover, flags: unready, find: findMissedPushes,
		meaning: "A node is new to a [files block](../operate/files.md) or has missed a push, and is unfit until it has caught up.", action: "Wait, or fix the cause that it names."},
	{code: "files-differ", severity: warning, delay: failover, find: findDifferentFiles,
		meaning: "The [files of a files block](../operate/files.md) differ between nodes, or a node cannot read or store them. A spare that lacks an agreed file is also unfit.", action: "Run `ha files diff`, then `ha files push` on the node that has the right files. If the difference is intended, exclude them."},
	{code: "back-end-failed", severity: warning, delay: failover, flags: unready, find: findFailedBackEnds,
		meaning: "A unit in the `reload` of a [files block](../operate/files.md) has failed on a node, or keeps crashing.", action: "Repair and restart the unit. If that node does not need it, run `systemctl reset-failed` there."},
	{code: "files-not-loaded", severity: warning, delay: failover, find: findUnloadedFiles,
		meaning: "A resource whose reload is missing or has failed has been running since before the last [push of its files](../operate/files.md).", action: "Run `ha resource restart`. If it reads changed files by itself, set `reload = []` in the block."},
	{code: "stray-mount", severity: critical, flags: unready, find: findStrayMounts,
		meaning: "A resource's disk is mounted on a node where the cluster has not mounted it. A warning while the resource is stopped.", action: "Unmount it there."},
	{code: "mounted-twice", severity: critical, flags: unready, find: findDoubleMounts,
		meaning: "A disk has been mounted on two nodes at once.", action: "Stop the resource, check the disk with `fsck`, start it, and run `ha resource cleanup`."},
	{code: "fstab", severity: critical, flags: unready, find: findAutomaticMounts,
		meaning: "A node's `/etc/fstab`, or a mount or automount unit, mounts a resource's disk automatically.", action: "Remove the line or add `noauto`; or disable the unit."},
	{code: "disk-held", severity: warning, flags: unready, find: findDiskOpeners,
		meaning: "A process has the device of a mount open, so DRBD, LVM or another resource below it could not stop.", action: "Make that process close the device."},
	{code: "data-unwritable", severity: critical, flags: unready | harmsClients, find: findUnwritableData,
		meaning: "A service's file system is full for users other than root, or has become read-only.", action: "Free space, or repair the disk and restart the resource."},
	{code: "data-unshared", severity: critical, flags: unready, find: findUnsharedData,
		meaning: "A directory in the meta attribute `data` of a running resource is on a local disk.", action: "Stop it, save those files, and mount its storage."},
	{code: "local-data", severity: warning, flags: unready, find: findLocalData,
		meaning: "A unit or container writes files that a failover would leave behind.", action: "[Share them](../recipes/application.md), or add `!DIRECTORY` to the meta attribute `data`."},
	{code: "mount-point-files", severity: warning, delay: failover, find: findMountPointFiles,
		meaning: "Something other than a package's scripts has [written to a mount point](shared-storage.md#files-in-a-mount-point) while the disk was not mounted there.", action: "Save what the service needs, and delete the files."},
	{code: "part-missing", severity: critical, flags: unready | harmsClients, find: findMissingParts,
		meaning: "A [wrapper unit](systemd.md#a-service-with-several-units) runs on a node that lacks one of its parts.", action: "Add and start that part there, or move the service back."},
	{code: "container-engine", severity: warning, flags: unready, find: findContainerEngines,
		meaning: "An exclusive unit has Docker or Podman run its service, so the cluster neither sees its volumes nor controls its starts.", action: "Protect the [Compose project](compose.md) by its directory, use [`ha:container`](containers.md), or declare that it has [no data](protect.md#containers)."},
	{code: "container-failing", severity: critical, flags: unready | harmsClients, find: findFailingContainers,
		meaning: "A container of a [Compose project](compose.md#when-a-container-fails) has failed three times, and a move has not helped or is not possible.", action: "Read `ha resource logs`, and repair the cause."},
	{code: "job-failed", severity: warning, delay: failover, find: findFailedJobs,
		meaning: "A container of a [Compose project](compose.md#when-a-container-fails) has failed that has no restart policy, and that no service awaits.", action: "Read `ha resource logs`, and start or remove the container."},
	{code: "compose-project", severity: warning, delay: failover, flags: unready, find: findProjectObstacles,
		meaning: "A [Compose project](compose.md) runs, but its node could not start it again: Docker does not answer, a file is invalid, or an image is missing.", action: "Repair the cause that it names."},
	{code: "single-copy", severity: warning, delay: failover, flags: unready, find: findSingleCopies,
		meaning: "By its agent's scores, a promotable clone such as DRBD has no usable second copy; or a volume has only one current copy.", action: "Repair the replication, or wait for the resync. A volume's copy on a new disk, after a split brain or after an accepted loss needs `ha volume rebuild`."},
	{code: "drbd-fencing", severity: critical, flags: unready, find: findUnfencedDRBD,
		meaning: "A DRBD resource has no fencing policy, so its primary confirms writes before the cluster knows that the other copy lacks them, and it does not fail over by itself. A warning if it does fail over: with `failover_with_loss`, or with the policy `resource-only`, which confirms such writes until its handler succeeds.", action: "[Set the policy and its handlers](../recipes/drbd.md#2-the-disk)."},
	{code: "drbd-handler", severity: warning, flags: unready, find: findBrokenDRBDHandlers,
		meaning: "A node lacks DRBD's fence-peer handler or its tools, so DRBD would refuse a promotion there after a crash.", action: "[Install them](../recipes/drbd.md#2-the-disk)."},
	{code: "storage", severity: warning, find: findStorageWarnings,
		meaning: "The write of a [`path` check](checks.md#data-disks) has taken more than 3 s. Critical if the file system is full.", action: "Check the file system and its disks."},
	{code: "not-promoted", severity: critical, find: findUnpromoted,
		meaning: "No instance of a promotable clone is being promoted.", action: "[Check the scores](../operate/troubleshooting.md#a-database-has-no-primary)."},
	{code: "stray-instance", severity: critical, flags: shared | stableText | unready, onHost: findStrays,
		meaning: "A resource runs on a node where the cluster has not started it.", action: "[Stop that copy](../operate/troubleshooting.md#a-service-runs-on-two-nodes)."},
	{code: "agent-missing", severity: critical, flags: unready, find: findMissingAgents,
		meaning: "The agent of a running resource, or its interpreter, no longer exists. The resource keeps running, but cannot be monitored or stopped.", action: "Install the package again. If a stop has failed meanwhile, run `ha resource cleanup`."},
	{code: "own-address", severity: critical, flags: shared, onHost: findOwnAddresses,
		meaning: "A host's own address is configured as a virtual IP, so it cannot move.", action: "Use another address, or remove it from the host and its network settings."},
	{code: CrashLoop, severity: warning, flags: unready | harmsClients, find: findCrashLoops, runbook: serviceCrashed,
		meaning: "A resource [keeps failing](resources.md#crash-loops) on a node. Critical while it does so and runs nowhere else.", action: "Fix the cause, then run `ha resource cleanup`."},
	{code: "unmanaged", severity: warning, flags: tabled, find: findUnmanaged,
		meaning: "A resource is unmanaged or in maintenance, and will not be recovered. For maintenance, `ha check` reports `maintenance`.", action: endOverride},
	{code: "removed-running", severity: warning, flags: quietWarning, find: findRemovedButRunning,
		meaning: "A resource was removed from the configuration during maintenance, and has not been stopped.", action: "End the maintenance to stop it, or configure it again to keep it."},
	{code: partlyStopped, severity: warning, find: findPartlyStopped,
		meaning: "Members of a group were stopped on request, and the others run.", action: "Start them, or stop the whole group."},
	{code: "degraded", severity: warning, find: findDegraded,
		meaning: "An agent reports that its resource runs with a problem.", action: "Check the service's log."},
	{code: cannotStart, severity: warning, flags: shared | stableText, onHost: findUnstartable,
		meaning: "A spare node could not start a resource, for example because its unit is masked.", action: "Repair that node."},
	{code: failedStart, severity: warning, find: findFailedStarts, runbook: startFailed,
		meaning: "A start has failed on a node. Its fail count has ended, but no repair has shown, so the node is still [unfit](fitness.md).", action: "Repair that node, then run `ha resource cleanup`."},
	{code: "no-process", severity: warning, find: findUnitsWithoutProcess,
		meaning: "A stateless service is a systemd unit without a process or parts, such as a firewall. A standby stops it, and it does not start before the cluster at boot.", action: "Leave the unit to systemd, and [give the virtual IP a check](../recipes/router.md#3-the-cluster)."},
	{code: "package-upgrade", severity: warning, delay: failover, find: findPackageUpgrades,
		meaning: "A systemd unit was stopped while the package manager runs. The cluster leaves it stopped for up to five minutes.", action: "Wait, or put the resource in maintenance if the upgrade needs longer."},
	{code: "unit-drop-in", severity: warning, flags: shared, onHost: findUnguardedUnits,
		meaning: "A node cannot write or delete the drop-in that lets only the cluster start an exclusive systemd unit.", action: "Make `/etc/systemd/system` writable there."},
	{code: "image-pulling", severity: warning, flags: quietWarning, find: findAwaitedPulls,
		meaning: "The update of a [container](containers.md#updates) waits for a pull.", action: "Wait, or check the registry. A pull times out after 30 minutes."},
	{code: "container-volume", severity: warning, find: findAnonymousVolumes,
		meaning: "A container has data in an [anonymous volume](containers.md#volumes), which its next start does not use.", action: "Stop it, copy the data into a directory of `volumes`, and start it. Then run the `podman rm` command of the hint."},
	{code: "update-incomplete", severity: warning, delay: failover, find: findIncompleteUpdates,
		meaning: "A [rolling restart or update](../operate/maintenance.md#rolling-restart) waits, or has halted: no other instance is ready, the service is in maintenance, or a pull or a start has failed.", action: "Fix the cause that it names, or run `ha config rollback`."},
	{code: "failure", severity: warning, flags: tabled | minor, find: findFailures,
		meaning: "An operation has failed, and its fail count is in force.", action: "Fix the cause, then run `ha resource cleanup`."},

	// Guests.
	{code: "guest-duplicate", severity: critical, find: findDuplicateGuests,
		meaning: "The XML files of two guests have the same UUID or name. With the same UUID, neither is started on that node.", action: "Correct the file on every node."},
	{code: "guest-autostart", severity: critical, flags: unready, find: findAutostartedGuests,
		meaning: "libvirt starts a guest at a node's boot, so it could run twice.", action: "Run `virsh autostart --disable` there."},
	{code: "guest-paused", severity: warning, flags: harmsClients, find: findPausedGuests,
		meaning: "An administrator has paused a guest. Critical if the cause is full storage, its watchdog, a core dump or an overdue migration.", action: "Free space if it is full. Run `virsh resume` on its node, unless it is migrating."},
	{code: "guest-fault", severity: critical, flags: harmsClients, find: findFaultyGuests,
		meaning: "A guest runs its crash kernel, or its watchdog has fired and left it running. It is restarted unless it reboots in time.", action: "Wait for its dump, or run `ha resource restart`."},
	{code: "guest-disks", severity: warning, find: findMovedDisks,
		meaning: "After a [snapshot](../recipes/vm.md#snapshots), a guest uses another image than its XML file names. Critical if the cluster could not record that.", action: "Merge the snapshot, or update the file."},
	{code: "guest-unwatched", severity: warning, delay: failover, find: findUnwatchedGuests,
		meaning: "libvirt does not respond on a node with guests. They keep running, but cannot migrate.", action: "Restart libvirt there."},
	{code: "migration-declined", severity: warning, find: findDeclinedMigrations,
		meaning: "A live migration failed in the last 10 minutes, and the guest still runs on its source.", action: "Fix the cause, and run `ha resource cleanup`."},
	{code: "guest-definition", severity: warning, delay: 12 * time.Second, find: findDifferingDefinitions, // nodes reread it every 10 s
		meaning: "The nodes have different XML files for a guest.", action: "Copy the right file to every node."},

	// Nodes.
	{code: nodeLost, severity: critical, aliases: aliases{alert: "node-down"}, find: findLostNodes, runbook: hostIsDead,
		meaning: "A node is unreachable and not yet fenced. A warning if no service waits for its fencing, and every service is running and has a spare.", action: checkFencing},
	{code: "peer-suspect", severity: critical, flags: silent, find: findSuspectPeer,
		meaning: "One of two nodes has lost its peer, and [fences it](../concepts/two-node.md#the-fencing-race) unless it returns.", action: "None, unless the fencing fails. If the daemon has not reached the peer since a restart, check the links: a running peer fences this node first."},
	{code: failedFencing, severity: critical, find: findFailedFencings, runbook: hostIsNotFenced,
		meaning: "A lost node could not be fenced.", action: checkFencing},
	{code: "node-cut", severity: critical, find: findCutNodes,
		meaning: "A node is fenced from storage or network, but may be running.", action: "Power it off, then run `ha fence confirm`."},
	{code: "node-off", severity: critical, aliases: aliases{alert: "node-down"}, find: findNodesOff, runbook: hostIsDead,
		meaning: "A node is unexpectedly off. A warning while every service is served and has a spare.", action: "Start it, or remove it."},
	{code: "left-behind", severity: critical, find: findLeftBehind,
		meaning: "Quorum was forced without a node that has a newer log.", action: rejoin},
	{code: "cannot-leave", severity: critical, find: findCannotLeave,
		meaning: "A node cannot shut down because of an unmanaged resource.", action: "Follow the hint in `ha status`."},
	{code: noPlace, severity: critical, find: findNoPlace,
		meaning: "No node can run services. A warning during the first 5 s in which a reachable node is joining and is not in standby.", action: "Start nodes, or end their standby."},
	{code: lastNode, severity: critical, find: findLastNode,
		meaning: "Only one node can run services. A warning if the others are in standby or maintenance, or were shut down.", action: "Start nodes, or end their standby or maintenance."},
	{code: diskStalled, severity: warning, find: findStalledDisks,
		meaning: "A write to `/var/lib/ha` has waited for 2 s. Critical if it has failed.", action: "[Check the disk](../concepts/fencing.md#a-stalled-state-disk)."},
	{code: "no-gateway", severity: critical, find: findLostGateways,
		meaning: "A node gets no answer from the [gateway of a virtual IP](resources.md#virtual-ip), although another node did; or it has lost its default route while another node had one.", action: "Check its routes, cable, switch port and firewall."},
	{code: noDefaultRoute, severity: critical, flags: shared | stableText | unready | allServices, onHost: findVanishedRoutes,
		meaning: "A node has lost the default route on the interface of a virtual IP. No other node is known to have one, and nothing moves.", action: "Restore the route. If it is not needed, set the parameter `gateway` to `none`."},
	{code: "link-silent", severity: critical, flags: shared | stableText | unready, onHost: findSilentHolders,
		meaning: "A VRRP backup no longer gets an ARP or NDP answer from the holder, on an [interface without advertisements](vrrp.md#gateways). Nothing moves.", action: "Check that link on both nodes. If the holder's is dead, put it in standby."},
	{code: gatewayDown, severity: warning, flags: shared | stableText, onHost: findSilentGateways,
		meaning: "The gateway of a virtual IP has stopped answering a node; or it has never answered one that lacks quorum, or a holder that [alone can have it](vrrp.md#gateways). No other node is known to reach it.", action: "Check that router."},
	{code: "node-avoided", severity: warning, find: findAvoidedNodes,
		meaning: "A node [gets no services](../concepts/fencing.md#avoided-nodes) while another can run them.", action: "Fix its disk, or the cause of its fencings."},
	{code: Detached, severity: warning, find: findDetached,
		meaning: "A daemon was stopped and has left services running. Critical once they are managed again.", action: "Start `ha` there."},
	{code: "offline", severity: warning, flags: tabled | minor, find: findOffline,
		meaning: "A node was shut down, or is joining.", action: "Start it, or remove it."},
	{code: "standby", severity: warning, flags: tabled | minor, find: findStandby,
		meaning: "A node is in standby.", action: endOverride},
	{code: "node-maintenance", severity: warning, flags: tabled | minor, aliases: aliases{check: maintenance}, find: findNodeMaintenance,
		meaning: "A node is in maintenance.", action: endOverride},

	// Fencing.
	{code: "no-fence-device", severity: critical, find: findNoFenceDevice,
		meaning: "There is neither a fence device nor a watchdog, and a service needs one.", action: configureFencing},
	{code: "fencing-disabled", severity: critical, find: findFencingDisabled,
		meaning: "Fencing is disabled.", action: configureFencing},
	{code: "unfenceable", severity: critical, find: findUnfenceable,
		meaning: "No fence device covers a node.", action: configureFencing},
	{code: "fence-device-unsafe", severity: critical, find: findUnsafeDevices,
		meaning: "A device's success would prove nothing, so it is not used.", action: "[Replace it](../concepts/fencing.md#unsafe-devices)."},
	{code: "fence-device-lies", severity: critical, find: findLyingDevices,
		meaning: "A device reported a false success, or reset its caller, so it is not used.", action: "Correct the device, and check the services' data."},
	{code: "fence-device", severity: critical, find: findFailingDevices,
		meaning: "A fence device fails its monitor, or has failed to fence a node that is still lost.", action: checkDevice},
	{code: "last-fencing-failed", severity: warning, find: findDoubtfulFencings,
		meaning: "The last attempt to fence a node failed, and nothing shows a repair since.", action: checkDevice},
	{code: "fence-repair-untested", severity: warning, flags: unready, find: findUntestedRepairs,
		meaning: "A device was changed after `fence-device-lies`, and the node has not returned from a fencing since.", action: "Test it with `ha fence NODE`."},
	{code: "host-replaced", severity: warning, flags: unready, find: findReplacedHosts,
		meaning: "A host has joined under the name of a former one, and has not returned from a fencing since.", action: "Point its fence device at the new host, and test it with `ha fence NODE`."},
	{code: "unfencing", severity: critical, find: findFailedUnfencings,
		meaning: "A node could not be unfenced.", action: checkDevice},
	{code: "no-watchdog", severity: critical, find: findUnarmedWatchdogs,
		meaning: "A node's watchdog is not armed, and no fence device replaces it.", action: checkWatchdogs},
	{code: "watchdog-pair", severity: critical, find: findWatchdogPair,
		meaning: "Two voters, or one with several satellites, rely on a watchdog alone for some node.", action: "Add a [tie-breaker](../concepts/two-node.md#tie-breaker) (two nodes only), a fence device or a third voter."},
	{code: "watchdog-timeout", severity: warning, onHost: findWatchdogTimeout,
		meaning: "The watchdog has a longer timeout than configured.", action: checkWatchdogs},

	// The tie-breaker.
	{code: "tiebreaker-unreachable", severity: critical, find: findUnreachableTiebreaker,
		meaning: "The last request of a node to the active [tie-breaker](../concepts/two-node.md#tie-breaker) failed or was too slow, so that node cannot continue alone. A warning with one node, or if all services are stateless.", action: checkTiebreaker},
	{code: "tiebreaker-invalid", severity: critical, find: findInvalidTiebreaker,
		meaning: "The tie-breaker's record is missing, damaged, restored from an older copy, replaced, or of another cluster.", action: checkTiebreaker},
	{code: "tiebreaker-inactive", severity: critical, delay: failover, find: findInactiveTiebreaker,
		meaning: "A tie-breaker is configured, but not yet or no longer active, so the cluster behaves as without one. A warning if fence devices can power off both nodes, with one node, or if all services are stateless.", action: checkTiebreaker},
	{code: TiebreakerDegraded, severity: warning, flags: shared, onHost: findDegradedTiebreaker,
		meaning: "One of the tie-breaker's three disks fails for a node, or its server's name no longer resolves there.", action: checkTiebreaker},
	{code: "tiebreaker-unused", severity: warning, flags: minor, find: findUnusedTiebreaker,
		meaning: "A tie-breaker is configured, but the cluster has more than two nodes, or one with `vote = false`.", action: "Remove the `tiebreaker` block."},

	// The network.
	{code: "tcp-blocked", severity: critical, find: findBlockedTCP,
		meaning: "A node's heartbeats arrive, but TCP does not pass.", action: "Open TCP port 694 in both directions."},
	{code: "isolated", severity: critical, find: findIsolation,
		meaning: "One of two nodes does not reach the [clients' network](../concepts/two-node.md#the-clients-network).", action: "Check its cable, switch port and gateway."},
	{code: otherAddress, severity: critical, flags: shared, onHost: findOtherAddress,
		meaning: "A node uses other addresses than the others expect, or its host has lost the address of a link.", action: changeLinks},
	{code: "link-down", severity: warning, find: findLinksDown, runbook: linkIsDown,
		meaning: "A link between the answering node and another is down.", action: "Run `ha link list`, and check cable, switch and firewall."},
	{code: "few-links", severity: warning, find: findFewLinks,
		meaning: "A node has fewer links than the others.", action: changeLinks},
	{code: "double-link", severity: warning, find: findDoubleLinks,
		meaning: "The removal of a link is unfinished.", action: changeLinks},
	{code: "mtu-black-hole", severity: warning, flags: shared | stableText, onHost: findBlackHoles,
		meaning: "A peer's small packets arrive on a link, but full-size ones do not.", action: "Set the same MTU on both hosts, and on every switch port, VLAN and tunnel between them."},

	// The configuration.
	{code: "circular-order", severity: critical, find: findCircularOrders,
		meaning: "Ordering constraints form a cycle. A warning if they are optional.", action: followHint},
	{code: maintenance, severity: warning, find: findMaintenance,
		meaning: "The whole cluster is in maintenance.", action: endOverride},
	{code: "stop-all", severity: warning, find: findStopAll,
		meaning: "`stop_all_resources` is set.", action: "Unset it."},
	{code: "unconfirmed", severity: warning, find: findUnconfirmed,
		meaning: "A change will be rolled back.", action: "Run `ha config confirm` to keep it."},
	{code: "ban", severity: warning, find: findBans,
		meaning: "A resource is banned from a node.", action: endOverride},
	{code: "deadline", severity: warning, find: findDeadlines,
		meaning: "A standby or maintenance will end automatically. `ha check` reports `standby` or `maintenance`.", action: "None."},
	{code: "condition", severity: warning, find: findConditions,
		meaning: "A safety option depends on a condition, so its safest value applies.", action: followHint},
	{code: "not-acted-on", severity: warning, find: findUnsupported,
		meaning: "Part of the configuration is not supported and has no effect.", action: followHint},
	// no-spare follows the problems that cause it, because 'ha check' prints only the first few.
	{code: "no-spare", severity: warning, delay: failover, find: findLostSpares,
		meaning: "A service has lost its last fit spare, although another node is online. It is not raised for a service that is configured without a spare, or by a rolling reboot.", action: "Fix the cause that it names. `ha ready SERVICE` shows each node."},
	{code: AlertFails, severity: warning, delay: failover, find: findFailingAlerts,
		meaning: "A recipient of an alert is unreachable.", action: "Run `ha alert list` and `ha alert test`."},
	{code: "alerts-wait", severity: warning, find: findWaitingAlerts,
		meaning: "A node's version does not support alerts.", action: "Finish the [upgrade](../operate/upgrade.md)."},

	// The daemon's host.
	{code: "disk-full", severity: critical, flags: shared, onHost: findFullDisk,
		meaning: "The disk of `/var/lib/ha` is almost full.", action: "Free space before a write fails."},
	{code: clocksApart, severity: critical, flags: shared, onHost: findClockOffset,
		meaning: "Clocks differ by more than 5 s. While most nodes report it, no standby, maintenance or ban expires.", action: "Synchronise them."},
	{code: "cannot-join", severity: critical, flags: shared, onHost: findRefusedNode,
		meaning: "A host keeps asking to join and is refused.", action: rejoin},
	{code: "former-cluster", severity: warning, flags: shared, onHost: findStrangers,
		meaning: "A host takes a node for a member of another cluster. Critical if it sends heartbeats.", action: rejoin},
	{code: "api-certificate", severity: warning, flags: shared | stableText, onHost: findCertificateFault,
		meaning: "`/etc/ha/api.crt` cannot be loaded, or expires within 14 days (or a fifth of its lifetime, if that is shorter). Critical once it has expired.", action: "Renew it; the daemon reloads it."},
	{code: "keys-rotating", severity: warning, onHost: findUnfinishedRotation,
		meaning: "A key rotation is unfinished.", action: "Run `ha keys rotate` again."},
	{code: "previous-ca", severity: warning, onHost: findPreviousCA,
		meaning: "The API still uses the CA from before a rotation.", action: "[Finish the rotation](../operate/security.md#key-rotation)."},
	{code: "slow-disk", severity: warning, flags: minor, onHost: findSlowDisk,
		meaning: "Syncs of the state were repeatedly too slow for the `detection` setting.", action: reduceLoad},
	{code: "slow-loop", severity: warning, flags: minor, onHost: findSlowLoop,
		meaning: "The daemon repeatedly woke up too late.", action: reduceLoad},
	{code: "slow-heartbeat", severity: warning, flags: minor, onHost: findSlowHeartbeats,
		meaning: "The daemon repeatedly sent heartbeats too late.", action: reduceLoad},
	{code: "heartbeats-dropped", severity: warning, flags: minor, onHost: findDroppedHeartbeats,
		meaning: "The daemon repeatedly had no room for incoming heartbeats.", action: reduceLoad},
}

// Actions that several rows share.
const (
	rejoin           = "[Rejoin it](../operate/recovery.md#when-a-node-returns)."
	restoreQuorum    = "[Restore quorum](../operate/troubleshooting.md#there-is-no-quorum-or-a-node-waits-after-booting)."
	diagnose         = "[Diagnose it](../operate/troubleshooting.md#a-service-does-not-start)."
	endOverride      = "[End it](../operate/maintenance.md) when the work is done."
	checkFencing     = "[Check fencing](../operate/troubleshooting.md#a-node-is-down-and-its-services-do-not-fail-over)."
	configureFencing = "[Configure fencing](../concepts/fencing.md)."
	checkDevice      = "[Check the device](../operate/troubleshooting.md#a-fence-device-does-not-work)."
	checkWatchdogs   = "Check the [requirements](../concepts/fencing.md#watchdogs)."
	checkTiebreaker  = "[Check the store](../operate/troubleshooting.md#the-tie-breaker-does-not-work)."
	changeLinks      = "See [changing links](../operate/maintenance.md#changing-links)."
	followHint       = "Follow the hint in `ha status`."
	reduceLoad       = "Reduce the load, or choose a longer dead time."
)
