// Package readiness says what would become of each service if something failed now, and for
// how long it would be away. It asks the scheduler that the cluster itself asks, and adds what
// that does not know: who keeps quorum, who can be fenced, and how long things have taken.
package readiness

import "linuxha/internal/cluster/report"

// The results; see package report.
type (
	Report    = report.Report
	Service   = report.Service
	State     = report.State
	Fault     = report.Fault
	Scenario  = report.Scenario
	Outcome   = report.Outcome
	Effect    = report.Effect
	Stage     = report.Stage
	Basis     = report.Basis
	Mend      = report.Mend
	Quorum    = report.Quorum
	FencePath = report.FencePath
	Network   = report.Network
	Spare     = report.Spare
	Capacity  = report.Capacity
)

const (
	Serving      = report.Serving
	Away         = report.Away
	Stopped      = report.Stopped
	Stopping     = report.Stopping
	Unmanaged    = report.Unmanaged
	Stays        = report.Stays
	Fewer        = report.Fewer
	Restarts     = report.Restarts
	Moves        = report.Moves
	Waits        = report.Waits
	Stops        = report.Stops
	Configured   = report.Configured
	Measured     = report.Measured
	Guessed      = report.Guessed
	NodeFault    = report.NodeFault
	NetworkFault = report.NetworkFault
	CableFault   = report.CableFault
	DeviceFault  = report.DeviceFault
	StoreFault   = report.StoreFault
	ProcessFault = report.ProcessFault
)
