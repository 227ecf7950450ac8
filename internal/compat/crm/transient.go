package crm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
)

// transientChange is what is to become of attributes that last until a node's next boot.
type transientChange struct {
	value   string
	remove  bool
	private bool          // agents tell it each other, the cluster decides nothing by it
	delay   time.Duration // for which no newer value may come before it counts
}

// setTransient changes the attributes that w names.
func (c *call) setTransient(s *source, w *attributeWish, x transientChange) error {
	node, _, err := c.node(s, w.node)
	if err != nil {
		return err
	}
	if w.usage {
		return fail(exitUsage, "node utilization attributes are always permanent; use --lifetime forever")
	}
	m := s.seen.State.Member(node)
	names := []string{w.name}
	if w.pattern != nil {
		names = slices.DeleteFunc(attributeNames(m), func(name string) bool { return !w.pattern.MatchString(name) })
	}
	var commands []cluster.Command
	for _, name := range names {
		commands = append(commands, x.commands(m, name)...)
	}
	if len(commands) == 0 {
		return nil
	}
	return c.request(commands...)
}

// attributeNames are the names by which agents know the transient attributes of a node.
func attributeNames(m *cluster.Member) (names []string) {
	for _, p := range m.Attributes {
		name := strings.TrimPrefix(strings.TrimPrefix(p.Name, cluster.PrivateAttribute), cluster.DampedAttribute)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// commands carry out x for one attribute of a node. One that was made private stays so.
func (x *transientChange) commands(m *cluster.Member, name string) (out []cluster.Command) {
	private, damped := cluster.PrivateAttribute+name, cluster.DampedAttribute+name
	drop := func(names ...string) {
		for _, n := range names {
			if hasAttribute(m, n) {
				out = append(out, cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: n, Delete: true}})
			}
		}
	}
	set := func(name, value string) {
		out = append(out, cluster.Command{Attribute: &cluster.AttributeChange{Node: m.Name, Name: name, Value: value}})
	}
	value := expand(m.Attribute(name), x.value)
	switch {
	case x.remove:
		drop(name, private, damped)
	case hasAttribute(m, private) || x.private && !hasAttribute(m, name):
		set(private, value)
	case x.delay > 0 && (!hasAttribute(m, name) || m.Attribute(name) != value):
		set(damped, fmt.Sprintf("%d %s", x.delay.Milliseconds(), value))
	default:
		set(name, value)
		drop(damped)
	}
	return out
}

func hasAttribute(m *cluster.Member, name string) bool {
	return slices.ContainsFunc(m.Attributes, func(p cluster.NVPair) bool { return p.Name == name })
}

// newest returns the value that was last given to an attribute.
func newest(m *cluster.Member, name string) (value string, ok bool) {
	if hasAttribute(m, cluster.DampedAttribute+name) {
		_, value, _ = strings.Cut(m.Attribute(cluster.DampedAttribute+name), " ")
		return value, true
	}
	for _, n := range []string{cluster.PrivateAttribute + name, name} {
		if hasAttribute(m, n) {
			return m.Attribute(n), true
		}
	}
	return "", false
}
