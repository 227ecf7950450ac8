package client

import "net/netip"

// UnitQuestion asks a node about a systemd unit that is to be protected.
type UnitQuestion struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"` // its future virtual IP
	Web     bool   `json:"web,omitempty"`     // HTTP requests may be sent to any of its ports, and not only to the usual ones
	// Disable keeps systemd from starting the unit at boot, instead. It must be a configured resource.
	Disable bool `json:"disable,omitempty"`
}

// UnitFacts answer a UnitQuestion.
type UnitFacts struct {
	Installed bool             `json:"installed"`
	Active    bool             `json:"active"`
	Enabled   bool             `json:"enabled"`
	Listens   []netip.AddrPort `json:"listens,omitempty"` // by TCP
	Check     *Check           `json:"check,omitempty"`   // one that passes now

	Interface      string `json:"interface,omitempty"`       // that the address would use
	AddressProblem string `json:"address_problem,omitempty"` // why it cannot be used here
}
