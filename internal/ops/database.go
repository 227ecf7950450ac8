package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/view/status"
)

// database returns the replicated primitive that the order's resource is or contains, or "".
func (c *Change) database() string {
	ids := c.env.State.Agreed().Replicated()
	if i := slices.IndexFunc(ids, c.resource().Contains); i >= 0 {
		return ids[i]
	}
	return ""
}

// changeRecord makes the build function of an order that changes a database's replication record.
func changeRecord(change func(replication.Record, string) replication.Change) func(*Change) error {
	return func(c *Change) error {
		id := c.database()
		if id == "" {
			return refusal(cluster.RefusedInvalid, "%s is not a database of a postgres block", c.order.Resource)
		}
		s := c.env.State
		x := change(s.Replicated(id), c.order.Node)
		if err := c.controlsCopy(id); err != nil && x.Kind != replication.ChangeAdopt { // hasDataToAdopt has its own refusal
			return err
		}
		if _, err := s.Replicated(id).Apply(x, s.ReplicationContext(id)); err != nil {
			return unchanged(cluster.RefusedConflict, "%v", err)
		}
		c.add(cluster.Command{Replication: &cluster.ReplicationChange{Resource: id, Change: x}})
		return nil
	}
}

// controlsCopy refuses a request that the order's node would carry out only after a maintenance.
func (c *Change) controlsCopy(id string) error {
	s, node := c.env.State, c.order.Node
	if cluster.ManagesCopy(s, node, id) {
		return nil
	}
	why := fmt.Sprintf("%s is unmanaged or in maintenance on %s; end that first", c.order.Resource, node)
	return unchanged(cluster.RefusedConflict, "%s", cmp.Or(c.leftAlone(s, node, c.resource()), why))
}

// notesLoss tells what a forced promotion gives up.
func notesLoss(c *Change) error {
	s, id := c.env.State, c.database()
	record, context := s.Replicated(id), s.ReplicationContext(id)
	loss := record.Loss(c.order.Node, context)
	if record.Verdict(context).Reason == replication.Diverged {
		c.Result.Loss = fmt.Sprintf("this continues from WAL position %s, and loses the commits of the copies that have diverged from it", loss.Kept)
		return nil
	}
	if c.Result.Loss = "this " + status.LossText(loss); len(loss.Unheard) > 0 {
		c.Result.Loss += fmt.Sprintf("; such commits are removed from %s when it returns", strings.Join(loss.Unheard, ", "))
	}
	return nil
}

// canMoveResource refuses a switchover that could not end with a promotion, and notes why any other
// move has no effect.
func canMoveResource(c *Change) error {
	id, to := c.database(), c.order.Node
	if err := leavesNoLostNode(c); err != nil {
		return err
	}
	if err := wouldMove(c); err != nil || slices.Contains(c.Result.From, to) {
		return err
	}
	if id != "" {
		if err := canSwitchOver(c, id, to); err != nil {
			return err
		}
	}
	if err := hasTwoCurrentCopies(c); err != nil || c.order.Force {
		return err
	}
	return cmp.Or(targetIsFit(c), guardMove(c))
}

// canSwitchOver refuses a target that may not become the primary, also with force.
func canSwitchOver(c *Change, id, to string) error {
	record, context := c.env.State.Replicated(id), c.env.State.ReplicationContext(id)
	fit := func(node string) bool {
		return node != record.Primary.Node && record.Fitness(node, context) > replication.Unfit
	}
	refuse := func(format string, args ...any) error {
		return unchanged(cluster.RefusedConflict, format, args...)
	}
	switch {
	case !record.IsOpen():
		return refuse("%s has no primary to switch over from; see 'ha status'", c.order.Resource)
	case to != "" && (!slices.Contains(context.Nodes, to) || slices.Contains(context.NeverPrimary, to)):
		return refuse("the configuration does not allow %s to be the primary of %s", to, c.order.Resource)
	case to != "" && !fit(to) && c.env.State.Member(to).CopyLag(id) != "":
		return refuse("%s confirms no commits of %s, because %s; let it catch up first", to, c.order.Resource, c.env.State.Member(to).CopyLag(id))
	case to != "" && !fit(to):
		return refuse("%s has no replica of %s that confirms commits; see 'ha status'", to, c.order.Resource)
	case !slices.ContainsFunc(context.Nodes, fit):
		return refuse("no replica of %s confirms commits; see 'ha status'", c.order.Resource)
	case c.Result.Problem != "":
		return refuse("%s", c.Result.Problem)
	}
	return nil
}

