package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/replication"
)

// The format that introduced each feature. A feature has no effect until its format is in use.
// docs/internals/PROTOCOL.md describes the behaviour before that.
const (
	FormatOwnership      = 2 // ownership is derived from the whole configuration
	FormatLostRecords    = 2 // grants are uncertain after operation records are lost
	FormatCulprits       = 2 // a fencing names the resources that caused it
	FormatRequester      = 2 // a cleanup names its user
	FormatPartialResults = 2 // a node may send only the results that are new

	FormatClusterStop      = 3
	FormatRemovedResources = 3 // their stop settings are kept

	FormatAlerts           = 4
	FormatTicketAttributes = 4
	FormatDeadlines        = 4
	FormatAccess           = 4 // permissions and key rotation
	FormatDetach           = 4
	FormatBlock            = 4 // a resource is blocked when no device can fence its node
	FormatErasedHistory    = 4 // a removed resource is still tracked after its history is erased

	FormatRoleMonitors = 5 // every node ends the monitors of a role that it leaves
	FormatSessions     = 5
	FormatChronicle    = 5 // the availability history, and drills

	FormatSatellites = 6 // they watch only the voters

	// Formats 7 to 15 were never released.
	FormatSuspects        = 16 // readmission, a suspect keeps its moves, two-node fence calls are recorded
	FormatRestarts        = 16 // the cluster completes a restart by itself
	FormatDrillWatch      = 16 // a drill watches its service before it passes
	FormatLossReports     = 16 // a fencing that nobody asked for is an error
	FormatPrepare         = 16 // a node can tell whether it could start a service that runs elsewhere
	FormatFalseReports    = 16 // the alarm about a fence device's false report outlasts the event log
	FormatInterruptions   = 16 // what a daemon restart, another request or a loss does to a planned action
	FormatFailedDevices   = 16 // a fencing names the devices that were called in vain
	FormatReportedRoles   = 16 // a start, stop or promotion that is first known from a report has an event
	FormatLateResults     = 16 // a result says how long it has waited, and a death that no monitor saw is an alert
	FormatStaleHistory    = 16 // the end of a maintenance is followed by probes
	FormatFoundCopies     = 16 // a copy that was found elsewhere gets the grant when that ends
	FormatStateless       = 16 // stateless clones and VRRP addresses
	FormatChecks          = 16 // health checks, and the parameters serves and gateway of a virtual IP
	FormatBalancer        = 16 // the balancer, and rolling restarts
	FormatReplication     = 16 // the records of replicated resources
	FormatForget          = 16 // the record of a removed database can be deleted
	FormatAlertServices   = 16 // alerts to Slack, Teams, Discord and PagerDuty
	FormatHalts           = 16 // a primary reports when it takes no commits
	FormatTiebreaker      = 16 // two nodes can have a tie-breaker
	FormatReloads         = 16 // the reload of a promoted instance is not reported as a promotion
	FormatWatchdogFencing = 16 // a node that no device fences resets itself
	FormatStopOrder       = 16 // a removed resource keeps its place in the order of stops
	FormatGuests          = 16 // containers and virtual machines

	FormatFacts           = 17 // State.Facts are stored
	FormatCheckVerify     = 17 // the option verify of a check
	FormatNodeModes       = 17 // a transient standby or maintenance counts everywhere
	FormatProbes          = 17 // nodes probe each other's ports; a drill has an observer, and can move a VRRP address
	FormatDeviceTrust     = 17 // a false report follows a renamed device, until its repair is confirmed
	FormatRestartFindings = 17 // a new reason for a failed check does not halt a rolling restart
	FormatRestartResource = 17 // the command that ends a step of a restart names its resource
	FormatReboot          = 17 // rolling reboots
	FormatValidate        = 17 // resources have a validate command
	FormatHealthPort      = 17 // resources have a health_port
	FormatFiles           = 17 // files blocks
	FormatQuietRetries    = 17 // only the first failed starts of a stateless instance have events
	FormatClaims          = 17 // virtual IPs have claim and verify, or no address; nodes report failed notify commands
	FormatVRRPChecksum    = 17 // the parameter vrrp_checksum
	FormatDatabaseCare    = 17 // nodes report the faults of their copies; the options in newPostgresParams
	FormatRevocation      = 17 // gates, and failover without fencing
	FormatAdoption        = 17 // a restored or upgraded copy can replace a database
	FormatDeadServers     = 17 // a report does not end the grant of a database server that has died
	FormatGuestDisks      = 17 // a guest starts from the images that it used last

	FormatSuccessions       = 18 // a grant names the resources that may replace its removed one
	FormatMaintenanceProbes = 18 // probes follow a maintenance that a rule ends, and also if they are disabled
	FormatFailedStarts      = 18 // a failed start is recorded until a repair shows
	FormatExclusiveUnits    = 18 // a drop-in keeps anything but the cluster from starting an exclusive unit
	FormatAgreedFiles       = 18 // a new node catches up with files that were never pushed
	FormatFilesReload       = 18 // a files block names the units that a push reloads
	FormatDRBDFences        = 18 // DRBD's fence constraint outlasts the removal of its resource
	FormatStorage           = 18 // the file systems and accounts with which a resource last served

	FormatDatabaseHosts = 18 // a database records failed promotions, replaced hosts and its layout

	FormatCheckResults = 18 // nodes report each check, and an instance that serves some page is present

	FormatThirdVote     = 18 // an absent member votes beside two that cannot fence each other, and can be removed as a voter
	FormatAbstention    = 18 // a former third voter stores a promise that stands in for a peer's confirmation
	FormatUnheardCopies = 18 // a promotion waits for the last primary after a maintenance, and not for a lost replica

	FormatParking = 18 // fencing and alerts can be suspended without a change of their configuration

	FormatGuard = 18 // the leader decides each planned stop, and Apply only records it

	FormatLostInstances  = 19 // restarts, updates and rolling reboots go on without a lost node
	FormatPrimaryCrashes = 19 // a database records the crashes of its primaries, which may then restart in place
)

