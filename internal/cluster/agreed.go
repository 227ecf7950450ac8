package cluster

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"linuxha/internal/cluster/settings"
)

// Agreed is the part of the configuration on which all nodes have to agree at any moment: when services
// stop, which nodes are fenced and how, and how many nodes may hold a resource. The scheduler's code
// evaluates it when the configuration is committed, and no condition changes it (SAFETY.md#agreed-facts).
type Agreed struct {
	settings.Agreed
	resources map[string]agreedResource // by id, all that are configured
	services  []*Service
	stateless int // how many of them are

	named    []*NamedService
	namedOf  map[*Service]*NamedService
	volumeOf map[*Service]*NamedVolume
	runsWith map[*Service][]*Service

	replicated, vms []string // ids of primitives
	volumes         []string // likewise
	claimed         []string
	placedAddresses []VirtualIP
	endpoints       []*Endpoint
	endpointsOf     map[string][]*Endpoint // by service

	revocable []string
	blocks    map[string]block  // of those
	unsealed  map[string]string // by volume, why its promote_after has no effect
}

type agreedResource struct {
	settings.Ownership
	// These as they are under no condition.
	managed  bool // and not in maintenance, unless with its node
	priority int
	data     string        // the meta attribute
	probed   bool          // by its peers
	drain    time.Duration // of its health port
	unfences bool          // a fence device: nodes need its "on" before they may run what requires that

	service *Service // that it belongs to
}

// Agreed returns what is agreed on by the configuration in force.
func (s *State) Agreed() *Agreed {
	if s.agreed != nil {
		return s.agreed
	}
	return s.agreeInForce() // no committed state
}

// WithConfig returns what the state would be with another configuration.
func (s *State) WithConfig(c Config) *State {
	next := *s
	next.setConfig(c)
	if len(s.Rollouts) == 0 {
		return &next
	}
	continued := rolledOut(&next, &s.Config)
	next.Rollouts = slices.DeleteFunc(slices.Clone(s.Rollouts), func(x Rollout) bool {
		return !slices.Contains(continued, next.Config.FindResource(x.Resource))
	})
	return &next
}

func (s *State) setConfig(c Config) {
	s.Config = c.indexed()
	s.Parked = s.Parked && s.Config.Has(Hold{Kind: HoldMaintenance})
	s.agreed = s.agreeInForce()
}

func (s *State) agreeInForce() *Agreed {
	a := agree(&s.Config, s.FormatInUse())
	if s.Parked {
		a.Fencing = false
		a.NoQuorum = settings.QuorumFreeze // this also releases the watchdogs
	}
	return a
}

// Exclusive tells whether an instance may be active on one node only. It is so for
// everything but the instances of anonymous clones, which may be on one each.
func (s *State) Exclusive(instance string) bool {
	r, configured := s.Agreed().resources[ConfiguredID(instance)]
	return (!configured || r.Unique) && !s.outlivedItsClone(instance)
}

// IsManaged reports whether a resource is configured, and neither unmanaged nor in maintenance. It ignores rules.
func IsManaged(s *State, id string) bool { return s.Agreed().resources[id].managed }

// promotedMax is how many instances of a resource may be promoted at once.
func (a *Agreed) promotedMax(id string) int {
	if r, configured := a.resources[id]; configured {
		return r.PromotedMax
	}
	return 1
}

// Priority returns the priority of a configured resource, 0 if there is none.
func (a *Agreed) Priority(id string) int { return a.resources[id].priority }

// Unfences tells whether a fence device says of itself that nodes need its "on".
func (a *Agreed) Unfences(id string) bool { return a.resources[id].unfences }

// CutBy reports whether a fencing that cuts storage or network, but not power, ends a node's grant of a
// resource. That is the case if the resource requires unfencing. Fence devices hold nothing on the
// node that monitors them, and nothing waits for the end of a stateless instance.
func (s *State) CutBy(id string) bool {
	if r := s.Config.FindResource(id); r == nil || r.Agent.IsFence() {
		return r != nil
	}
	return s.Agreed().resources[id].Requires == settings.RequireUnfencing || s.Agreed().Stateless(id)
}

