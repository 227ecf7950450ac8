package api

import "linuxha/client"

// These have moved to package client. The aliases go away when their users import that.
type (
	AccessView     = client.AccessView
	AgentResult    = client.AgentResult
	AgentTest      = client.AgentTest
	AlertRecipient = client.AlertRecipient
	Alerts         = client.Alerts
	Answer         = client.Answer
	Change         = client.Change
	Client         = client.Client
	Code           = client.Code
	ConfigView     = client.ConfigView
	Consequences   = client.Consequences
	Device         = client.Device
	Draft          = client.Draft
	DrillPlan      = client.DrillPlan
	DrillRequest   = client.DrillRequest
	Failure        = client.Failure
	FenceRequest   = client.FenceRequest
	Former         = client.Former
	Grant          = client.Grant
	Granted        = client.Granted
	Health         = client.Health
	HostQuestion   = client.HostQuestion
	HostView       = client.HostView
	Instance       = client.Instance
	Invalid        = client.Invalid
	Level          = client.Level
	Link           = client.Link
	LinkChange     = client.LinkChange
	News           = client.News
	Node           = client.Node
	Order          = client.Order
	Origin         = client.Origin
	Pending        = client.Pending
	Plan           = client.Plan
	PlanAction     = client.PlanAction
	PlanMove       = client.PlanMove
	Preview        = client.Preview
	Readiness      = client.Readiness
	Refusal        = client.Refusal
	Remote         = client.Remote
	Request        = client.Request
	Resource       = client.Resource
	Rotated        = client.Rotated
	Rotation       = client.Rotation
	Seen           = client.Seen
	Session        = client.Session
	SignIn         = client.SignIn
	Situation      = client.Situation
	Status         = client.Status
	Stop           = client.Stop
	Trouble        = client.Trouble
	Verdict        = client.Verdict
	Warning        = client.Warning
)

const (
	Gap              = client.Gap
	MaxBody          = client.MaxBody
	LevelOK          = client.LevelOK
	LevelDegraded    = client.LevelDegraded
	LevelFailing     = client.LevelFailing
	RefusedUnknown   = client.RefusedUnknown
	RefusedForbidden = client.RefusedForbidden
	RefusedChanged   = client.RefusedChanged
	RefusedUnmatched = client.RefusedUnmatched
	RefusedBusy      = client.RefusedBusy
)

var (
	SocketPath      = client.SocketPath
	NewClient       = client.NewClient
	NewRemoteClient = client.NewRemoteClient
	WithPort        = client.WithPort
	Restoring       = client.Restoring
)
