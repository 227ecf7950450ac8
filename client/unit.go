package client

import (
	"net/netip"
	"time"
)

// UnitQuestion asks a node about a systemd unit that is to be protected.
type UnitQuestion struct {
	Name    string   `json:"name"`
	Address string   `json:"address,omitempty"` // its future virtual IP; without one, only its state is read
	Web     bool     `json:"web,omitempty"`     // HTTP requests may be sent to any of its ports, and not only to the usual ones
	URLs    []string `json:"urls,omitempty"`    // to request in place of the front pages
	// Claimed: a command makes the network deliver Address, so it may be outside the host's networks.
	Claimed bool `json:"claimed,omitempty"`
	// OwnAddress, in place of Address: clients will arrive at the host's own IPv4 addresses.
	OwnAddress bool `json:"own_address,omitempty"`
	// Disable keeps systemd from starting the unit at boot, instead. It must be a configured resource.
	Disable bool `json:"disable,omitempty"`
	// Release makes the removal of that resource leave the unit running, and enable it if it is
	// active. Disable undoes it.
	Release bool `json:"release,omitempty"`
}

// UnitFacts answer a UnitQuestion.
type UnitFacts struct {
	Installed bool             `json:"installed"`
	Active    bool             `json:"active"`
	Enabled   bool             `json:"enabled"`
	Listens   []netip.AddrPort `json:"listens,omitempty"` // by TCP
	Check     *Check           `json:"check,omitempty"`   // one that passes now; Sites has more
	Sites     []Site           `json:"sites,omitempty"`

	ConfigDirectory  string   `json:"config_directory,omitempty"`  // of a known server
	CertificateFiles []string `json:"certificate_files,omitempty"` // and keys, which its configuration names

	Validate     string        `json:"validate,omitempty"` // the command that tests its configuration, if it is a known server
	ValidateTook time.Duration `json:"validate_took,omitempty"`
	Invalid      string        `json:"invalid,omitempty"`    // why that test fails
	Untestable   string        `json:"untestable,omitempty"` // the setting of the unit because of which a known server has no Validate

	Interface      string `json:"interface,omitempty"`       // that the address would use
	AddressProblem string `json:"address_problem,omitempty"` // why it cannot be used here
	NonlocalBind   bool   `json:"nonlocal_bind,omitempty"`   // programs may bind it while another node has it
}

// Site is a port or virtual host of a unit, and how it has answered a request from its own node.
type Site struct {
	Port uint16 `json:"port"`
	Name string `json:"name,omitempty"` // of the virtual host
	Path string `json:"path,omitempty"` // only if it is one of the question's URLs

	Check   *Check        `json:"check,omitempty"`  // repeats the request, or only connects; nil if it was not reached
	URL     string        `json:"url,omitempty"`    // as a client would write it
	Status  int           `json:"status,omitempty"` // 0: no HTTP response
	Took    time.Duration `json:"took,omitempty"`
	Expires time.Time     `json:"expires,omitzero"`  // its certificate
	Problem string        `json:"problem,omitempty"` // why there is no response, or why Check verifies less than all
}
