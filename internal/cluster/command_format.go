package cluster

import (
	"slices"
	"strings"

	"linuxha/internal/cluster/replication"
)

// This file has the refusals and the conditions for the requirements in commandTable.

// NoChronicle is the refusal of all that needs the chronicle before format 5.
const NoChronicle = "some node has an older version of ha, which keeps no record of outages and drills: update it first"

// NoCheckProofs is the refusal of the checks that need FormatCheckProofs.
const NoCheckProofs = "some node runs an older version of ha, whose checks lack dns and proves: upgrade it first"

const (
	upgradeFirst = "some node runs an older version of ha: upgrade it first"
	noDeadlines  = "some node has an older version of ha, which would not keep a deadline: update it first"

	noAlerts           = "alerts are not sent before every node runs a version of ha that knows them: upgrade the others"
	noClusterStop      = "some node has an older version of ha, which cannot stop the whole cluster: update it, or stop the daemons one after the other"
	noCompose          = "some node runs an older version of ha, which has no ha:compose: upgrade it first"
	noDrillWatch       = "some node runs an older version of ha, whose drills do not watch the service: upgrade it first"
	noEncryption       = "some node runs an older version of ha, whose volumes have no encryption: upgrade it first"
	noPostgres         = "some node runs an older version of ha, which has no built-in PostgreSQL: upgrade it first"
	noRepairs          = "some node runs an older version of ha: upgrade it first, or confirm the repair by renaming the device"
	noRestarts         = "some node runs an older version of ha, so the cluster cannot complete a restart by itself: upgrade it first"
	noServiceNews      = `some node runs an older version of ha, whose alerts cannot select "services": upgrade it first`
	noTicketAttributes = "some node has an older version of ha, which keeps no attributes of tickets: update it"
	noTiebreaker       = "some node runs an older version of ha, which has no tie-breaker: upgrade it first"
	noVolumes          = "some node runs an older version of ha, which has no mirrored volumes: upgrade it first"
)

// configRequirements are the formats that a change of the configuration may need. The newest come
// first, which saves searching the configuration for the features of older formats.
var configRequirements = []requirement{
	since(FormatVolumeCare, NoVolumeCare).whenConfig(setsVolumeCare),
	since(FormatVolumeSealing, "some node runs an older version of ha, whose volumes have no promote_after: upgrade it first").
		whenConfig(setsVolumePromoteAfter),
	since(FormatEncryption, noEncryption).whenConfig(usesEncryptionParam),
	since(FormatCompose, noCompose).whenConfig(usesProjects),
	since(FormatVRRPFollows, "some node runs an older version of ha, which does not know vrrp_follows: upgrade it first").
		whenConfig(usesVRRPFollows),
	since(FormatCheckProofs, NoCheckProofs).whenConfig(usesCheckProofs),
	since(FormatVolumes, noVolumes).whenConfig(usesVolumes),
	since(FormatSoftdog, `some node runs an older version of ha, which does not know the watchdog device "softdog": upgrade it first`).
		whenConfig(usesSoftdog),
	since(FormatServiceNews, noServiceNews).whenConfig(selectsServices),
	since(FormatRoutes, "some node runs an older version of ha, whose virtual IPs have no routes: upgrade it first").
		whenConfig(usesRoutes),
	since(FormatMountAgent, "some node runs an older version of ha, which has no ha:mount: upgrade it first").
		whenConfig(usesMountAgent),
	since(FormatParking, upgradeFirst).when(parksCluster),
	since(FormatFilesReload, "some node runs an older version of ha, whose files blocks have no option reload: upgrade it first").
		whenConfig(usesFilesReload),
	since(FormatValidate, "some node runs an older version of ha, which does not know validate: upgrade it first").
		whenConfig((*Config).usesValidate),
	since(FormatHealthPort, "some node runs an older version of ha, which does not know health_port: upgrade it first").
		whenConfig(usesHealthPort),
	since(FormatCheckVerify, "some node runs an older version of ha, whose checks have no option verify: upgrade it first").
		whenConfig(usesCheckVerify),
	since(FormatFiles, "some node runs an older version of ha, which does not know files blocks: upgrade it first").
		whenConfig(usesFiles),
	since(FormatClaims, "some node runs an older version of ha, whose virtual IPs need an address and have no claim: upgrade it first").
		whenConfig((*Config).usesClaims),
	since(FormatVRRPChecksum, "some node runs an older version of ha, which does not know vrrp_checksum: upgrade it first").
		whenConfig((*Config).usesVRRPChecksum),
	since(FormatDatabaseCare, "some node runs an older version of ha, whose postgres block has none of "+strings.Join(newPostgresParams, ", ")+": upgrade it first").
		whenConfig((*Config).usesNewPostgresParams),
	since(FormatTiebreaker, noTiebreaker).whenConfig(usesTiebreaker),
	since(FormatGuests, "some node runs an older version of ha, which has no ha:container: upgrade it first").
		whenConfig(usesContainers),
	since(FormatGuests, "some node runs an older version of ha, which has no ha:vm: upgrade it first").
		whenConfig((*Config).usesVMs),
	since(FormatGuests, "some node runs an older version of ha, which does not know vote = false: upgrade it first").
		whenConfig((*Config).hasNonVoters),
	since(FormatAlertServices, "some node runs an older version of ha, which cannot send to Slack, Teams, Discord or PagerDuty: upgrade it first").
		whenConfig((*Config).usesAlertServices),
	since(FormatReplication, noPostgres).whenConfig((*Config).hasReplicated),
	since(FormatChecks, "some node runs an older version of ha, which knows neither check blocks nor the parameters serves and gateway: upgrade it first").
		whenConfig((*Config).usesChecks),
	since(FormatDeadlines, noDeadlines).when(setsDeadline),
}

