package client

import (
	"net/netip"
	"time"
)

// UnitQuestion asks a node about a systemd unit that is to be protected. A name that begins with a slash is
// the directory of a Docker Compose project.
type UnitQuestion struct {
	Name    string   `json:"name"`
	Address string   `json:"address,omitempty"` // its future virtual IP; without one, only its state is read
	Web     bool     `json:"web,omitempty"`     // HTTP requests may be sent to any of its ports, and not only to the usual ones
	URLs    []string `json:"urls,omitempty"`    // to request in place of the front pages
	// Claimed: a command makes the network deliver Address, so it may be outside the host's networks.
	Claimed bool `json:"claimed,omitempty"`
	// OwnAddress, in place of Address: clients will arrive at the host's own IPv4 addresses.
	OwnAddress bool `json:"own_address,omitempty"`
	// Configured: Address is a virtual IP of the cluster already, so it need not be free.
	Configured bool `json:"configured,omitempty"`
	// NoSites omits the survey of its sites.
	NoSites bool `json:"no_sites,omitempty"`
	// Control also requests, beside each page, one that cannot exist, for Site.Fallback and Site.Cached.
	Control bool `json:"control,omitempty"`
	// Commands are health checks to try once, if the unit is active. One that begins with "dns:" is a query.
	Commands []string `json:"commands,omitempty"`
	// FindData asks for DataSigns, and for what each directory in Data lies on.
	FindData bool     `json:"find_data,omitempty"`
	Data     []string `json:"data,omitempty"`
	// SharedWith are the nodes that must prove that they see the disks of Data. For that, the node
	// writes a temporary file on each.
	SharedWith []string `json:"shared_with,omitempty"`
	// Disable keeps systemd from starting the unit at boot, instead. It must be a configured resource.
	Disable bool `json:"disable,omitempty"`
	// Release makes the removal of that resource leave the unit running, and enable it if it is
	// active. Disable undoes it.
	Release bool `json:"release,omitempty"`
	// Mounts, with Release, are resources whose removal leaves them mounted under the running unit. It
	// is then not enabled, because a boot would start it without them.
	Mounts []string `json:"mounts,omitempty"`
	// Move is for the volumes of a project, instead.
	Move *VolumeMove `json:"move,omitempty"`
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

	// Unread is the part of a known server's configuration that Sites does not account for.
	Unread string `json:"unread,omitempty"`

	Validate     string        `json:"validate,omitempty"` // the command that tests its configuration, if it is a known server
	ValidateTook time.Duration `json:"validate_took,omitempty"`
	Invalid      string        `json:"invalid,omitempty"`    // why that test fails
	Untestable   string        `json:"untestable,omitempty"` // the setting of the unit because of which a known server has no Validate

	Interface      string `json:"interface,omitempty"`       // that the address would use
	AddressProblem string `json:"address_problem,omitempty"` // why it cannot be used here
	NonlocalBind   bool   `json:"nonlocal_bind,omitempty"`   // programs may bind it while another node has it

	Beside []netip.Addr `json:"beside,omitempty"` // the host's addresses on the interface of the address's network

	ListensUDP     []netip.AddrPort  `json:"listens_udp,omitempty"`
	HostPorts      []uint16          `json:"host_ports,omitempty"`      // on which any program of the host listens by TCP
	StartTimeout   time.Duration     `json:"start_timeout,omitempty"`   // that the cluster uses by default
	FailedCommands map[string]string `json:"failed_commands,omitempty"` // those of the question, each with the reason

	ID          string   `json:"id,omitempty"`           // its full name, which differs from the question's for an alias
	Static      bool     `json:"static,omitempty"`       // it cannot be enabled
	Wrapper     bool     `json:"wrapper,omitempty"`      // it is an active service or target without a process
	Parts       []string `json:"parts,omitempty"`        // the active units that are PartOf it
	TriggeredBy []string `json:"triggered_by,omitempty"` // the active or enabled sockets, timers and paths that start it
	Triggers    []string `json:"triggers,omitempty"`     // the units that it starts, if it is one of those
	Dependents  []string `json:"dependents,omitempty"`   // the active or enabled services that require it, or are bound to it

	DataSigns []string          `json:"data_signs,omitempty"` // the directories in which it seems to keep data
	Data      []DataPath        `json:"data,omitempty"`       // one for each of the question's, in that order
	Accounts  map[string]string `json:"accounts,omitempty"`   // "UID:GID" by name, of the users that it runs as

	// These are set only with FindData, for an active unit.
	Engine           string   `json:"engine,omitempty"`            // the container engine that runs its service
	ForeignListeners []string `json:"foreign_listeners,omitempty"` // its checked ports that other programs serve

	HasSoftdog bool `json:"has_softdog,omitempty"` // the host's kernel has that module; it is set only with FindData
	// Hypervisor is systemd's name for it, "none" on a physical machine, or "" if it is unknown. It is set only with FindData.
	Hypervisor string `json:"hypervisor,omitempty"`

	Project *ProjectFacts `json:"project,omitempty"`
}

