package cluster

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"linuxha/internal/cluster/replication"
)

// ReplicationChange changes the record of a replicated resource (FormatReplication).
type ReplicationChange struct {
	Resource string             `json:"resource"`
	Change   replication.Change `json:"change,omitzero"`
	// From is the author of a change that is not an administrator's: the node that it is about.
	From Incarnation `json:"from,omitzero"`
	By   string      `json:"by,omitempty"` // the administrator
	// Doubt, in place of Change, says that the log may lack entries. It names the cause, a lineage
	// or a boot, and has no effect twice in a row.
	Doubt string `json:"doubt,omitempty"`
	// Forget, in place of Change, deletes the record of a resource that was removed (FormatForget).
	Forget bool `json:"forget,omitempty"`
	// Halted, in place of Change, is the primary's new value for Database.Halted (FormatHalts).
	Halted *string `json:"halted,omitempty"`
	// Refuses goes with Halted; see Database.
	Refuses bool `json:"refuses,omitempty"`
}

func (a *applier) replicationChange(c *ReplicationChange) *Rejection {
	if c.Forget {
		return a.forgetDatabase(c)
	}
	if !a.s.Agreed().IsReplicated(c.Resource) {
		return reject(RefusedNotFound, "there is no replicated resource %s", c.Resource)
	}
	d := a.s.Database(c.Resource)
	if c.Halted != nil {
		return a.reportHalt(c, d)
	}
	if c.Doubt != "" {
		if d.DoubtCause != c.Doubt {
			d.DoubtCause = c.Doubt
			a.putDatabase(d, d.Record.Doubt())
		}
		return nil
	}
	if m := a.s.Member(c.Change.Node); !c.Change.ByAdministrator() && (m == nil || m.Incarnation != c.From) {
		return reject(RefusedConflict, "%s: the change does not come from the newest incarnation of %s", c.Resource, c.Change.Node)
	}
	if c.Change.Kind == replication.ChangeAdopt {
		if r := a.s.UnlessStopped(c.Resource); r != nil {
			return r
		}
	}
	next, err := d.Record.Apply(c.Change, a.s.ReplicationContext(c.Resource))
	switch {
	case errors.Is(err, replication.ErrOutdated):
		return reject(RefusedConflict, "%s: %v", c.Resource, err)
	case err != nil:
		return reject(RefusedUnsafe, "%s: %v", c.Resource, err)
	}
	a.changeEvent(c, next)
	a.putDatabase(d, next)
	return nil
}

// RefusesToForget returns why the record of a replicated resource cannot be deleted, or nil.
func (s *State) RefusesToForget(id string) *Rejection {
	switch {
	case s.Agreed().IsReplicated(id):
		return reject(RefusedConflict, "%s is still configured: remove its postgres block first", id)
	case s.databaseIndex(id) < 0:
		return reject(RefusedNotFound, "the cluster has no record of %s", id)
	}
	return s.UnlessStopped(id)
}

// UnlessStopped refuses what is safe only while no server of a replicated resource can be running.
func (s *State) UnlessStopped(id string) *Rejection {
	for _, g := range s.GrantsOf(id) {
		return reject(RefusedConflict, "%s may still be running on %s: wait until it has stopped", id, g.Holders[0].Node)
	}
	return nil
}

// forgetDatabase frees a name for another database.
func (a *applier) forgetDatabase(c *ReplicationChange) *Rejection {
	if r := a.s.RefusesToForget(c.Resource); r != nil {
		return r
	}
	i := a.s.databaseIndex(c.Resource)
	a.s.Databases = slices.Delete(slices.Clone(a.s.Databases), i, i+1)
	a.event(Event{Kind: "resource", Severity: "warning", Resource: c.Resource, Text: fmt.Sprintf("%s deletes the record of %s; its data stays on the nodes", c.By, c.Resource)})
	return nil
}

// changeEvent logs the changes that an administrator should know of.
func (a *applier) changeEvent(c *ReplicationChange, next replication.Record) {
	node := c.Change.Node
	e := Event{Kind: "resource", Resource: c.Resource, Node: node}
	switch set := next.Set(); c.Change.Kind {
	case replication.ChangeFound:
		e.Text = fmt.Sprintf("%s begins with the data on %s, system identifier %s", c.Resource, node, next.System)
	case replication.ChangeRebuild:
		e.Text = fmt.Sprintf("%s rebuilds the replica of %s on %s", c.By, c.Resource, node)
		if !c.From.IsZero() {
			e.Severity, e.Text = "warning", fmt.Sprintf("the replica of %s on %s cannot follow the primary, and is rebuilt", c.Resource, node)
		}
	case replication.ChangeAccept:
		e.Severity, e.Text = "warning", fmt.Sprintf("%s lets %s be promoted on %s although newer commits may exist elsewhere", c.By, c.Resource, node)
	case replication.ChangeAdopt:
		e.Severity, e.Text = "warning", fmt.Sprintf("%s replaces the database of %s with the data on %s", c.By, c.Resource, node)
	case replication.ChangeWaited:
		unheard := a.s.Replicated(c.Resource).Verdict(a.s.ReplicationContext(c.Resource)).Needed
		if len(unheard) == 0 { // another node has reported it first
			return
		}
		e.Severity, e.Text = "warning", fmt.Sprintf("%s continues without an answer from %s after %v", c.Resource, strings.Join(unheard, ", "), replication.AnswerWait)
	case replication.ChangePropose:
		if set.K <= len(set.Members) {
			return
		}
		e.Severity, e.Text = "error", fmt.Sprintf("commits of %s wait: %d replicas must confirm them, and %d can", c.Resource, set.K, len(set.Members))
	case replication.ChangeSettle:
		e.Text = fmt.Sprintf("commits of %s are confirmed by %d of: %s", c.Resource, set.K, strings.Join(set.Nodes(), ", "))
		if set.K == 0 {
			e.Severity, e.Text = "warning", fmt.Sprintf("no replica confirms the commits of %s: only %s has them", c.Resource, node)
		}
	default:
		return
	}
	a.event(e)
}