// NoChronicle is the refusal of all that needs the chronicle before format 5.
const NoChronicle = "some node has an older version of ha, which keeps no record of outages and drills: update it first"

// Needs returns the oldest format that has the command, and what to tell people who ask for
// it before that is in use.
func (c *Command) Needs() (format int, refusal string) {
	switch {
	case c.Config != nil && c.Config.Park:
		return FormatParking, upgradeFirst
	case c.Config != nil && slices.ContainsFunc(c.Config.Config.Files, func(f FileSet) bool { return f.Reload != nil }):
		return FormatFilesReload, "some node runs an older version of ha, whose files blocks have no option reload: upgrade it first"
	case c.Config != nil && c.Config.Config.usesValidate():
		return FormatValidate, "some node runs an older version of ha, which does not know validate: upgrade it first"
	case c.Config != nil && len(c.Config.Config.HealthPorts()) > 0:
		return FormatHealthPort, "some node runs an older version of ha, which does not know health_port: upgrade it first"
	case c.Config != nil && c.Config.Config.hasCheck(func(c Check) bool { return c.Verify != "" }):
		return FormatCheckVerify, "some node runs an older version of ha, whose checks have no option verify: upgrade it first"
	case c.Config != nil && len(c.Config.Config.Files) > 0:
		return FormatFiles, "some node runs an older version of ha, which does not know files blocks: upgrade it first"
	case c.Config != nil && c.Config.Config.usesClaims():
		return FormatClaims, "some node runs an older version of ha, whose virtual IPs need an address and have no claim: upgrade it first"
	case c.Config != nil && c.Config.Config.usesVRRPChecksum():
		return FormatVRRPChecksum, "some node runs an older version of ha, which does not know vrrp_checksum: upgrade it first"
	case c.Config != nil && c.Config.Config.usesNewPostgresParams():
		return FormatDatabaseCare, "some node runs an older version of ha, whose postgres block has none of " + strings.Join(newPostgresParams, ", ") + ": upgrade it first"
	case c.Forget != nil && c.Forget.Repaired:
		return FormatDeviceTrust, "some node runs an older version of ha: upgrade it first, or confirm the repair by renaming the device"
	case c.Tiebreaker != nil, c.Config != nil && c.Config.Config.Tiebreaker != nil:
		return FormatTiebreaker, "some node runs an older version of ha, which has no tie-breaker: upgrade it first"
	case c.Config != nil && len(c.Config.Config.Containers()) > 0:
		return FormatGuests, "some node runs an older version of ha, which has no ha:container: upgrade it first"
	case c.Replication != nil && c.Replication.Change.Kind == replication.ChangeAdopt:
		return FormatAdoption, upgradeFirst
	case c.Replication != nil && concernsUnheardCopies(c.Replication.Change):
		return FormatUnheardCopies, upgradeFirst
	case c.Gate != nil:
		return FormatRevocation, upgradeFirst
	case c.GuestDisks != nil:
		return FormatGuestDisks, upgradeFirst
	case c.History != nil && c.History.Declined:
		return FormatGuests, upgradeFirst
	case c.Config != nil && c.Config.Config.usesVMs():
		return FormatGuests, "some node runs an older version of ha, which has no ha:vm: upgrade it first"
	case c.Config != nil && c.Config.Config.hasNonVoters():
		return FormatGuests, "some node runs an older version of ha, which does not know vote = false: upgrade it first"
	case c.History != nil && c.History.Reload:
		return FormatReloads, upgradeFirst
	case c.Fence != nil && c.Fence.Watchdog:
		return FormatWatchdogFencing, upgradeFirst
	case c.Replication != nil && c.Replication.Forget:
		return FormatForget, upgradeFirst
	case c.Config != nil && c.Config.Config.usesAlertServices():
		return FormatAlertServices, "some node runs an older version of ha, which cannot send to Slack, Teams, Discord or PagerDuty: upgrade it first"
	case c.Replication != nil && c.Replication.Halted != nil:
		return FormatHalts, upgradeFirst
	case c.Replication != nil, c.Config != nil && c.Config.Config.hasReplicated():
		return FormatReplication, "some node runs an older version of ha, which has no built-in PostgreSQL: upgrade it first"
	case c.Config != nil && c.Config.Config.usesChecks():
		return FormatChecks, "some node runs an older version of ha, which knows neither check blocks nor the parameters serves and gateway: upgrade it first"
	case c.FenceDone != nil && c.FenceDone.Failed != nil, c.Called != nil && c.Called.Failed != nil:
		return FormatFailedDevices, upgradeFirst
	case c.History != nil && c.History.Waited != 0:
		return FormatLateResults, upgradeFirst
	case c.Guard != nil, c.Turn != nil, c.Rollout != nil, c.Reboot != nil && c.Reboot.Critical != nil:
		return FormatGuard, upgradeFirst
	case c.Reboot != nil:
		return FormatReboot, upgradeFirst
	case c.Storage != nil:
		return FormatStorage, upgradeFirst
	case c.RuledMaintenance != nil:
		return FormatMaintenanceProbes, upgradeFirst
	case c.Applied != nil:
		return FormatStateless, upgradeFirst
	case c.Restart != nil && c.Restart.Rolling != nil:
		return FormatBalancer, upgradeFirst
	case c.Restart != nil:
		return FormatRestarts, "some node runs an older version of ha, so the cluster cannot complete a restart by itself: upgrade it, or use 'ha resource restart'"
	case c.Drill != nil && (c.Drill.Observer != "" || c.Drill.Observed || len(c.Drill.Addresses) > 0 || c.Drill.VRRP):
		return FormatProbes, upgradeFirst
	case c.Drill != nil && (c.Drill.Watch != 0 || !c.Drill.Recovered.IsZero()):
		return FormatDrillWatch, "some node runs an older version of ha, whose drills do not watch the service: upgrade it first"
	case c.Called != nil, c.Node != nil && c.Node.Readmit, c.Fence != nil && !c.Fence.Begun.IsZero():
		return FormatSuspects, upgradeFirst
	case c.Block != nil:
		return FormatBlock, upgradeFirst
	case c.Drill != nil:
		return FormatChronicle, NoChronicle
	case c.Access.OfSession():
		return FormatSessions, SessionsTooNew
	case c.Access != nil, c.Keys != nil:
		return FormatAccess, AccessTooNew
	case c.TicketAttribute != nil:
		return FormatTicketAttributes, "some node has an older version of ha, which keeps no attributes of tickets: update it"
	case c.Outbox != nil:
		return FormatAlerts, "alerts are not sent before every node runs a version of ha that knows them: upgrade the others"
	case c.Config != nil && (c.Config.Deadline != nil || c.Config.Trial != nil):
		return FormatDeadlines, noDeadlines
	case c.Stop != nil:
		return FormatClusterStop, "some node has an older version of ha, which cannot stop the whole cluster: update it, or stop the daemons one after the other"
	}
	return 1, ""
}