// agreement is the work on an Agreed.
type agreement struct {
	*Agreed
	*Evaluation
	format      int
	maintenance bool // of the whole cluster

	service     *Service // whose resources are being added
	restStopped bool     // one of its members so far is told to stop
}

// Agree returns what all nodes would agree on by a configuration.
func Agree(c *Config) *Agreed { return agree(c, Format) }

func agree(c *Config, format int) *Agreed {
	a := agreement{Agreed: &Agreed{resources: map[string]agreedResource{}}, Evaluation: c.At(time.Time{}), format: format}
	a.eval.Conditions = settings.ChangeNothing
	options := a.Cluster()
	a.Agreed.Agreed, a.maintenance = options.Agreed, options.Maintenance
	for i := range c.Resources {
		a.add([]*Resource{&c.Resources[i]})
	}
	a.placedAddresses = a.findPlacedAddresses(c)
	a.findEndpoints()
	a.findHealthEndpoints()
	a.findBlocks()
	a.findClaims()
	a.findColocations()
	a.findNamedServices()
	a.findVolumeBlocks()
	return a.Agreed
}

// add decides on the last resource of a path, which begins at the top, and on all in it.
func (a *agreement) add(path []*Resource) {
	r := path[len(path)-1]
	if _, known := a.resources[r.ID]; !known {
		says := a.Resource(path)
		x := agreedResource{Ownership: says.Ownership, priority: says.Priority, probed: says.PeerProbes, drain: says.HealthPortDrain, unfences: says.ProvidesUnfencing, service: a.serve(path, says)}
		x.data = says.Data
		x.managed = says.Managed && !says.Maintenance && !a.maintenance
		if a.format < FormatOwnership {
			x.Ownership = a.ownedByFormat1(path)
		} else {
			x.Unique, x.PromotedMax = a.instances(path[0])
		}
		if x.service != nil && x.service.VRRP {
			x.Unique = false // every node runs a speaker
		}
		a.resources[r.ID] = x
		if a.format >= FormatReplication && a.config.replicates(r) {
			a.replicated = append(a.replicated, r.ID)
		}
		if a.format >= FormatVolumes && isVolume(a.config, r) {
			a.volumes = append(a.volumes, r.ID)
		}
		if a.config.IsVM(r) {
			a.vms = append(a.vms, r.ID)
		}
	}
	for i := range r.Children {
		a.add(append(slices.Clip(path), &r.Children[i]))
	}
}

// instances tells whether each instance of what is in top runs in one place only, and how
// many may be promoted.
func (a *agreement) instances(top *Resource) (unique bool, promoted int) {
	if top.Kind != Clone || len(top.Children) == 0 {
		return true, 1
	}
	clone := a.Resource([]*Resource{top})
	return clone.Unique && a.references.CanDiffer(&top.Children[0]), clone.PromotedMax
}

// ownedByFormat1 is ownership as every daemon reads it that knows format 1 only: it looks
// at what stands under no condition, and of a clone at its own blocks alone. All members
// must come to the same until they use format 2.
func (a *agreement) ownedByFormat1(path []*Resource) settings.Ownership {
	own := settings.Ownership{Unique: true, PromotedMax: 1}
	if top := path[0]; top.Kind == Clone {
		own.Unique = settings.IsTrue(Value(top.Meta, settings.GloballyUnique.Name))
		if Value(top.Meta, settings.GloballyUnique.Name) == "" {
			n, err := strconv.Atoi(Value(top.Meta, settings.CloneNodeMax.Name))
			own.Unique = err == nil && n > 1
		}
		for _, name := range append([]string{settings.PromotedMax.Name}, settings.PromotedMax.Also...) {
			if n, err := strconv.Atoi(Value(top.Meta, name)); err == nil && n > 0 {
				own.PromotedMax = n
				break
			}
		}
	}
	required := Value(a.config.ResourceDefaults, settings.Requires.Name)
	for _, r := range path { // a member follows its group unless it says otherwise
		said := Value(r.Meta, settings.Requires.Name)
		if t := a.references.Resources[r.Template]; said == "" && r.Template != "" && t != nil {
			said = Value(t.Meta, settings.Requires.Name)
		}
		required = cmp.Or(said, required)
	}
	own.Requires = settings.Requirement(required)
	return own
}
