package ops

import (
	"cmp"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/policy/fitness"
	"linuxha/internal/policy/placement"
)

func move(c *Change) error {
	s, r, o := c.env.State, c.resource(), &c.order
	if s.Restarting(r.ID) {
		return refusal(cluster.RefusedConflict, "a restart is in progress in the service of %s: run 'ha wait', then try again", r.ID)
	}
	if o.Force && o.Node == "" {
		return refusal(cluster.RefusedInvalid, "--force needs the node: ha resource move %s NODE --force", r.ID)
	}
	c.Result.Addresses = c.addressesToMove()
	moved := c.Result.Addresses
	if moved == nil {
		moved = []string{r.ID}
	}
	for _, id := range moved {
		for _, node := range placeOf(s, s.Config.FindResource(id)) {
			if !slices.Contains(c.Result.From, node) {
				c.Result.From = append(c.Result.From, node)
			}
		}
	}
	from, away := c.Result.From, ""
	switch {
	case o.Node != "":
	case len(from) == 1:
		away = from[0]
	case c.Result.Addresses != nil && len(from) == 0:
		return refusal(cluster.RefusedInvalid, "no node holds an address of %s, so there is nothing to move; 'ha explain %[1]s' shows why", r.ID)
	case c.Result.Addresses != nil:
		return refusal(cluster.RefusedInvalid, "%d nodes hold an address of %s; specify where it should go: ha resource move %[2]s NODE", len(from), r.ID)
	default:
		return refusal(cluster.RefusedInvalid, "%s runs on %d nodes; specify where it should go: ha resource move %[1]s NODE", r.ID, len(from))
	}
	told := &cluster.Move{Resource: r.ID, Node: o.Node, Away: away}
	if slices.Contains(from, o.Node) && (len(from) == 1 || c.Result.Addresses == nil) {
		told.Away = o.Node // what applying the move makes of it
	}
	c.audit = func(*client.Order) string { return moveText(told) }
	c.replacePreferences(moved)
	c.replaceMoves(moved)
	for _, id := range moved {
		if err := c.addMove(cluster.Move{Resource: id, Node: o.Node, Away: away}); err != nil {
			return err
		}
	}
	c.Result.Unchanged = len(c.Request.Commands) == 0
	return nil
}

// addressesToMove returns the virtual IPs that decide where the clients of the order's resource go, or
// nil if it moves itself. A clone that runs on every node can only pass its addresses on.
func (c *Change) addressesToMove() []string {
	s, r := c.env.State, c.resource()
	if s.Config.UsesVRRP(r) {
		return []string{r.ID}
	}
	n := cluster.NamedServiceOf(s, r.ID)
	if n == nil || !n.Main.IsPlainClone() || r.ID != n.Name {
		return nil
	}
	clone := s.Config.At(c.env.Now).Resource([]*cluster.Resource{s.Config.FindResource(n.Main.ID)})
	on, to := runsOn(s, r), c.order.Node
	movesInstance := to == "" && len(on) == 1 || to != "" && !slices.Contains(on, to)
	if clone.CloneMax >= 0 && movesInstance {
		return nil
	}
	var addresses []string
	for _, v := range n.Addresses {
		if !v.Stopped {
			addresses = append(addresses, v.ID)
		}
	}
	return addresses
}

// placeOf returns the nodes that a move takes a resource from: the holder of a VRRP address, and the
// primary of a promotable clone.
func placeOf(s *cluster.State, r *cluster.Resource) []string {
	if s.Config.UsesVRRP(r) {
		speakers, _ := s.Serving(s.Agreed().ServiceOf(r.ID))
		return slices.DeleteFunc(speakers, func(node string) bool { return !s.Member(node).HoldsAddress(r.ID) })
	}
	if primaries := s.PromotedOn(r); len(primaries) > 0 {
		return primaries
	}
	return runsOn(s, r)
}

