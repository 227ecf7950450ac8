package cluster

// commandTable has a row for each member of Command: its applier, who may request it, and the
// formats that it needs. A command needs the highest format that applies to its content; the
// conditions and refusals are in command_format.go. Apply rejects a command whose format is not in
// use, so the requirements for content that a release can read must not change.
var commandTable = []commandKind{
	// Membership.
	declareCommand(func(c *Command) *Init { return c.Init }, (*applier).init, leaderOnly),
	declareCommand(func(c *Command) *Lineage { return c.Fork }, (*applier).fork, leaderOnly),
	declareCommand(func(c *Command) *Admit { return c.Admit }, (*applier).admit, unlessStopping),
	declareCommand(func(c *Command) *Remove { return c.Remove }, (*applier).remove, unlessStopping),
	declareCommand(func(c *Command) *Token { return c.Token }, (*applier).token, unlessStopping),
	declareCommand(func(c *Command) *NodeChange { return c.Node }, (*applier).node, leaderOnly,
		since(FormatSuspects, upgradeFirst).when(readmitsNode)),
	declareCommand(func(c *Command) *Voters { return c.Voters }, (*applier).voters, leaderOnly),
	declareCommand(func(c *Command) *TiebreakerChange { return c.Tiebreaker }, (*applier).tiebreaker, leaderOnly,
		since(FormatTiebreaker, noTiebreaker)),
	declareCommand(func(c *Command) *FormatChange { return c.Format }, (*applier).format, leaderOnly),

	// Configuration and access.
	declareCommand(func(c *Command) *ConfigChange { return c.Config }, (*applier).config, unlessStopping,
		configRequirements...),
	declareCommand(func(c *Command) *AppliedByAll { return c.Applied }, (*applier).appliedByAll, leaderOnly,
		since(FormatStateless, upgradeFirst)),
	declareCommand(func(c *Command) *RuledMaintenance { return c.RuledMaintenance }, (*applier).ruledMaintenance, leaderOnly,
		since(FormatMaintenanceProbes, upgradeFirst)),
	declareCommand(func(c *Command) *Ticket { return c.Ticket }, (*applier).ticket, unlessStopping),
	declareCommand(func(c *Command) *TicketAttribute { return c.TicketAttribute }, (*applier).ticketAttribute, unlessStopping,
		since(FormatTicketAttributes, noTicketAttributes)),
	declareCommand(func(c *Command) *AccessChange { return c.Access }, (*applier).access, unlessStopping,
		since(FormatSessions, SessionsTooNew).when(concernsSession),
		since(FormatAccess, AccessTooNew)),
	declareCommand(func(c *Command) *KeyStep { return c.Keys }, (*applier).keys, unlessStopping,
		since(FormatAccess, AccessTooNew)),

	// Resources.
	declareCommand(func(c *Command) *TransitionChange { return c.Transition }, (*applier).transition, leaderOnly),
	declareCommand(func(c *Command) *GrantChange { return c.Grant }, (*applier).grant, leaderOnly),
	declareCommand(func(c *Command) *Release { return c.Release }, (*applier).release, leaderOnly),
	declareCommand(func(c *Command) *Report { return c.Report }, (*applier).report, leaderOnly),
	declareCommand(func(c *Command) *HistoryChange { return c.History }, (*applier).history, leaderOnly,
		since(FormatGuests, upgradeFirst).when(declinesMigration),
		since(FormatReloads, upgradeFirst).when(recordsReload),
		since(FormatLateResults, upgradeFirst).when(recordsWait)),
	declareCommand(func(c *Command) *HistoryForget { return c.Forget }, (*applier).forget, anyRequest,
		since(FormatDeviceTrust, noRepairs).when(confirmsRepair)),
	declareCommand(func(c *Command) *AttributeChange { return c.Attribute }, (*applier).attribute, anyRequest),
	declareCommand(func(c *Command) *ReplicationChange { return c.Replication }, (*applier).replicationChange, replicationPermission,
		since(FormatUnheardCopies, upgradeFirst).when(concernsUnheardCopies),
		since(FormatAdoption, upgradeFirst).when(adoptsCopy),
		since(FormatForget, upgradeFirst).when(forgetsDatabase),
		since(FormatHalts, upgradeFirst).when(reportsHalt),
		since(FormatReplication, noPostgres)),
	declareCommand(func(c *Command) *GuestDisksChange { return c.GuestDisks }, (*applier).guestDisks, anyRequest,
		since(FormatGuestDisks, upgradeFirst)),
	declareCommand(func(c *Command) *StorageRecord { return c.Storage }, (*applier).recordStorage, anyRequest,
		since(FormatStorage, upgradeFirst)),
	declareCommand(func(c *Command) *VolumeChange { return c.Volume }, (*applier).volumeChange, volumePermission,
		since(FormatVolumes, noVolumes),
		since(FormatEncryption, noEncryption).when(changesEncryption)),
	declareCommand(func(c *Command) *ProjectRecord { return c.Project }, (*applier).recordProject, anyRequest,
		since(FormatCompose, noCompose)),

	// Fencing.
	declareCommand(func(c *Command) *FenceBegin { return c.Fence }, (*applier).fenceBegin, leaderOnly,
		since(FormatWatchdogFencing, upgradeFirst).when(fencesByWatchdog),
		since(FormatSuspects, upgradeFirst).when(beganBeforeCommit)),
	declareCommand(func(c *Command) *FenceEnd { return c.FenceDone }, (*applier).fenceEnd, leaderOnly,
		since(FormatFailedDevices, upgradeFirst).when(namesFailedDevices)),
	declareCommand(func(c *Command) *Fencing { return c.Called }, (*applier).called, unlessStopping,
		since(FormatSuspects, upgradeFirst)),
	declareCommand(func(c *Command) *DeviceState { return c.Device }, (*applier).device, leaderOnly),
	declareCommand(func(c *Command) *Block { return c.Block }, (*applier).block, leaderOnly,
		since(FormatBlock, upgradeFirst)),
	declareCommand(func(c *Command) *GateChange { return c.Gate }, (*applier).gate, gatePermission,
		since(FormatRevocation, upgradeFirst)),

	// Operations with several steps.
	declareCommand(func(c *Command) *Move { return c.Move }, (*applier).move, unlessStopping),
	declareCommand(func(c *Command) *Move { return c.MoveDone }, (*applier).moveDone, unlessStopping),
	declareCommand(func(c *Command) *StopStep { return c.Stop }, (*applier).stop, stopPermission,
		since(FormatClusterStop, noClusterStop)),
	declareCommand(func(c *Command) *Drill { return c.Drill }, (*applier).drill, unlessStopping,
		since(FormatProbes, upgradeFirst).when(drillUsesProbes),
		since(FormatDrillWatch, noDrillWatch).when(drillWatchesService),
		since(FormatChronicle, NoChronicle)),
	declareCommand(func(c *Command) *Restart { return c.Restart }, (*applier).restart, unlessStopping,
		since(FormatBalancer, upgradeFirst).when(isRollingRestart),
		since(FormatRestarts, noRestarts)),
	declareCommand(func(c *Command) *RebootChange { return c.Reboot }, (*applier).reboot, unlessStopping,
		since(FormatGuard, upgradeFirst).when(rebootHasCritical),
		since(FormatReboot, upgradeFirst)),
	declareCommand(func(c *Command) *Guard { return c.Guard }, (*applier).guard, unlessStopping,
		since(FormatGuard, upgradeFirst)),
	declareCommand(func(c *Command) *Turn { return c.Turn }, (*applier).turn, unlessStopping,
		since(FormatGuard, upgradeFirst)),
	declareCommand(func(c *Command) *RolloutStep { return c.Rollout }, (*applier).rolloutStep, unlessStopping,
		since(FormatGuard, upgradeFirst)),

	// Events and alerts.
	declareCommand(func(c *Command) *Event { return c.Event }, (*applier).recordEvent, anyRequest),
	declareCommand(func(c *Command) *OutboxChange { return c.Outbox }, (*applier).outbox, anyRequest,
		since(FormatAlertRelays, upgradeFirst).when(relaysAlert),
		since(FormatAlertLabels, upgradeFirst).when(hasAlertLabels),
		since(FormatServiceNews, noServiceNews).when(hasServiceNews),
		since(FormatAlerts, noAlerts)),
}

// stopPermission lets an administrator begin or cancel a stop of the cluster. Only the leader knows
// when the stop is done, and which nodes are detached then.
func stopPermission(c *Command, _ Incarnation) RequestPermission {
	if c.Stop.Step == StopDone || c.Stop.Detached != nil {
		return RequestNever
	}
	return RequestAlways
}

// gatePermission lets a daemon report on its own gate. Only the leader revokes a gate.
func gatePermission(c *Command, from Incarnation) RequestPermission {
	if c.Gate.Incarnation != from || c.Gate.State == GateRevoked {
		return RequestNever
	}
	return RequestAlways
}

// replicationPermission lets a daemon make changes in its own name, and an administrator make those
// that have a command. Only the leader declares that the log may lack entries.
func replicationPermission(c *Command, from Incarnation) RequestPermission {
	change := c.Replication
	switch {
	case change.Doubt != "":
		return RequestNever
	case change.From == from:
		return RequestAlways
	case change.Forget, change.Change.ByAdministrator():
		return RequestUnlessStopping
	}
	return RequestNever
}
