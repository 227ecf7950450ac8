package client

import (
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/finding"
	"linuxha/internal/cluster/history/timeline"
	"linuxha/internal/cluster/report"
	"linuxha/internal/cluster/request"
	"linuxha/internal/cluster/tiebreaker"
)

// Another module cannot import internal packages, so every type of theirs that this package
// uses has a name here.

// The replicated state and its parts.
type (
	State      = cluster.State
	Config     = cluster.Config
	AttrSet    = cluster.AttrSet
	Check      = cluster.Check
	Event      = cluster.Event
	Fencing    = cluster.Fencing
	Ticket     = cluster.Ticket
	Move       = cluster.Move
	Deadline   = cluster.Deadline
	Trial      = cluster.Trial
	Notice     = cluster.Notice
	DRBDFence  = cluster.DRBDFence
	Drill      = cluster.Drill
	Restart    = cluster.Restart
	Reboot     = cluster.Reboot
	RebootPlan = cluster.RebootPlan
	RebootStep = cluster.RebootStep
	Rehearsal  = cluster.Rehearsal
	// Schedule is the scheduler's complete result, which a Plan summarises.
	Schedule = cluster.Plan

	ProjectContainer = cluster.ProjectContainer
	ProjectImage     = cluster.ProjectImage
	// TiebreakerStore is the tiebreaker block of a Config.
	TiebreakerStore = tiebreaker.Store
)

// Requests, and the error for one that the daemon refuses.
type (
	Request      = request.Request
	FenceRequest = request.FenceRequest
	Command      = cluster.Command
	Refusal      = request.Refusal
	RefusalKind  = cluster.RefusalKind
)

// The kinds of refusals that come from the cluster.
const (
	RefusedInvalid  = cluster.RefusedInvalid
	RefusedNotFound = cluster.RefusedNotFound
	RefusedConflict = cluster.RefusedConflict
	RefusedUnsafe   = cluster.RefusedUnsafe
	RefusedNoLeader = cluster.RefusedNoLeader
	RefusedNoQuorum = cluster.RefusedNoQuorum
	RefusedTimeout  = cluster.RefusedTimeout // the outcome is unknown
)

// Access control.
type (
	Right      = cluster.Right
	RightKind  = cluster.RightKind
	AccessRole = cluster.AccessRole
)

// The roles, and the kinds of rights that can be granted.
const (
	Viewer   = cluster.Viewer
	Operator = cluster.Operator
	Admin    = cluster.Admin

	UserRight        = cluster.UserRight
	GroupRight       = cluster.GroupRight
	TokenRight       = cluster.TokenRight
	CertificateRight = cluster.CertificateRight
)

// The results of checking and comparing configurations.
type (
	Change        = finding.Change
	ConfigProblem = finding.Problem
	Mistake       = finding.Error
)

// Forecasts.
type (
	Report   = report.Report
	Scenario = report.Scenario
	Fault    = report.Fault
	Effect   = report.Effect
	Mend     = report.Mend
)

// The availability history.
type (
	Timeline     = timeline.Timeline
	Availability = timeline.Availability
)