// addMove adds the command of a move. A VRRP address that is on its target already needs none, but
// an earlier move must not take it away.
func (c *Change) addMove(m cluster.Move) error {
	s := c.env.State
	if cluster.MovesSpeakers(s, m) {
		if slices.Equal(placeOf(s, s.Config.FindResource(m.Resource)), []string{m.Node}) {
			for _, earlier := range s.Moves {
				if earlier.Resource == m.Resource {
					c.add(cluster.Command{MoveDone: &earlier})
				}
			}
			return nil
		}
		if err := c.canElect(m); err != nil {
			return err
		}
	}
	c.add(cluster.Command{Move: &m})
	return nil
}

// canElect refuses the move of a VRRP address unless the election would give it to a target, and leave it there.
func (c *Change) canElect(m cluster.Move) error {
	s := c.env.State
	group := electedWith(s, m.Resource)
	if err := c.mayStopSpeakers(m.Resource, group); err != nil {
		return err
	}
	holders := placeOf(s, s.Config.FindResource(m.Resource))
	if len(holders) == 0 {
		return unchanged(cluster.RefusedConflict, "no node holds %s; 'ha explain %[1]s' shows why", m.Resource)
	}
	var reasons []string
	for i := range s.Members {
		node := &s.Members[i]
		if !placement.IsTarget(s, m, node) {
			continue
		}
		why := ""
		for _, address := range group {
			why = cmp.Or(why, c.cannotHold(address, node))
		}
		if why == "" {
			return nil
		}
		reasons = append(reasons, why)
	}
	why := cmp.Or(strings.Join(reasons, "; "), "there is no other node")
	return unchanged(cluster.RefusedConflict, "%s stays on %s: %s", m.Resource, strings.Join(holders, ", "), why)
}

// electedWith returns a VRRP address, and the others of its sync group that are not stopped.
func electedWith(s *cluster.State, id string) []*cluster.Service {
	group := []*cluster.Service{s.Agreed().ServiceOf(id)}
	for _, other := range s.Config.SyncGroups()[id] {
		if v := s.Agreed().ServiceOf(other); other != id && !v.Stopped {
			group = append(group, v)
		}
	}
	return group
}

// mayStopSpeakers refuses a move unless stopping speakers for a moment decides the election of the group.
func (c *Change) mayStopSpeakers(id string, group []*cluster.Service) error {
	s := c.env.State
	byBan := "to take it off a node, run 'ha resource ban " + id + " NODE', and later 'ha resource clear " + id + "'"
	if s.FormatInUse() < cluster.FormatVRRPMoves {
		return refusal(cluster.RefusedInvalid, "%s can be moved only when all nodes are upgraded; %s", id, byBan)
	}
	for _, v := range group {
		r := s.Config.FindResource(v.ID)
		if preempts, _ := settings.AgentBool(s.Config.Param(r, "vrrp_preempt")); preempts {
			return refusal(cluster.RefusedInvalid, "%s is not moved: with vrrp_preempt, the node with the highest vrrp_priority would take it back; %s", id, byBan)
		}
		if followed := s.Config.Param(r, cluster.FollowsParam); followed != "" {
			return refusal(cluster.RefusedInvalid, "%s is not moved: it follows %s, whose holder would take it back; move that address, or %s", id, followed, byBan)
		}
		// The speaker of a node in maintenance cannot be stopped, and may win.
		speakers, _ := s.Serving(v)
		for _, node := range speakers {
			if why := c.leftAlone(s, node, r); why != "" {
				return unchanged(cluster.RefusedConflict, "%s", why)
			}
		}
	}
	return nil
}

