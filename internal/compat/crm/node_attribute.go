package crm

import (
	"fmt"
	"os"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
)

// node returns the name and id of the node that is meant: the one given, else the one
// that the calling agent works for, else this one.
func (c *call) node(s *source, given string) (name, id string, err error) {
	name = given
	if given == "" || given == "auto" || given == "localhost" {
		name = c.getenv("OCF_RESKEY_CRM_meta_on_node")
	}
	if s.file == "" {
		if name == "" {
			name = s.seen.Node
		}
		if m := s.seen.State.Member(name); m != nil {
			return name, s.seen.State.NodeID(name), nil
		}
		return "", "", fail(exitNone, "Could not map name=%s to a UUID", name)
	}
	if name == "" {
		if name, err = os.Hostname(); err != nil {
			return "", "", err
		}
	}
	for e := range s.cib.All() {
		if (e.Name == "node" || e.Name == "node_state") && strings.EqualFold(e.Get("uname"), name) {
			return e.Get("uname"), e.Get("id"), nil
		}
	}
	return "", "", fail(exitNone, "Could not map name=%s to a UUID", name)
}

// ofNodes tells whether a section's attributes belong to nodes.
func (w *attributeWish) ofNodes() bool { return w.section == "nodes" || w.section == "status" }

// transient tells whether w is about what the running cluster keeps outside its configuration.
func (s *source) transient(w *attributeWish) bool { return s.file == "" && w.section == "status" }

func (w *attributeWish) matches(id, name string) bool {
	switch {
	case w.pattern != nil:
		return w.pattern.MatchString(name)
	case w.id != "" && w.id != id:
		return false
	}
	return w.name == "" || w.name == name
}

// attributes finds what w names.
func (c *call) attributes(s *source, w *attributeWish) (found []cib.Attribute, err error) {
	if s.transient(w) {
		node, id, err := c.node(s, w.node)
		if err != nil {
			return nil, err
		}
		for _, p := range s.seen.State.Member(node).Attributes {
			if !cluster.HeldAttribute(p.Name) && w.matches("status-"+id+"-"+p.Name, p.Name) {
				found = append(found, cib.Attribute{Name: p.Name, Value: p.Value})
			}
		}
		return found, nil
	}
	pairs, _, err := c.pairs(s, w)
	for _, p := range pairs {
		found = append(found, cib.Attribute{Name: p.Get("name"), Value: p.Get("value")})
	}
	return found, err
}

// pairs finds the elements that w names in the CIB, and where a new one belongs.
func (c *call) pairs(s *source, w *attributeWish) (found []*cib.Tree, place func() *cib.Tree, err error) {
	doc, err := s.tree()
	if err != nil {
		return nil, nil, err
	}
	var in *cib.Tree // what the sets are in
	sets, id := "meta_attributes", w.section+"-options"
	switch {
	case w.ofNodes():
		_, node, err := c.node(s, w.node)
		if err != nil {
			return nil, nil, err
		}
		sets, id = "instance_attributes", w.section+"-"+node
		if w.usage {
			sets, id = "utilization", id+"-utilization"
		}
		if w.section == "nodes" {
			in = doc.At("configuration", "nodes").Identified("node", node)
		} else {
			in = doc.At("status").Identified("node_state", node).Identified("transient_attributes", node)
		}
	case w.section == "tickets":
		return nil, nil, fail(exitNone, "use crm_ticket for ticket attributes")
	case w.section == "crm_config":
		sets, id = "cluster_property_set", "cib-bootstrap-options"
		fallthrough
	default:
		in = doc.At("configuration", w.section)
	}
	if w.set != "" {
		id = w.set
	}
	for e := range in.All() {
		if e.Name == "nvpair" && e.Parent.Name == sets && (w.set == "" || e.Parent.Get("id") == w.set) && w.matches(e.Get("id"), e.Get("name")) {
			found = append(found, e)
		}
	}
	return found, func() *cib.Tree {
		if s.file == "" && w.set == "" { // a configuration that people read has no more sets than it needs
			for _, e := range in.Children {
				if e.Name == sets && e.Child("rule") == nil && e.Get("id-ref") == "" {
					return e
				}
			}
			return in.Add(cib.NewTree(sets))
		}
		return in.Identified(sets, id)
	}, nil
}

// one refuses to choose among several attributes.
func (w *attributeWish) one(found []*cib.Tree) error {
	if len(found) < 2 || w.pattern != nil {
		return nil
	}
	text := fmt.Sprintf("%s has %d matches; select one with --id:", w.name, len(found))
	for _, e := range found {
		text += fmt.Sprintf("\n  --id %s: %s, in the set %s", e.Get("id"), e.Get("value"), e.Parent.Get("id"))
	}
	return fail(exitMultiple, "%s", text)
}

func (c *call) updateAttribute(s *source, w *attributeWish, value string) error {
	if s.transient(w) {
		return c.setTransient(s, w, transientChange{value: value})
	}
	return c.edit(s, func(s *source) error {
		found, place, err := c.pairs(s, w)
		if err != nil {
			return err
		}
		if err := w.one(found); err != nil {
			return err
		}
		if len(found) == 0 && w.pattern == nil {
			set, name, id := place(), w.name, w.id
			if id == "" {
				id = cib.CleanID(set.Get("id") + "-" + name)
			}
			if name == "" {
				name = id
			}
			found = append(found, set.Add(cib.NewTree("nvpair", "id", id, "name", name)))
		}
		for _, e := range found {
			e.Set("value", expand(e.Get("value"), value))
		}
		return nil
	})
}

func (c *call) deleteAttribute(s *source, w *attributeWish) error {
	if s.transient(w) {
		return c.setTransient(s, w, transientChange{remove: true})
	}
	var deleted []*cib.Tree
	err := c.edit(s, func(s *source) error {
		found, _, err := c.pairs(s, w)
		if err != nil {
			return err
		}
		if deleted = found; len(found) == 0 {
			return errUnchanged
		}
		if err := w.one(found); err != nil {
			return err
		}
		for _, e := range found {
			e.Remove()
		}
		return nil
	})
	what := "option"
	if w.ofNodes() {
		what = "attribute"
	}
	for _, e := range deleted {
		if err != nil {
			break
		}
		set := ""
		if w.set != "" {
			set = " set=" + w.set
		}
		fmt.Fprintf(c.out, "Deleted %s %s: id=%s%s name=%s\n", w.section, what, e.Get("id"), set, e.Get("name"))
	}
	return err
}
