package plugin

import (
	"context"
	"net"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Feature is a built-in agent, or a package of the daemon, that has work outside of operations.
type Feature interface {
	// Duties is called once for each run of a core.
	Duties() Duties
}

// Duties are what the daemon runs for a feature while a core runs. All are optional.
type Duties struct {
	// Tasks must return soon after the core has ended, because a shutdown waits for them.
	Tasks []Task
	// Detached tasks may hang, as on a dead network file system, so a shutdown does not wait for them.
	Detached []Task
	// Refresh precedes each round of the collectors, also while this node may not report. A routine
	// round is one that ReportPause has caused.
	Refresh func(state *cluster.State, local *event.Local, routine bool)
	// Collect returns the commands that bring this node's reports in state up to date. It must not
	// block: a feature that waits for the host or the network calls Node.Report from a task.
	Collect func(state *cluster.State, self *cluster.Member) []cluster.Command
	// Servers answer other nodes, by the name of the protocol, which must begin with "ha-".
	Servers map[string]Server
	// Answer gets each request to this host that the daemon does not answer itself.
	Answer Answerer
}

// Task runs in its own goroutine. Its context ends with the core.
type Task func(ctx context.Context)

// Server answers a connection from a member whose key the daemon has verified. Its context ends with
// the core. The daemon closes the connection when it returns.
type Server func(ctx context.Context, conn net.Conn, peer string)

// Answerer carries out a request to this host, and fills in its part of the view. It returns false if
// the request is for another feature. ctx may have no deadline, so it sets its own time limit.
type Answerer func(ctx context.Context, q client.HostQuestion, view *client.HostView) (answered bool, err error)