// cannotHold says why a node could not serve the clients of a VRRP address, or returns "". --force does
// not override that, because the healthy nodes would win the address back at once.
func (c *Change) cannotHold(address *cluster.Service, m *cluster.Member) string {
	s := c.env.State
	served, balanced := s.Behind(address.ID)
	runs := func(v *cluster.Service) bool {
		on, _ := s.Serving(v)
		return slices.Contains(on, m.Name)
	}
	table := fitness.In(s)
	fault := cmp.Or(table.Faults(address, m.Name).Reason(), table.Faults(served, m.Name).Reason())
	switch {
	case s.IsWitness(m):
		return m.Name + " is a witness"
	case m.State != cluster.NodeOnline:
		return m.Name + " is not online"
	case s.Standby(m.Name):
		return m.Name + " is in standby"
	case fault != "":
		return m.Name + " is unfit: " + fault
	case served != nil && !balanced && !runs(served):
		return cluster.ServiceName(s, served.ID) + " does not run on " + m.Name
	case !runs(address):
		return m.Name + " takes no part in its election (see 'ha explain " + address.ID + "')"
	case !placement.CanKeep(s, address, m.Name):
		return cluster.ServiceName(s, address.ID) + " is about to stop on " + m.Name
	}
	return ""
}

// canMove refuses a move that would fail or cause an outage, and notes why any other has no effect.
func canMove(c *Change) error {
	if c.Result.Addresses == nil {
		return canMoveResource(c)
	}
	s := c.env.State
	for _, id := range c.Result.Addresses {
		if r := s.Config.FindResource(id); !s.Config.UsesVRRP(r) {
			if err := c.canMoveAddress(r); err != nil {
				return err
			}
		}
	}
	if c.order.Force || !c.Elects() {
		return nil
	}
	return guardMove(c)
}

// canMoveAddress guards the move of one of a service's addresses, as if the order had named it.
func (c *Change) canMoveAddress(r *cluster.Resource) error {
	named, from := c.order.Resource, c.Result.From
	defer func() { c.order.Resource, c.Result.From = named, from }()
	c.order.Resource, c.Result.From = r.ID, placeOf(c.env.State, r)
	return canMoveResource(c)
}

// Elects reports whether the order moves a VRRP address. Its next state has stopped speakers, but
// lasts only for a moment.
func (c *Change) Elects() bool {
	return slices.ContainsFunc(c.Request.Commands, func(x cluster.Command) bool {
		return x.Move != nil && cluster.MovesSpeakers(c.env.State, *x.Move)
	})
}

// asElections replaces the stops of speakers by the move of the address that they cause.
func (c *Change) asElections(moves []client.PlanMove) []client.PlanMove {
	s := c.env.State
	var out []client.PlanMove
	for _, m := range moves {
		v := s.Agreed().ServiceOf(m.Instance)
		switch {
		case m.What != "stop" || v == nil || !v.VRRP:
			out = append(out, m)
		case s.Member(m.From[0]).HoldsAddress(v.ID):
			to := cmp.Or(c.order.Node, "another node")
			out = append(out, client.PlanMove{What: "move", Instance: v.ID, From: m.From, To: to, Role: "Started", Reason: "by a VRRP election"})
		}
	}
	return out
}

// replaceMoves ends the earlier moves of the resources that must move too, which would defeat this one.
func (c *Change) replaceMoves(ids []string) {
	s := c.env.State
	var together []*cluster.Service
	for _, id := range ids {
		together = append(together, cluster.MovesWith(s, s.Agreed().ServiceOf(id))...)
	}
	for _, m := range s.Moves {
		if m.Stays() && !slices.Contains(ids, m.Resource) && slices.Contains(together, s.Agreed().ServiceOf(m.Resource)) {
			c.add(cluster.Command{MoveDone: &m})
		}
	}
}

// replacePreferences removes what an earlier move by Pacemaker's tools has left, which would defeat
// this one. Bans stay: a move that fails must not open a node that an administrator has excluded.
func (c *Change) replacePreferences(ids []string) {
	change := editing(c.env.State)
	for _, id := range ids {
		c.Result.Constraints = append(c.Result.Constraints, config.ClearPreferences(&change.Config, id)...)
	}
	if len(c.Result.Constraints) > 0 {
		change.Note = "a move replaces " + strings.Join(c.Result.Constraints, ", ")
		c.add(cluster.Command{Config: change})
	}
}
