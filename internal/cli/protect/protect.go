// Package protect writes the configuration with which 'ha protect' takes over running systemd
// units or a Compose project, updates it when the command is repeated, and removes it for 'ha unprotect'. It is a pure
// function of the request and of what the nodes have reported.
package protect

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Takeover is how the address changes hands.
type Takeover string

const (
	Fence Takeover = "fence"
	VRRP  Takeover = cluster.TakeoverVRRP
)

// Request is what the administrator has asked for.
type Request struct {
	Unit           string // the first one, which names the service
	Address        string
	Claim, Verify  string // commands; with Claim, Address may be empty
	HealthPort     uint16 // in place of all three
	Stateless      bool
	StatelessGiven bool     // and not only the default for these units
	Takeover       Takeover // "": the safest one that gives a failover
	Checks         []string // URLs to check in place of the front pages
	Commands       []string // further checks
	Data           []string // directories
	LeftBehind     []string // paths that each node keeps for itself
	NoData         bool
	Disks          []client.VolumeDisk // of a volume for Data
	Link           int                 // that carries its replication
	Encryption     string              // of that replication; "" keeps the volume's setting, or the default
	PromoteAfter   string              // of the volume; likewise
	Softdog        bool                // the administrator accepts software watchdogs
	HasThirdVote   bool                // the cluster has three voters, or two and a tie-breaker
	Now            time.Time
	Format         int // that the cluster has in use

	// Complete sets these from the configuration.
	Service      string // the top-level resource to update; "": a new one
	FirstAddress string // of that service, by whose family its sites are checked
	addressID    string // the virtual IP that has Address already

	unattached []cluster.VirtualIP // that one, if it is a VRRP address without a service, as after an import

	// WithMounts sets these for a Compose project.
	volumes []linkedVolume
	shared  string // the first directory of --data
}

// Unit is a systemd unit, as each node that can run resources has reported it.
type Unit struct {
	Name  string // without ".service"
	Alias string // the name in the command, if that is another
	Hosts []Host
}

// Host is what one node knows about a unit.
type Host struct {
	Name     string
	CanFence bool     // the others can fence it
	Serves   []string // the services that run there
	client.UnitFacts
}

// Proposal is a change of the configuration.
type Proposal struct {
	Text             string   // the blocks to add
	Edits            bool     // it also changes a service of the configuration
	Repeats          bool     // the cluster runs the first unit already
	Attaches         bool     // Attach must follow
	Service, Address string   // ids; with a health port there is no Address
	Resources        []string // the primitives that it adds or surveys; the first unit comes first
	Members          []string // of the group that it extends; a plan takes their new predecessors for stopped
	Summary          []string // sentences
	Takeover         Takeover
	Warnings         []string
	Softdog          bool   // it gives the cluster software watchdogs
	Volume           string // that has the data, if the request names disks
	Move             *Move  // must follow, unless it is nil

	// Of a Compose project.
	VolumeMove   *client.VolumeMove // must precede it, unless it is nil
	Pushes       string             // the files block whose push must follow, if any
	present      map[string]string  // see Present
	sharedMounts []string           // the mount points of its shared data

	unserved bool     // the pages that --check names fail on all nodes, and there is no other
	unfenced []string // nodes
	undo     string   // the command that undoes it, if there is one
}

func (p *Proposal) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.Warnings, text) {
		p.Warnings = append(p.Warnings, text)
	}
}

func (p *Proposal) say(format string, args ...any) {
	p.Summary = append(p.Summary, fmt.Sprintf(format, args...))
}

// draft is a proposal in the making.
type draft struct {
	Request
	p     *Proposal
	cfg   *cluster.Config
	units []Unit

	mounts  []cluster.Resource // of the disks to adopt
	members []cluster.Resource // of the units that are new to the cluster

	providers     []string // resources outside the service that mount its data
	unsharedSigns []string // signs of data outside the shared directories

	volumeMove *client.VolumeMove // of a project
}

// Propose returns the change for a request that has been completed, or why the units cannot be taken
// over as they are. It edits an existing service in cfg, which must be discarded after an error.
func Propose(r Request, units []Unit, cfg *cluster.Config) (*Proposal, error) {
	p := &Proposal{Repeats: ResourceOf(cfg, units[0].Name) != ""}
	p.unfenced = names(units[0].Hosts, func(h Host) bool { return !h.CanFence })
	d := &draft{Request: r, p: p, cfg: cfg, units: units}
	if err := d.checkUnits(); err != nil {
		return nil, err
	}
	if r.Disks == nil && InterruptedMove(cfg, units[0].Name) != nil {
		return nil, fmt.Errorf("the copy of the data of %s was interrupted; repeat that 'ha protect --disk' or 'ha unprotect'", r.Unit)
	}
	if units[0].IsProject() {
		d.placeVolumes()
		d.describeProject(units[0])
		d.describeMounts(units[0])
	} else {
		d.describeAdoption()
	}
	if err := errors.Join(d.placeData(), d.checkListeners()); err != nil {
		return nil, err
	}
	if err := errors.Join(d.checkHolder(), d.chooseTakeover()); err != nil {
		return nil, err
	}
	for _, u := range units {
		if err := d.configure(u); err != nil {
			return nil, err
		}
	}
	d.warnOfRelatives()
	if err := d.assemble(); err != nil {
		return nil, err
	}
	return p, nil
}

func names(hosts []Host, match func(Host) bool) (out []string) {
	for _, h := range hosts {
		if match(h) {
			out = append(out, h.Name)
		}
	}
	return out
}
