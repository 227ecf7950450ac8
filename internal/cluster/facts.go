package cluster

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Facts are what decisions need to know of the past. Apply keeps them, and unlike events and the
// availability history they do not expire. They are stored from FormatFacts on; legacy.go derives
// them from an older snapshot.
type Facts struct {
	Services     []*ServiceFacts `json:"services,omitempty"`      // by name
	Nodes        []*NodeFacts    `json:"nodes,omitempty"`         // by name
	FalseReports []FalseReport   `json:"false_reports,omitempty"` // oldest first
	Drill        *Drill          `json:"drill,omitempty"`         // the newest, without its outage
	LastEvent    time.Time       `json:"last_event,omitzero"`
}

// NodeFacts are the facts of one node. They are no part of its Member, because a replacement is
// recorded before the host is admitted.
type NodeFacts struct {
	Name string `json:"name"`

	// Fenced is its last fencing, unless that device was redefined since. It is Proven if it says
	// something about the host that has this name now.
	Fenced *FenceProof `json:"fenced,omitempty"`
	Proven bool        `json:"proven,omitempty"`
	// Replaced is when a new host took this name, and Survived when a device left it running. Both
	// last until it returns from a later fencing, that of TestedBoot.
	Replaced   time.Time `json:"replaced,omitzero"`
	Survived   time.Time `json:"survived,omitzero"`
	TestedBoot string    `json:"tested_boot,omitempty"`
	// Boots counts the boots of each node during the open fencing of this one.
	Boots map[string]int `json:"boots,omitempty"`
	// WatchdogWaited: it counts as off only because its watchdog's waiting time has passed.
	WatchdogWaited bool `json:"watchdog_waited,omitempty"`

	Problems []HostProblem `json:"problems,omitempty"` // open ones, oldest first
	Crashes  []Crashes     `json:"crashes,omitempty"`
}

// retire drops the facts of a node that is no member. Its fencing still shows how long that device takes.
func (n *NodeFacts) retire() { *n = NodeFacts{Name: n.Name, Fenced: n.Fenced, Replaced: n.Replaced} }

// Service returns the facts of a service, which may be nil. They are zero if there are none.
func (f *Facts) Service(v *Service) ServiceFacts {
	if v == nil {
		return ServiceFacts{}
	}
	return f.service(v.ID)
}

func (f *Facts) service(name string) ServiceFacts {
	if i, found := f.findService(name); found {
		return *f.Services[i]
	}
	return ServiceFacts{}
}

// Node returns the facts of a node. They are zero if there are none.
func (f *Facts) Node(name string) NodeFacts {
	if i, found := f.findNode(name); found {
		return *f.Nodes[i]
	}
	return NodeFacts{}
}

func (f *Facts) findService(name string) (int, bool) {
	return slices.BinarySearchFunc(f.Services, name, func(x *ServiceFacts, name string) int { return strings.Compare(x.Name, name) })
}

func (f *Facts) findNode(name string) (int, bool) {
	return slices.BinarySearchFunc(f.Nodes, name, func(x *NodeFacts, name string) int { return strings.Compare(x.Name, name) })
}

// editNode returns the facts of a node for changing.
func (f *Facts) editNode(name string) *NodeFacts {
	i, found := f.findNode(name)
	if f.Nodes = slices.Clone(f.Nodes); !found {
		f.Nodes = slices.Insert(f.Nodes, i, &NodeFacts{Name: name})
	}
	f.Nodes[i] = new(*f.Nodes[i])
	return f.Nodes[i]
}

// editService returns the facts of a service for changing.
func (a *applier) editService(name string) *ServiceFacts {
	f := &a.s.Facts
	if !a.ownServices { // one entry may change thousands
		f.Services, a.ownServices = slices.Clone(f.Services), true
	}
	i, found := f.findService(name)
	if !found {
		f.Services = slices.Insert(f.Services, i, &ServiceFacts{Name: name})
	}
	f.Services[i] = new(*f.Services[i])
	return f.Services[i]
}

// withEntry returns a copy of m in which key has a value.
func withEntry[V any](m map[string]V, key string, value V) map[string]V {
	out := make(map[string]V, len(m)+1)
	maps.Copy(out, m)
	out[key] = value
	return out
}

// learn takes the fact that an Event command carries in its details. Nodes report in that form
// because every released version can apply it.
func (f *Facts) learn(e *Event, at time.Time) {
	switch {
	case e.Details[problemCode] != "":
		f.noteProblem(e, at)
	case e.Details[FalseReportDigest] != "":
		f.noteFalseReport(e, at)
	case e.isReplacement():
		n := f.editNode(e.Node)
		n.Replaced, n.Proven, n.TestedBoot = at, false, ""
	case e.Stage == "fence" && f.Node(e.Node).Fenced != nil: // its true duration, before FormatSuspects
		n := f.editNode(e.Node)
		n.Fenced = &FenceProof{n.Fenced.Time, n.Fenced.Device, e.Took}
	}
}
