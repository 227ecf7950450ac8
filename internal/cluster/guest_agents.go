package cluster

// The OCF agents for containers and guests, of which the cluster knows more than their metadata.
var (
	PodmanAgent        = Agent{Class: "ocf", Provider: "heartbeat", Type: "podman"}
	VirtualDomainAgent = Agent{Class: "ocf", Provider: "heartbeat", Type: "VirtualDomain"}
)