// DataPath is a directory with a unit's data, and the file system that holds it on one node.
type DataPath struct {
	Path     string `json:"path"`
	Resolved string `json:"resolved,omitempty"` // without symbolic links; Path may be missing on a spare
	Problem  string `json:"problem,omitempty"`  // why it cannot be inspected, for example because it is missing

	MountPoint string `json:"mount_point,omitempty"`
	Source     string `json:"source,omitempty"` // an export, or a name of the device that survives a reboot
	FSType     string `json:"fs_type,omitempty"`
	Options    string `json:"options,omitempty"` // with which to mount it again
	Network    bool   `json:"network,omitempty"` // all nodes may mount it at once, as with NFS
	Disk       bool   `json:"disk,omitempty"`    // it is a mount of a whole block device, and not the root file system

	Resource   string   `json:"resource,omitempty"`    // the primitive that mounts it, if the cluster does
	SharedWith []string `json:"shared_with,omitempty"` // the nodes that have proved that Source is the same disk there
	// Obstacles keep the cluster from managing the disk: a failed proof, a second mount or an automatic
	// mount. Each names its node and the remedy.
	Obstacles []string `json:"obstacles,omitempty"`

	HostNamed []string `json:"host_named,omitempty"` // paths in it that contain the name of this host

	Links []DataLink `json:"links,omitempty"` // in it, whose targets may be data outside it and on this host only
}

// DataLink is a symbolic link.
type DataLink struct {
	Path   string `json:"path"`
	Target string `json:"target"` // without symbolic links
}

// Site is a port or virtual host of a unit, and how it has answered a request from its own node.
type Site struct {
	Port uint16 `json:"port"`
	Name string `json:"name,omitempty"` // of the virtual host
	Path string `json:"path,omitempty"` // only if it is one of the question's URLs
	// Aliases are all names and patterns of the virtual host, separated by spaces.
	Aliases string `json:"aliases,omitempty"`

	Check   *Check        `json:"check,omitempty"`  // repeats the request, or only connects; nil if it was not reached
	URL     string        `json:"url,omitempty"`    // as a client would write it
	Status  int           `json:"status,omitempty"` // 0: no HTTP response
	Took    time.Duration `json:"took,omitempty"`
	Expires time.Time     `json:"expires,omitzero"`  // its certificate
	Problem string        `json:"problem,omitempty"` // why there is no response, or why Check verifies less than all
	// Mismatch is why a request over the loopback interface does not show that the site works for clients.
	Mismatch string `json:"mismatch,omitempty"`
	// Fallback is set if a page that cannot exist gets the same answer, and Cached if a cache has answered.
	Fallback bool `json:"fallback,omitempty"`
	Cached   bool `json:"cached,omitempty"`
	// Forwards is set if the port passes TCP connections on to other servers.
	Forwards bool `json:"forwards,omitempty"`
}
