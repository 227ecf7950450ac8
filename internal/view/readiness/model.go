package readiness

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/placement"
	"linuxha/internal/scheduler"
)

// Facts are what a forecast rests on.
type Facts struct {
	State   *cluster.State
	Now     time.Time
	Leader  string
	Deaf    map[Path]bool       // what does not work now
	Large   bool                // satellites exchange heartbeats with voters only
	Unable  map[Place]string    // why a node could not run a primitive, or call a fence device
	Holders map[string][]string // of each VRRP address
	Unfit   map[string][]string // the nodes on which an interface keeps it from being held
	// CannotTake says why a node could not take the active tie-breaker now.
	CannotTake map[string]string
	// Replicas are the reports on the copies of the databases.
	Replicas []event.Replica
	// Redefined are primitives with new parameters: that one runs on a node does not show that it can.
	Redefined map[string]bool
	// Proposed: State is that after a request, whose migrations are expected to succeed.
	Proposed bool
	// Pause is called before each run of the scheduler, so that more urgent work can go first. It may be nil.
	Pause func()
}

// Path is the way from one node to another on a link, which counts from 1.
type Path struct {
	From, To string
	Link     int
}

// Place is a primitive on a node.
type Place struct{ Resource, Node string }

// Model is a cluster that can be made to fail. It is the cluster as it will be when it has
// done what it is doing. It is not for use by several at once.
type Model struct {
	Facts
	// Pending is what the cluster is about to do to services, or does just now.
	Pending []report.Effect

	fitness *fitness.Table
	agreed  *cluster.Agreed
	config  *cluster.Config // as the scheduler gets it
	status  *cluster.Status
	survey  *scheduler.Survey
	present []string // nodes that take part
	up      map[Place]cluster.Presence
	unfit   map[Place]string // by service: why a node is only the last resort

	ways       map[string][]way // to fence each node
	addresses  []address
	links      []report.Network
	syncGroups map[string][]string
	broken     *failure                   // cables
	known      map[string][]report.Effect // by what is left to recover from
	runs       int                        // of the scheduler
}

// unable names the ban that stands for Facts.Unable in the scheduler's reasons.
const unable = "what the host lacks"

// New makes the model of a cluster that has quorum.
func New(f Facts) *Model {
	if f.Proposed && len(f.State.Agreed().Revocable()) > 0 {
		f.State = withGates(f.State, loadGates)
	}
	s := f.State
	m := &Model{Facts: f, agreed: s.Agreed(), fitness: fitness.In(s), status: placement.Status(s, f.Now), up: map[Place]cluster.Presence{}, ways: map[string][]way{}, syncGroups: s.Config.SyncGroups()}
	m.status.Quorate, m.status.Coordinator = true, f.Leader
	for i := range s.Members {
		n := &s.Members[i]
		if !n.Off() && n.State != cluster.NodeLost {
			m.present = append(m.present, n.Name)
		}
		for j := range n.History {
			id := cluster.ConfiguredID(n.History[j].ID)
			if target := s.Member(n.History[j].MigratedTo()); target != nil && cluster.InstanceOn(s, target, id).Serves() {
				continue // during maintenance, no stop follows on the source
			}
			if n.History[j].Active() {
				m.up[Place{id, n.Name}] = s.Presence(n, id)
			}
		}
		m.ways[n.Name] = m.waysTo(n.Name)
	}
	m.holdGuests()
	m.findAddresses()
	m.links = m.networks()
	m.broken = m.brokenCables()
	m.findUnfit()
	m.settle()
	return m
}

// holdGuests leaves a guest where it runs while its migration is under way or waits for another
// attempt. Either can last for hours, and until then it is that node's failure that matters.
func (m *Model) holdGuests() {
	if m.Proposed {
		return
	}
	for _, id := range m.agreed.VMs() {
		source, target := m.State.MigrationOf(id)
		for i := range m.State.Members {
			n := &m.State.Members[i]
			waits := slices.ContainsFunc(n.Declines(m.Now), func(d cluster.Decline) bool { return d.Resource == id })
			if waits && m.State.Vacates(n.Name, id) || n.Name == source && m.State.Member(target).Awaits(id) {
				m.status.Migrations = append(m.status.Migrations, cluster.Migration{Resource: id, Target: n.Name})
			}
		}
	}
}

// settle lets the cluster do what it has to by its state.
func (m *Model) settle() {
	m.config, m.known = placement.Config(m.State), map[string][]report.Effect{}
	for at := range m.Unable {
		if (m.up[at] == cluster.Absent || m.Redefined[at.Resource]) && m.agreed.ServiceOf(at.Resource) != nil {
			m.config.Locations = append(m.config.Locations, ban(unable, at))
		}
	}
	r := m.recover(&damage{survivors: m.present})
	m.Pending, m.status, m.up = r.effects(), r.statusAfter(), r.up
	m.survey = scheduler.Look(m.config, m.status, m.Now)
}

// ban keeps a primitive from a node. In truth it would be tried there, and its start would fail.
func ban(why string, at Place) cluster.Location {
	return cluster.Location{ID: why, Resource: at.Resource, Node: at.Node, Score: "-" + cluster.Infinity}
}

// withMoves returns the model of the cluster after people's moves have been replaced by others.
func (m *Model) withMoves(moves []cluster.Move) *Model {
	next, state := *m, *m.State
	state.Moves, next.State = moves, &state
	next.settle()
	return &next
}

// where returns where a service serves by up, and where its other instances are.
func (m *Model) where(v *cluster.Service, up map[Place]cluster.Presence) (on, copies []string) {
	if v.VRRP {
		return m.holder(v, up), nil
	}
	return v.Where(m.State.Members, presenceIn(up))
}

func presenceIn(up map[Place]cluster.Presence) func(*cluster.Member, string) cluster.Presence {
	return func(n *cluster.Member, part string) cluster.Presence { return up[Place{part, n.Name}] }
}

func layoutOf(up map[Place]cluster.Presence) fitness.Layout { return fitness.NewLayout(presenceIn(up)) }

// Outlook returns the state of a service once the cluster has done what it is doing.
func (m *Model) Outlook(id string) fitness.Outlook {
	return m.fitness.Outlook(m.agreed.ServiceOf(id), layoutOf(m.up))
}

// without returns the names that are not among others.
func without(names []string, others ...string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
