package builtin

import "linuxha/internal/cluster"

// Web describes ha:web.
var Web = declare(Description{
	Capabilities: Process.Capabilities,
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.Agent{Class: "ha", Type: "web"},
		Version: "1.1",
		Short:   "A small web server for static files",
		Long:    "Serves the files below a directory, or one fixed text. It can listen on an address that is not assigned yet, so it may start before or after its virtual IP.",
		Parameters: append([]cluster.AgentParameter{
			{Name: "directory", Type: "string", Short: "Directory to serve"},
			{Name: "content", Type: "string", Short: "Text to serve instead, at every path"},
			{Name: "port", Type: "integer", Default: "80", Short: "TCP port"},
			{Name: "address", Type: "string", Short: "Address to listen on; default all"},
		}, processControl...),
		Actions: processActions,
	},
})