func concernsUnheardCopies(c replication.Change) bool {
	return c.Kind == replication.ChangeResume || c.Kind == replication.ChangeWaited || c.Foreign || c.ByHand
}

func (c *Config) usesChecks() bool {
	return c.HasChecks() || slices.ContainsFunc(c.VirtualIPs(), func(ip VirtualIP) bool { return ip.Serves != "" || ip.Gateway != "" })
}

func (c *Config) usesVRRPChecksum() bool {
	sets := func(r Resource) bool {
		return slices.ContainsFunc(r.Params, func(set AttrSet) bool {
			return slices.ContainsFunc(set.Pairs, func(p NVPair) bool { return p.Name == "vrrp_checksum" })
		})
	}
	return slices.ContainsFunc(c.Resources, sets) || slices.ContainsFunc(c.Templates, sets)
}

var newPostgresParams = []string{"client_ca", "disk_timeout", "environment", "ident", "max_lag", PromoteAfterParam, "slots", "wal_directory"}

func (c *Config) usesNewPostgresParams() (uses bool) {
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		uses = uses || c.replicates(r) && slices.ContainsFunc(newPostgresParams, func(name string) bool { return c.Param(r, name) != "" })
	})
	return uses
}

const (
	upgradeFirst = "some node runs an older version of ha: upgrade it first"
	noDeadlines  = "some node has an older version of ha, which would not keep a deadline: update it first"
)

// TooNew refuses a command that not every member can read. It must not get into the log: an
// older member stops at such an entry.
func (s *State) TooNew(c *Command) *Rejection {
	if format, refusal := c.Needs(); s.FormatInUse() < format {
		return reject(RefusedConflict, "%s", refusal)
	}
	return nil
}
