package cluster

// The format that introduced each feature. A feature has no effect until its format is in use.
// docs/internals/PROTOCOL.md lists the releases, and explains why the old formats stay.
const (
	FormatOwnership   = 2 // ownership is derived from the whole configuration
	FormatLostRecords = 2 // grants are uncertain after operation records are lost
	FormatCulprits    = 2 // a fencing names the resources that caused it
	FormatRequester   = 2 // a cleanup names its user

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

	FormatSatellites = 6 // it added no stored data, and nothing waits for it

	// Formats 7 to 15 were never released.
	FormatSuspects        = 16 // readmission, a suspect keeps its moves, two-node fence calls are recorded
	FormatRestarts        = 16 // the cluster completes a restart by itself
	FormatDrillWatch      = 16 // a drill watches its service before it passes
	FormatLossReports     = 16 // a fencing that nobody asked for is an error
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
	FormatUnheardCopies = 18 // a promotion waits for the last primary after a maintenance, and not for a lost replica

	FormatParking = 18 // fencing and alerts can be suspended without a change of their configuration

	FormatGuard = 18 // the leader decides each planned stop, and Apply only records it

	FormatLostInstances  = 19 // restarts, updates and rolling reboots go on without a lost node
	FormatPrimaryCrashes = 19 // a database records the crashes of its primaries, which may then restart in place
	FormatRoutes         = 19 // virtual IPs have routes, and a cleanup forgives one that could not be added
	FormatObservations   = 19 // nodes report which checks get a page, and when certificates expire
	FormatProbeTimes     = 19 // a failed probe is no older than its log entry
	FormatVolumes        = 19 // ha:volume, and the records of mirrored volumes
	FormatSoftdog        = 19 // the daemon loads softdog
	FormatMountAgent     = 19 // ha:mount
	FormatServiceNews    = 19 // alerts can select services, and each move of a service is an event
	FormatSoleRestarts   = 19 // the restart of a sole instance is rejected if another one has started since
	FormatUnitParts      = 19 // a storage record has the parts of a wrapper unit
	FormatKeptPorts      = 19 // only a cleanup forgets which ports used to work, and a probe does not
	FormatVRRPMoves      = 19 // a move of a VRRP address stops speakers, and ends with its transition

	FormatQuotedData = 20 // the meta attribute data can have directories in quotes

	FormatDRBDLoss   = 20 // the loss of a DRBD primary without a fencing policy keeps the other copy from promotion
	FormatEncryption = 20 // the replication of volumes is encrypted

	FormatAlertLabels = 20 // the state of a service and its failed sites identify its alert
	FormatAlertRelays = 20 // a node can pass a message of its own on to the outbox

	FormatServerTrust = 20 // other nodes can authenticate a database server that has its own certificate

	FormatVRRPFollows = 20 // the parameter vrrp_follows

	FormatCheckProofs = 20 // DNS checks, which peers send too, and the option proves of a check

	FormatTimerRuns = 20 // nodes report the last runs of systemd timers, and a boot keeps those reports

	FormatContainerData = 20 // all nodes take the writable paths of an exclusive container for its data

	FormatCompose = 20 // ha:compose, and the records of its projects

	FormatLastGuard   = 20 // each guarded entry rejects the guards that were decided before it
	FormatStatements  = 20 // a node that cannot commit says in its heartbeats what its clients get
	FormatWrongClocks = 20 // the next change of a service pulls back a time of its facts that lies far in the future

	FormatVolumeSealing = 20 // volumes have promote_after
	FormatVolumeCare    = 20 // volumes are rehearsed and compared regularly, and a boot keeps the reports of that
)
