package fitness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// storageDoubt returns what a spare has left out of the inspection of a primitive's storage, if it has any.
func (t *Table) storageDoubt(m *cluster.Member, id string, agent cluster.Agent) (doubt string, hasStorage bool) {
	if !cluster.InspectsStorage(t.s, id) || cluster.InstanceOn(t.s, m, id).Serves() {
		return "", false
	}
	isMount := cluster.IsMountAgent(agent)
	r, left := cluster.StorageOn(m, id), cluster.LeftBehind(t.s, id)
	hasVolumes := agent == cluster.ContainerAgent && (r.Verified || r.Unverified != "") // Only the node knows which hold data.
	shares := isMount || hasVolumes || cluster.DataDirectories(t.s, id) != nil
	switch {
	case shares && !r.Verified && m.IsUnprepared(id):
		return "", false // that fault has the reason
	case shares && !r.Verified:
		return fmt.Sprintf("the storage of %s (%s)", id, cmp.Or(r.Unverified, "it has not been inspected")), true
	case left != nil && !isMount:
		return fmt.Sprintf("whether %s can do without %s, which a failover leaves behind", id, strings.Join(left, ", ")), true
	case !shares && agent.MayBeUnit() && !t.hasMount(t.s.Agreed().ServiceOf(id)):
		return fmt.Sprintf("the data of %s (none is declared; use --data or --no-data with 'ha protect')", id), true
	}
	return "", shares
}

// holderDoubts returns what the node that serves a primitive has found: a part of the service in which it
// cannot look for data, and the paths in the data that contain its name.
func (t *Table) holderDoubts(id string) (f Fitness) {
	const (
		rename       = "give the service a name that is the same on all nodes, and move its data to that name"
		protectOwner = "protect the unit of that program, with --data or --no-data"
	)
	for _, node := range t.s.Facts.Service(t.s.Agreed().ServiceOf(id)).On {
		m := t.s.Member(node)
		if m == nil {
			continue
		}
		r := cluster.StorageOn(m, id)
		if r.Engine != "" {
			f = append(f, doubt(Copy, id, cluster.EngineRemedy, "the data of %s (it is unknown, because %s runs its containers)", id, r.Engine))
		}
		for _, listener := range r.ForeignListeners {
			f = append(f, doubt(Copy, id, protectOwner, "the data of %s (it is unknown, because %s)", id, listener))
		}
		for _, path := range r.HostNamed {
			f = append(f, doubt(Copy, id, rename, "whether %s finds its data on another host (%s is named after %s)", id, path, node))
		}
	}
	return f
}

func (t *Table) hasMount(v *cluster.Service) bool {
	return slices.ContainsFunc(v.Parts, func(id string) bool {
		agent, _ := t.s.Config.ParamsOf(t.s.Config.FindResource(id))
		return cluster.IsMountAgent(agent)
	})
}

// dataStaysBehind finds a container, or a primitive with declared data, of whose files some are only on the departing node.
func (d departure) dataStaysBehind(id string) string {
	m := d.s.Member(d.Node)
	if m == nil || !cluster.InspectsStorage(d.s, id) {
		return ""
	}
	report := cluster.StorageOn(m, id)
	unshared := report.Unshared
	agent := d.s.Config.FindResource(id).Agent
	isContainer := agent == cluster.ContainerAgent || agent == cluster.ComposeAgent
	if !d.Purpose.restarts() && (isContainer || cluster.DataDirectories(d.s, id) != nil) {
		unshared = slices.Concat(unshared, report.LocalData)
	}
	if len(unshared) == 0 {
		return ""
	}
	return fmt.Sprintf("the data of %s in %s is only on %s, and would stay behind", id, strings.Join(unshared, ", "), d.Node)
}

// diskIsHeld finds a mount whose provider could not follow it without the end of a foreign process.
func (d departure) diskIsHeld(id string) string {
	m := d.s.Member(d.Node)
	if m == nil || d.Purpose.restarts() || !cluster.InspectsStorage(d.s, id) {
		return ""
	}
	openers := cluster.StorageOn(m, id).Openers
	if openers == nil {
		return ""
	}
	return fmt.Sprintf("the device of %s on %s is held open by %s, and could not be released; make that close it", id, d.Node, strings.Join(openers, ", "))
}

// isPathCheck reports whether the failure is that of a path check, which a full disk never causes.
func (x Situation) isPathCheck() bool {
	checks := x.State.Config.ChecksOf(x.State.Config.FindResource(x.Resource))
	return slices.ContainsFunc(checks, func(c cluster.Check) bool { return c.Path != "" && cluster.CheckKey(c) == x.Check })
}

// UnusableCopy returns why the agent of a promotable clone does not trust the copy on m, or "".
// Without a primary there is no verdict, because agents then rate the copies by other rules.
func (t *Table) UnusableCopy(m *cluster.Member, id string) string {
	v := t.s.Agreed().ServiceOf(id)
	if v == nil || !v.Promotable || t.s.Agreed().IsReplicated(id) {
		return ""
	}
	instance := cluster.InstanceOn(t.s, m, id)
	if !instance.Serves() || !t.s.Facts.Service(v).Serving() {
		return ""
	}
	text := t.s.PromotionScore(id, m.Name)
	score, primary := settings.ScoreOr(text, 0), instance.Promoted
	upToDate, connected, isDRBD := t.drbdScores(id)
	fences := func(l cluster.Location) bool { return cluster.IsDRBDFence(l) && l.Resource == v.ID }
	switch {
	case !isDRBD && !primary && score < 0:
		return "cannot be promoted: its agent has set the score " + text
	case !isDRBD:
	case score < upToDate:
		return "is outdated, inconsistent or without a disk"
	case primary:
	case slices.ContainsFunc(t.s.Config.Locations, fences):
		return "is outdated: DRBD has fenced it"
	case score < connected && t.hasTwoCopies(v): // with more, the unknown peer may be another replica
		return "is not connected to the primary"
	}
	return ""
}

// UnfitReplica returns what is wrong with a node's unpromoted copy of a service that its agent replicates, or "".
func (t *Table) UnfitReplica(v *cluster.Service, node string) string {
	isDatabase := slices.ContainsFunc(v.Parts, t.s.Agreed().IsReplicated)
	if !v.Promotable || isDatabase || slices.Contains(t.s.Facts.Service(v).On, node) {
		return ""
	}
	return t.Faults(v, node).only(Copy).Reason()
}

// handlerFault returns why DRBD would refuse to promote the copy on m after the primary's crash, or "".
func (t *Table) handlerFault(m *cluster.Member, id string) string {
	why := cluster.DRBDOn(m, id).HandlerFault
	if why == "" || t.s.Presence(m, id) == cluster.Primary {
		return ""
	}
	return "could not be promoted without its peer: " + why
}

// drbdScores returns what DRBD's agent gives to an up-to-date disk, and to one that also knows all its peers.
func (t *Table) drbdScores(id string) (upToDate, connected int, isDRBD bool) {
	r := t.s.Config.FindResource(id)
	agent, _ := t.s.Config.ParamsOf(r)
	upToDate, connected = 1000, 10000
	if scores := strings.Fields(t.s.Config.Param(r, "adjust_master_score")); len(scores) == 4 {
		upToDate, connected = settings.ScoreOr(scores[2], upToDate), settings.ScoreOr(scores[3], connected)
	}
	return upToDate, connected, cluster.IsDRBDAgent(agent)
}

func (t *Table) hasTwoCopies(v *cluster.Service) bool {
	return len(t.s.Members) == 2 || cluster.Value(t.s.Config.FindResource(v.ID).Meta, settings.CloneMax.Name) == "2"
}
