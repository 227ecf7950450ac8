package settings

// Agent names the program that manages a resource: "ocf:heartbeat:IPaddr2",
// "systemd:nginx", "lsb:foo", "stonith:fence_ipmilan", or built in "ha:ip".
type Agent struct {
	Class    string `json:"class,omitempty"`    // ocf, systemd, lsb, service, stonith, ha
	Provider string `json:"provider,omitempty"` // ocf only
	Type     string `json:"type,omitempty"`
}

// String returns the agent in the colon form, "" for none.
func (a Agent) String() string {
	switch {
	case a.Class == "" && a.Type == "":
		return ""
	case a.Provider != "":
		return a.Class + ":" + a.Provider + ":" + a.Type
	default:
		return a.Class + ":" + a.Type
	}
}

// IsFence tells whether the agent is a fence device.
func (a Agent) IsFence() bool { return a.Class == "stonith" }

// IsBuiltin reports whether the agent has the class of the built-in ones. That implies nothing
// about its behaviour: see builtin.Capabilities.
func (a Agent) IsBuiltin() bool { return a.Class == "ha" }

// IsConnection tells whether the agent manages the connection to a remote node,
// which runs no daemon of the cluster.
func (a Agent) IsConnection() bool {
	return a == Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"}
}

// MayBeUnit reports whether the agent is a systemd unit, on some hosts at least.
func (a Agent) MayBeUnit() bool { return a.Class == "systemd" || a.Class == "service" }
