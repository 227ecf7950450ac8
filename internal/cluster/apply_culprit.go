package cluster

import (
	"fmt"
	"reflect"
	"slices"
	"time"
)

// Culprit is a resource whose failure got a node fenced, most often because it failed to stop. The same
// mistake would get one node after another fenced, so no further node is fenced for it. If it fails to
// stop again, it is blocked on all nodes until an administrator cleans it up or changes its definition
// (SAFETY.md#mistakes).
type Culprit struct {
	Resource string    `json:"resource"`
	Fenced   string    `json:"fenced"` // the node; "": no device could, so it was blocked at once
	Since    time.Time `json:"since"`
	Blocked  string    `json:"blocked,omitempty"` // the node where it could not be stopped again, "" none yet
}

// culpritHolds is how long a node that was fenced for a resource protects the others
// from that: what fails again a day later has another cause.
const culpritHolds = 24 * time.Hour

// Culprit returns what is remembered of a resource that a node was fenced for, or nil.
func (s *State) Culprit(resource string) *Culprit {
	for i := range s.Culprits {
		if s.Culprits[i].Resource == resource {
			return &s.Culprits[i]
		}
	}
	return nil
}

// blame notes for whose failure a node is fenced. It is refused where all of them have
// cost another one already.
func (a *applier) blame(c *FenceBegin) *Rejection {
	if len(c.For) == 0 || a.s.Member(c.Target.Node).State == NodeLost { // lost is reason enough
		return nil
	}
	var news []Culprit
	for _, resource := range c.For {
		if known := a.s.Culprit(resource); known == nil || known.Blocked == "" && a.time.Sub(known.Since) >= culpritHolds {
			news = append(news, Culprit{Resource: resource, Fenced: c.Target.Node, Since: a.time})
		}
	}
	if len(news) == 0 {
		known := a.s.Culprit(c.For[0])
		return reject(RefusedConflict, "%s is not fenced for %s: %s was already", c.Target.Node, known.Resource, known.Fenced)
	}
	for _, n := range news {
		a.acquit(n.Resource)
		a.s.Culprits = append(a.s.Culprits, n)
		for i := range a.s.Members { // where it had failed as well, meanwhile
			if m := &a.s.Members[i]; m.Name != c.Target.Node && !m.Off() && m.CannotStop(n.Resource) {
				a.stopFailed(m, n.Resource)
			}
		}
	}
	return nil
}

// Block names the resources for whose failure a node would be fenced, if a device could.
type Block struct {
	Target Incarnation `json:"target"`
	For    []string    `json:"for"`
}

// block gives up those resources, so that all others need not wait for that fencing.
func (a *applier) block(c *Block) *Rejection {
	m := a.s.Member(c.Target.Node)
	if m == nil || m.Incarnation != c.Target || m.Off() {
		return reject(RefusedConflict, "that life of %s is over", c.Target.Node)
	}
	for _, resource := range c.For {
		if a.s.Culprit(resource) == nil {
			a.s.Culprits = append(slices.Clip(a.s.Culprits), Culprit{Resource: resource, Since: a.time})
			a.stopFailed(m, resource)
		}
	}
	return nil
}

// unblock ends such blocks on a node that has nothing left: that is all a fencing would have done.
func (a *applier) unblock(m *Member) {
	for _, known := range a.s.Culprits {
		if known.Fenced == "" && known.Blocked == m.Name && len(m.History) == 0 {
			a.acquit(known.Resource)
		}
	}
}

// CannotStop tells whether a resource has failed to stop on m.
func (m *Member) CannotStop(resource string) bool {
	return slices.ContainsFunc(m.History, func(h ResourceHistory) bool {
		return ConfiguredID(h.ID) == resource && slices.ContainsFunc(h.Operations, func(e HistoryEntry) bool { return e.Operation == "stop" && e.Failed() })
	})
}

// acquit forgets that a resource has cost a node.
func (a *applier) acquit(resource string) {
	a.s.Culprits = slices.DeleteFunc(slices.Clone(a.s.Culprits), func(c Culprit) bool { return c.Resource == resource })
}

// stopFailed blocks a resource that a node was fenced for already.
func (a *applier) stopFailed(m *Member, resource string) {
	known := a.s.Culprit(resource)
	switch {
	case known == nil || known.Blocked != "":
		return
	case a.time.Sub(known.Since) >= culpritHolds:
		a.acquit(resource)
		return
	}
	culprits := slices.Clone(a.s.Culprits)
	blocked := &culprits[slices.IndexFunc(culprits, func(c Culprit) bool { return c.Resource == resource })]
	blocked.Blocked = m.Name
	a.s.Culprits = culprits
	// Released versions store this text too, so rewording it needs a new format.
	a.event(Event{Kind: "alarm", Severity: "error", Node: m.Name, Resource: resource, Text: blocked.Text() + "; mend what keeps it from stopping, then: ha resource cleanup " + blocked.Resource})
}

// Text says why a resource is blocked.
func (c *Culprit) Text() string {
	if c.Fenced == "" {
		return fmt.Sprintf("%s is blocked: after its failure %s would have to be fenced or rebooted, and no device can do that", c.Resource, c.Blocked)
	}
	return fmt.Sprintf("%s is blocked: it could not be stopped on %s, after %s had been fenced for it", c.Resource, c.Blocked, c.Fenced)
}

// cleanedUp acquits the resources that an administrator has cleaned up, once no failed stop is left.
func (a *applier) cleanedUp(c *HistoryForget) {
	a.cleanUpDevice(c.Resource)
	a.cleanUpStorage(c)
	a.cleanUpProjects(c)
	a.cleanUpReports(c)
	for _, known := range a.s.Culprits {
		left := slices.ContainsFunc(a.s.Members, func(m Member) bool { return !m.Off() && m.CannotStop(known.Resource) })
		if matchesResource(known.Resource, c.Resource) && !left {
			a.acquit(known.Resource)
		}
	}
}

// redefined cleans up what has cost a node and has another definition now: that may
// be what was to be mended.
func (a *applier) redefined(old *Config) {
	for _, known := range a.s.Culprits {
		now := a.s.Config.FindResource(known.Resource)
		if now == nil || reflect.DeepEqual(now, old.FindResource(known.Resource)) {
			continue
		}
		if known.Blocked != "" {
			a.forget(&HistoryForget{Resource: known.Resource, Failcount: true})
		}
		a.acquit(known.Resource)
	}
}