func hasServiceNews(c *Command) bool { return c.Outbox.Service != nil }
func relaysAlert(c *Command) bool    { return c.Outbox.Relay != nil }
func parksCluster(c *Command) bool   { return c.Config.Park }
func setsDeadline(c *Command) bool   { return c.Config.Deadline != nil || c.Config.Trial != nil }

func hasAlertLabels(c *Command) bool {
	return hasServiceNews(c) && c.Outbox.Service.Notice.Labels != Labels{}
}

func usesHealthPort(c *Config) bool { return len(c.HealthPorts()) > 0 }
func usesFiles(c *Config) bool      { return len(c.Files) > 0 }
func usesTiebreaker(c *Config) bool { return c.Tiebreaker != nil }
func usesContainers(c *Config) bool { return len(c.Containers()) > 0 }

func usesFilesReload(c *Config) bool {
	return slices.ContainsFunc(c.Files, func(f FileSet) bool { return f.Reload != nil })
}

func usesCheckVerify(c *Config) bool {
	return c.hasCheck(func(check Check) bool { return check.Verify != "" })
}

func usesCheckProofs(c *Config) bool {
	return c.hasCheck(func(check Check) bool { return check.DNS != "" || check.Proves != "" })
}

func (c *Config) usesChecks() bool {
	return c.HasChecks() || slices.ContainsFunc(c.VirtualIPs(), func(ip VirtualIP) bool { return ip.Serves != "" || ip.Gateway != "" })
}

func (c *Config) usesVRRPChecksum() bool {
	sets := func(r Resource) bool { return namesParam(r.Params, "vrrp_checksum") }
	return slices.ContainsFunc(c.Resources, sets) || slices.ContainsFunc(c.Templates, sets)
}

func usesVRRPFollows(c *Config) bool {
	sets := func(r Resource) bool { return namesParam(r.Params, FollowsParam) }
	return slices.ContainsFunc(c.Resources, sets) || slices.ContainsFunc(c.Templates, sets)
}

func usesRoutes(c *Config) bool {
	inTemplate := func(t Resource) bool { return t.Agent == VirtualIPAgent && namesParam(t.Params, RoutesParam) }
	inResource := func(ip VirtualIP) bool { return namesParam(c.FindResource(ip.ID).Params, RoutesParam) }
	return slices.ContainsFunc(c.Templates, inTemplate) || slices.ContainsFunc(c.VirtualIPs(), inResource)
}

// namesParam reports whether any of the sets has a parameter, whatever its rule.
func namesParam(sets []AttrSet, name string) bool {
	return slices.ContainsFunc(sets, func(set AttrSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p NVPair) bool { return p.Name == name })
	})
}

var newPostgresParams = []string{"client_ca", "disk_timeout", "environment", "ident", "max_lag", PromoteAfterParam, "slots", "wal_directory"}

func (c *Config) usesNewPostgresParams() (uses bool) {
	c.EachPath(func(path []*Resource) {
		r := path[len(path)-1]
		uses = uses || c.replicates(r) && slices.ContainsFunc(newPostgresParams, func(name string) bool { return c.Param(r, name) != "" })
	})
	return uses
}

func readmitsNode(c *Command) bool    { return c.Node.Readmit }
func concernsSession(c *Command) bool { return c.Access.OfSession() }

func declinesMigration(c *Command) bool { return c.History.Declined }
func recordsReload(c *Command) bool     { return c.History.Reload }
func recordsWait(c *Command) bool       { return c.History.Waited != 0 }
func confirmsRepair(c *Command) bool    { return c.Forget.Repaired }

func adoptsCopy(c *Command) bool      { return c.Replication.Change.Kind == replication.ChangeAdopt }
func forgetsDatabase(c *Command) bool { return c.Replication.Forget }
func reportsHalt(c *Command) bool     { return c.Replication.Halted != nil }

func concernsUnheardCopies(c *Command) bool {
	change := &c.Replication.Change
	switch change.Kind {
	case replication.ChangeResume, replication.ChangeWaited:
		return true
	case replication.ChangeAdopt:
		// No daemon sets Foreign or ByHand in an adoption, but the released format 17 accepts them there.
		return false
	}
	return change.Foreign || change.ByHand
}

func fencesByWatchdog(c *Command) bool   { return c.Fence.Watchdog }
func beganBeforeCommit(c *Command) bool  { return !c.Fence.Begun.IsZero() }
func namesFailedDevices(c *Command) bool { return c.FenceDone.Failed != nil }

func isRollingRestart(c *Command) bool  { return c.Restart.Rolling != nil }
func rebootHasCritical(c *Command) bool { return c.Reboot.Critical != nil }

func drillUsesProbes(c *Command) bool {
	hasObserver := c.Drill.Observer != "" || c.Drill.Observed
	hasAddress := len(c.Drill.Addresses) > 0 || c.Drill.VRRP
	return hasObserver || hasAddress
}

func drillWatchesService(c *Command) bool {
	return c.Drill.Watch != 0 || !c.Drill.Recovered.IsZero()
}
