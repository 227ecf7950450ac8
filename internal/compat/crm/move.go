package crm

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
)

func banID(resource, node string) string {
	return cluster.Hold{Resource: resource, Node: node}.Constraint()
}

func preferID(resource string) string { return "cli-prefer-" + resource }

// dropLocations removes the location constraints with these ids.
func dropLocations(constraints *cib.Tree, ids ...string) {
	for _, e := range slices.Clone(constraints.Children) {
		if e.Name == "rsc_location" && slices.Contains(ids, e.Get("id")) {
			e.Remove()
		}
	}
}

// namesNode reports whether a constraint is for a node. One with a lifetime names it in a rule.
func namesNode(location *cib.Tree, node string) bool {
	for e := range location.All() {
		if e.Get("node") == node || e.Get("attribute") == "#uname" && e.Get("value") == node {
			return true
		}
	}
	return false
}

// checkNode fails for a name that no constraint could apply to. The node need not have joined yet,
// and a remote or guest node may appear only as a resource or in its meta-attribute.
func checkNode(doc *cib.Tree, node string) error {
	for e := range doc.All() {
		remote := e.Get("type") == "remote" && e.Get("id") == node || e.Get("name") == "remote-node" && e.Get("value") == node
		if e.Get("uname") == node || remote {
			return nil
		}
	}
	return fail(exitNone, "Node '%s' not found\nError performing operation: No such object", node)
}

// clear ends a resource's bans and its move for a node ("": all nodes), whether crm_resource or ha
// made them.
func (c *call) clear(s *source, resource, node string) error {
	var removed []string
	err := c.edit(s, func(latest *source) error {
		s, removed = latest, overrides(latest.cib, resource, node)
		// 'ha resource ban' bans the whole clone of a member.
		for r := resourceIn(s.cib, resource); r != nil; r = r.Parent {
			if (r.Name == "clone" || r.Name == "master") && r.Get("id") != resource {
				removed = append(removed, overrides(s.cib, r.Get("id"), node)...)
			}
		}
		dropLocations(s.cib.At("configuration", "constraints"), removed...)
		c.warnOfRelatives(s, resource, node)
		return nil
	})
	if err != nil {
		return err
	}
	for _, id := range removed {
		fmt.Fprintln(c.out, "Removing constraint:", id)
	}
	if s.file == "" {
		for _, m := range s.seen.State.Moves {
			if m.ClearedBy(resource, node) {
				return c.request(cluster.Command{MoveDone: &m})
			}
		}
	}
	if node != "" && len(removed) == 0 { // a constraint may outlive its node
		return checkNode(s.cib, node)
	}
	return nil
}

// warnOfRelatives names the bans and moves of the other resources in the same group or clone. They
// place this resource too, and only a command with their own id ends them.
func (c *call) warnOfRelatives(s *source, resource, node string) {
	top := resourceIn(s.cib, resource)
	if top == nil {
		return
	}
	for isResource(top.Parent) {
		top = top.Parent
	}
	for e := range top.All() {
		id := e.Get("id")
		if !isResource(e) || id == resource {
			continue
		}
		moved := s.file == "" && slices.ContainsFunc(s.seen.State.Moves, func(m cluster.Move) bool { return m.ClearedBy(id, node) })
		if moved || len(overrides(s.cib, id, node)) > 0 {
			fmt.Fprintf(c.err, "WARNING: a ban or move of %[1]s is still in effect, and also applies to %[2]s; to end it: crm_resource --clear --resource %[1]s\n", id, resource)
		}
	}
}

// overrides returns the ids of the constraints that ban a resource from a node ("": any node), or
// move it there.
func overrides(doc *cib.Tree, resource, node string) (ids []string) {
	for _, e := range doc.At("configuration", "constraints").Children {
		id := e.Get("id")
		banned := id == banID(resource, node) || node == "" && strings.HasPrefix(id, banID(resource, ""))
		preferred := id == preferID(resource) && (node == "" || namesNode(e, node))
		if e.Name == "rsc_location" && e.Get("rsc") == resource && (banned || preferred) {
			ids = append(ids, id)
		}
	}
	return ids
}

// constrain adds the location constraints that move a resource, or ban it from a node.
func (c *call) constrain(s *source, w *resourceWish, m *monitor, r *surveyed, move bool) error {
	if w.node != "" {
		if err := checkNode(s.cib, w.node); err != nil {
			return err
		}
	}
	constraints, prefer := s.cib.At("configuration", "constraints"), preferID(r.Name)
	banned := func(node string) string { return banID(r.Name, node) }
	instances, promotable := m.findAll(w.resource), r.Promotable
	primitives(instances, func(p *surveyed) { promotable = promotable || m.promotable[p] })
	if w.promoted && !promotable {
		return fail(exitUsage, "%s is not promotable; omit --promoted", r.Name)
	}
	var on []string
	primitives(instances, func(p *surveyed) {
		for _, n := range p.Nodes {
			if (!promotable || m.role(p) == "Promoted") && !slices.Contains(on, n.Name) {
				on = append(on, n.Name)
			}
		}
	})
	role := "Started"
	if w.promoted {
		role = "Promoted"
	}
	add := func(id, node, score string) error {
		e := cib.NewTree("rsc_location", "id", id, "rsc", r.Name, "role", role)
		if w.lifetime == "" {
			e.Set("node", node)
			e.Set("score", score)
			constraints.Add(e)
			return nil
		}
		end, err := lifetimeEnd(w.lifetime)
		if err != nil {
			return err
		}
		fmt.Fprintln(c.out, "Migration will take effect until:", end)
		rule := e.Add(cib.NewTree("rule", "id", id+"-rule", "score", score, "boolean-op", "and"))
		rule.Add(cib.NewTree("expression", "id", id+"-expr", "attribute", "#uname", "operation", "eq", "value", node, "type", "string"))
		rule.Add(cib.NewTree("date_expression", "id", id+"-lifetime", "operation", "lt", "end", end))
		constraints.Add(e)
		return nil
	}
	if move && w.node != "" {
		if slices.Contains(on, w.node) && !w.force {
			return fail(exitExists, "%s is already active on %s", r.Name, w.node)
		}
		dropLocations(constraints, prefer, banned(w.node))
		c.warnOfRelatives(s, r.Name, "")
		if err := add(prefer, w.node, "INFINITY"); err != nil || !w.force {
			return err
		}
	}
	node := w.node
	if node == "" || move {
		if len(on) != 1 {
			return fail(exitUsage, "%s is active on %d nodes; specify one with --node", r.Name, len(on))
		}
		node = on[0]
	}
	if move && node == w.node {
		return nil
	}
	if !w.quiet {
		fmt.Fprintf(c.err, "WARNING: the constraint %s bans %s from %s until it is removed (--clear), even if no other node is available\n", banned(node), r.Name, node)
	}
	dropLocations(constraints, banned(node))
	if !move {
		dropLocations(constraints, prefer)
	}
	return add(banned(node), node, "-INFINITY")
}
