package builtin

import (
	"time"

	"linuxha/internal/cluster"
)

// Process describes ha:process.
var Process = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Logs: true, Takes: 10 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:      cluster.Agent{Class: "ha", Type: "process"},
		Version:    "1.1",
		Short:      "A command that runs in the foreground",
		Long:       "Starts the command in a session of its own, waits until it is ready, and reports its end within a millisecond. The process outlives the daemon, which finds it again by process id and start time. All that it starts is in a control group of the service's own and ends with it, where the daemon may make such groups: with version 2 control groups, and under systemd with Delegate=yes, as the unit of ha has it. Elsewhere what has left its session and all its parents is not found by a stop.",
		Parameters: append([]cluster.AgentParameter{processCommand}, processParameters...),
		Actions:    processActions,
	},
})

var processCommand = cluster.AgentParameter{Name: "command", Type: "string", Required: true, Short: "Command line",
	Long: "Words separated by blanks; quotes and backslashes work as in a shell, nothing else does, unless shell is true. The command must stay in the foreground."}

var processParameters = append([]cluster.AgentParameter{
	{Name: "shell", Type: "boolean", Default: "false", Short: "Run the command by /bin/sh -c"},
	{Name: "directory", Type: "string", Default: "/", Short: "Working directory"},
	{Name: "ready_tcp", Type: "string", Short: "Port, or address:port, that accepts connections once the service is ready",
		Long: "Tried and bounded as ready_command, and asked by recurring monitors too."},
	{Name: "ready_command", Type: "string", Short: "Command line (as command) that exits with 0 once the service is ready",
		Long: "It is tried again until the start's time-out; a try that takes longer than 2 seconds is ended and counts as not ready. Recurring monitors run it too, with their own time-out for it."},
	{Name: "ready_notify", Type: "boolean", Default: "false", Short: "The service sends READY=1 to $NOTIFY_SOCKET once it is ready (sd_notify)"},
}, processControl...)

var processControl = []cluster.AgentParameter{
	{Name: "user", Type: "string", Short: "User to run as; default root"},
	{Name: "group", Type: "string", Short: "Group to run as; default the user's own"},
	{Name: "environment", Type: "string", Short: "Words of the form NAME=value, quoted as command", Default: ""},
	{Name: "stop_signal", Type: "string", Default: "TERM", Reloadable: true, Short: "Signal that asks the process to end"},
	{Name: "stop_timeout", Type: "second", Default: "10s", Reloadable: true, Short: "Time after which it is killed"},
	{Name: "log", Type: "string", Short: "File for its output; default a bounded file in the daemon's run directory"},
}

var processActions = []cluster.AdvisedAction{
	{Name: "start", Timeout: 30 * time.Second},
	{Name: "stop", Timeout: 30 * time.Second},
	{Name: "monitor", Timeout: 20 * time.Second, Interval: 10 * time.Second},
	{Name: "validate-all", Timeout: 20 * time.Second},
	{Name: "reload-agent", Timeout: 20 * time.Second},
	{Name: "meta-data", Timeout: 5 * time.Second},
}