// keepsDatabaseUp refuses a restart while a replica is down after a failure, since a bad setting
// would break the other servers too; and one that would stop the primary without a successor.
func keepsDatabaseUp(c *Change) error {
	id := c.database()
	if id == "" {
		return nil
	}
	record, context := c.env.State.Replicated(id), c.env.State.ReplicationContext(id)
	for _, node := range context.Nodes {
		if record.IsOpen() && context.Presence[node] == replication.Idle && hasFailed(c.env.State, id) {
			return unchanged(cluster.RefusedConflict, "%s has failed on %s, and the other servers might not start again either; "+
				"fix the cause, and run 'ha resource cleanup %[1]s'", c.order.Resource, node)
		}
	}
	if c.Result.Rolling == nil && record.IsOpen() && slices.ContainsFunc(context.Nodes, func(node string) bool {
		return node != record.Primary.Node && !slices.Contains(context.NeverPrimary, node)
	}) {
		return unchanged(cluster.RefusedConflict, "no replica of %s runs that could take over (see 'ha status'); "+
			"to accept the downtime, run 'ha resource stop %[1]s' and 'ha resource start %[1]s'", c.order.Resource)
	}
	return nil
}

// keepsCommits guards a rebuild. That of an unusable copy is a repair, even if the record still lists
// the copy because no other one could confirm commits.
func keepsCommits(c *Change) error {
	s, id, node := c.env.State, c.database(), c.order.Node
	isKnownToLag := c.env.report(id, s.Replicated(id).Primary.Node).Role == replication.Primary && c.env.streamTo(id, node) == nil
	if isKnownToLag || s.OwnCopyFault(s.Member(node), id) != "" {
		c.dependOnState()
		return nil
	}
	return c.refuseOutages()
}

// streamTo returns a replica's connection as the primary has last reported it, or nil unless it works.
func (e Env) streamTo(id, node string) *replication.Stream {
	record := e.State.Replicated(id)
	for _, stream := range e.report(id, record.Primary.Node).Streams {
		if stream.Name == record.Member(node).Name(record.Epoch) && !stream.Stalled {
			return &stream
		}
	}
	return nil
}

// mostLag is how many bytes a replica may lack and still count as a successor. It fetches them while
// the database is down.
const mostLag = 64 << 20

// withNewSuccessors returns next as it will be once the copies that it frees from never_primary confirm
// commits. Only the primary's report shows whether they keep up, because the record has no such copy in a set.
func (e Env) withNewSuccessors(next *cluster.State) *cluster.State {
	supposed := *next
	supposed.Databases = slices.Clone(next.Databases)
	for i := range supposed.Databases {
		id, record := supposed.Databases[i].Resource, &supposed.Databases[i].Record
		policy := next.ReplicationContext(id).Policy
		// The former primary has to supply the WAL that they lack.
		if !record.IsOpen() || !slices.Contains(policy.Nodes, record.Primary.Node) {
			continue
		}
		written := e.report(id, record.Primary.Node).Position.Offset
		for _, node := range e.State.ReplicationContext(id).NeverPrimary {
			stream := e.streamTo(id, node)
			if stream == nil || stream.Flushed+mostLag < written || slices.Contains(policy.NeverPrimary, node) {
				continue
			}
			set := record.Set()
			set.K, set.Members = max(set.K, 1), append(slices.Clip(set.Members), record.Member(node))
			record.Sets = []replication.Set{set}
		}
	}
	return &supposed
}
