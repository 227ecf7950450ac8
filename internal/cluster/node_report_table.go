package cluster

import "linuxha/internal/cluster/replication"

// This table declares everything that a node reports in transient attributes. Prefixes and encodings
// are stored in the log and read by other releases, so they cannot change. A prefix that begins with
// PrivateAttribute also hides the attribute from alerts and from the CIB.
//
// Where only a part of a report should cause a plan, that part has its own row.

// By primitive.
var (
	findingReport    = declareReport("#check-", findingCodec, causesPlanIfServed)
	checksReport     = declareReport("#checks-", jsonCodec[CheckReport](), causesPlanIfServed)
	validationReport = declareReport("#validate-", validationCodec, noPlan) // it matters only to the next start
	unpreparedReport = declareReport("#unprepared-", flagCodec, causesPlan) // the node could not start it

	observationsReport = declareReport("#private-#observed-", jsonCodec[Observations](), noPlan)

	conditionReport  = declareReport("#private-#condition-", jsonCodec[ResourceCondition](), noPlan)
	unrecordedReport = declareReport("#disks-unrecorded-", flagCodec, causesPlan) // ResourceCondition.DisksUnrecorded
	definitionReport = declareReport("#vm-", jsonCodec[VMDefinition](), causesPlan)

	storageReport = declareReport("#private-#storage-", jsonCodec[StorageReport](), noPlan)
	drbdReport    = declareReport("#private-#drbd-", jsonCodec[DRBDReport](), noPlan)
	volumeReport  = declareReport("#private-#volume-", jsonCodec[VolumeReport](), noPlan)

	copyFaultReport = declareReport("#copy-", jsonCodec[replication.Faults](), causesPlan)
	copyLagReport   = declareReport("#lag-", textCodec, causesPlan)
	copySlotsReport = declareReport("#slots-", textCodec, causesPlan)

	copyRecoveryReport = declareReport("#private-#recovery-", textCodec, noPlan) // it acts through State.Candidates
)

// By primitive, in Unix seconds. Apply derives it from the results that the node reports.
var failedStartReport = declareReport("#start-failed-", jsonCodec[int64](), causesPlan|outlastsBoot)

// By what the node has not been able to verify of itself.
var unverifiedReport = declareReport("#private-#unverified-", flagCodec, noPlan)

// By primitive (FormatTimerRuns). A job must not run again because the node that ran it has rebooted.
var timerRunsReport = declareReport("#private-#timers-", jsonCodec[TimerRuns](), noPlan|outlastsBoot)

// By volume (FormatVolumeCare). A result stays visible, and the work is not repeated, after a reboot.
var (
	rehearsalReport  = declareReport("#private-#rehearsal-", jsonCodec[*Rehearsal](), noPlan|outlastsBoot)
	comparisonReport = declareReport("#private-#compared-", jsonCodec[Comparison](), noPlan|outlastsBoot)
)

// By volume.
var packagesReport = declareReport("#private-#packages-", jsonCodec[map[string]string](), noPlan)

// By imageKey. There is none until the node's first attempt to get the image has ended.
var imageReport = declareReport("#image-", imageCodec, causesPlan)

// By file set. The other nodes must still know that they have missed a push when its sender is off.
var (
	filesHeldReport = declareReport("#files-", jsonCodec[FilesHeld](), causesPlan|outlastsBoot)
	filesSeenReport = declareReport("#private-#files-", jsonCodec[FilesSeen](), noPlan)
)

// By virtual IP.
var (
	holderReport  = declareReport("#private-#holds-", flagCodec, noPlan) // the node is the VRRP master
	gatewayReport = declareReport("#no-gateway-", textCodec, causesPlan) // a gateway that only other nodes reach

	claimReport       = declareReport("#private-#claim-", jsonCodec[ClaimReport](), noPlan|cleanupMarksClaim)
	cannotClaimReport = declareReport("#cannot-claim-", flagCodec, causesPlan) // ClaimReport.Unfit

	backendReport   = declareReport("#private-#balance-", backendCodec, noPlan)
	unreachedReport = declareReport("#unreached-", textCodec, causesPlan)   // Backend.Unreached
	closedReport    = declareReport("#private-#closed-", textCodec, noPlan) // Backend.Closed
)

// By Endpoint. Package portprobe writes and reads these.
var (
	// ProbeReport has the results of a node's probes. Its keys continue with "#" after the endpoint.
	ProbeReport = declareReport("#private-#probe-", textCodec, noPlan|cleanupDeletesByEndpoint)
	// ProbeSourceReport is the address from which a node probes.
	ProbeSourceReport = declareReport("#private-#source-", textCodec, noPlan)
	// ClosedPeersReport lists the peers whose ports are closed. It exists only to cause a plan.
	ClosedPeersReport = declareReport("#port-closed-", textCodec, causesPlan)
)
