package builtin

import (
	"time"

	"linuxha/internal/cluster"
)

// Process describes ha:process.
var Process = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Logs: true, Takes: 10 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.Agent{Class: "ha", Type: "process"},
		Version: "1.1",
		Short:   "A command that runs in the foreground",
		Long: "Starts the command in its own session, waits until it is ready, and reports its exit within a millisecond. " +
			"The process survives a restart of the daemon, which identifies it by process ID and start time. " +
			"Its child processes run in the service's cgroup and are stopped with it. That requires cgroup v2 and, under systemd, " +
			"Delegate=yes, which ha's unit sets. Otherwise a stop misses processes that have left the session and lost their parents.",
		Parameters: append([]cluster.AgentParameter{processCommand}, processParameters...),
		Actions:    processActions,
	},
})

var processCommand = cluster.AgentParameter{Name: "command", Type: "string", Required: true, Short: "Command line",
	Long: "Arguments are separated by spaces, with shell quotes and backslashes. Other shell syntax requires shell = true. The command must stay in the foreground."}

var processParameters = append([]cluster.AgentParameter{
	{Name: "shell", Type: "boolean", Default: "false", Short: "Run the command with /bin/sh -c"},
	{Name: "directory", Type: "string", Default: "/", Short: "Working directory"},
	{Name: "ready_tcp", Type: "string", Short: "Port, or address:port, that accepts connections once the service is ready",
		Long: "Retries and timeouts are the same as for ready_command. Recurring monitors also test the port."},
	{Name: "ready_command", Type: "string", Short: "Command line (same syntax as command) that exits with 0 once the service is ready",
		Long: "It is retried until the start times out. An attempt that takes more than 2 seconds is killed and counts as not ready. " +
			"Recurring monitors also run it, with their own timeout."},
	{Name: "ready_notify", Type: "boolean", Default: "false", Short: "The service sends READY=1 to $NOTIFY_SOCKET once it is ready (sd_notify)"},
}, processControl...)

var processControl = []cluster.AgentParameter{
	{Name: "user", Type: "string", Short: "User to run as; default root"},
	{Name: "group", Type: "string", Short: "Group to run as; default the user's own"},
	{Name: "environment", Type: "string", Short: "Environment variables as NAME=value, quoted as in command", Default: ""},
	{Name: "stop_signal", Type: "string", Default: "TERM", Reloadable: true, Short: "Signal that stops the process gracefully"},
	{Name: "stop_timeout", Type: "second", Default: "10s", Reloadable: true, Short: "Time after the stop signal at which the process is killed"},
	{Name: "log", Type: "string", Short: "File for its output; default a size-limited file in the daemon's run directory"},
}

var processActions = []cluster.AdvisedAction{
	{Name: "start"},
	{Name: "stop"},
	{Name: "monitor", Interval: 10 * time.Second},
	{Name: "validate-all"},
	{Name: "reload-agent"},
	{Name: "meta-data"},
}