// putDatabase stores d with a new record.
func (a *applier) putDatabase(d Database, next replication.Record) {
	if d.Record.IsOpen() && !next.IsOpen() {
		d.Closed, d.Halted, d.Refuses = a.time, "", false
	}
	if next.Epoch != d.Record.Epoch {
		d.Recovering = false
	}
	if len(d.Record.Answers) == 0 && len(next.Answers) > 0 && a.s.FormatInUse() >= FormatDatabaseCare {
		d.Answered = a.time
	}
	if a.s.FormatInUse() >= FormatDatabaseHosts {
		d.FailedPromotions = countPromotions(d, next)
	}
	d.Record = next
	a.s.Databases = slices.Clone(a.s.Databases)
	if i := a.s.databaseIndex(d.Resource); i >= 0 {
		a.s.Databases[i] = d
	} else {
		a.s.Databases = append(a.s.Databases, d)
	}
}

// noteNewHost follows a join with a token.
func (a *applier) noteNewHost(node string) {
	if a.s.FormatInUse() < FormatDatabaseHosts {
		return
	}
	for _, d := range a.s.Databases {
		a.putDatabase(d, replication.WithNewHost(d.Record, node))
	}
}

// openEpoch goes with the grant of the promoted role, which it refuses unless the node's copy holds
// every acknowledged commit.
func (a *applier) openEpoch(id, node string) *Rejection {
	if !a.s.Agreed().IsReplicated(id) {
		return nil
	}
	d := a.s.Database(id)
	next, err := d.Record.Open(node, a.s.ReplicationContext(id))
	if err != nil {
		return reject(RefusedUnsafe, "grant of %s to %s as promoted: %v", id, node, err)
	}
	a.putDatabase(d, next)
	return nil
}

// followDatabases brings the records up to date after a command has been applied.
func (a *applier) followDatabases(c *Command) {
	for _, d := range a.s.Databases {
		next, primary := d.Record, d.Record.Primary.Node
		if next.IsOpen() && (!a.s.keepsPromotedRole(d.Resource, primary) || a.s.endsPrimary(c, d.Resource, primary)) {
			d, next = a.notePrimaryCrash(d), next.Close()
		}
		if a.s.Agreed().IsReplicated(d.Resource) {
			next = next.Observe(a.s.ReplicationContext(d.Resource))
		} else {
			next = next.Doubt() // until the resource is added again, its copies may be promoted by hand
		}
		if !reflect.DeepEqual(d.Record, next) {
			a.putDatabase(d, next)
		}
	}
}

// keepsPromotedRole reports whether a node has the grant, and is not being fenced. A suspect keeps
// it, so that its return costs no failover.
func (s *State) keepsPromotedRole(id, node string) bool {
	m, g := s.Member(node), s.GrantFor(id, node)
	if m == nil || g == nil || g.Role != GrantPromoted {
		return false
	}
	return s.OpenFencing(node) == nil && !s.LossIsFinal(m)
}

// endsPrimary reports whether c shows that the server on a node has failed, or is no longer the one
// that was promoted. The grant may outlast that, but a second promotion needs a new epoch. A
// failure counts only where a recovery follows: otherwise the seals would just block the commits.
func (s *State) endsPrimary(c *Command, id, node string) bool {
	if h := c.History; h != nil && h.Incarnation.Node == node && ConfiguredID(h.Resource) == id {
		e := &h.Entry
		if e.Status == StatusCancelled {
			return false
		}
		replacesServer := e.Operation == "start" || e.Operation == "stop" || e.Operation == "demote"
		isRecovered := (e.Failed() || e.FoundDown()) && s.Steers(node, id)
		return replacesServer || isRecovered
	}
	if r := c.Report; r != nil && r.Incarnation.Node == node {
		return !slices.ContainsFunc(r.Running, func(x Running) bool { return x.Resource == id && x.Role == GrantPromoted })
	}
	return false
}

// reportHalt stores what a primary says about its commits.
func (a *applier) reportHalt(c *ReplicationChange, d Database) *Rejection {
	if m := a.s.Member(d.Record.Primary.Node); !d.Record.IsOpen() || m == nil || m.Incarnation != c.From {
		return reject(RefusedConflict, "%s: the report does not come from its primary", c.Resource)
	}
	d.Halted, d.Refuses = Shortened(*c.Halted), c.Refuses
	a.putDatabase(d, d.Record)
	return nil
}
