package crm

import (
	"slices"

	"github.com/antchfx/xpath"

	"linuxha/internal/compat/cib"
)

// navigator walks through a tree for the XPath library: at an element, at one of its
// attributes, or (at nil) at the document that the root is in.
type navigator struct {
	root, at  *cib.Tree
	attribute int // -1: at the element itself
}

// find returns the elements that an XPath expression selects, each once; an attribute
// stands for its element.
func find(root *cib.Tree, path string) ([]*cib.Tree, error) {
	expr, err := xpath.Compile(path)
	if err != nil {
		return nil, fail(exitUsage, "--xpath %s: %v", path, err)
	}
	nodes, ok := expr.Evaluate(&navigator{root: root, attribute: -1}).(*xpath.NodeIterator)
	if !ok {
		return nil, fail(exitUsage, "--xpath %s selects no elements", path)
	}
	var out []*cib.Tree
	for nodes.MoveNext() {
		if at := nodes.Current().(*navigator).at; at != nil && !slices.Contains(out, at) {
			out = append(out, at)
		}
	}
	return out, nil
}

func (n *navigator) NodeType() xpath.NodeType {
	switch {
	case n.at == nil:
		return xpath.RootNode
	case n.attribute >= 0:
		return xpath.AttributeNode
	}
	return xpath.ElementNode
}

func (n *navigator) LocalName() string {
	switch {
	case n.at == nil:
		return ""
	case n.attribute >= 0:
		return n.at.Attributes[n.attribute].Name
	}
	return n.at.Name
}

func (n *navigator) Value() string {
	if n.at == nil || n.attribute < 0 {
		return "" // a CIB has no text between its tags
	}
	return n.at.Attributes[n.attribute].Value
}

func (n *navigator) Prefix() string { return "" }

func (n *navigator) Copy() xpath.NodeNavigator {
	c := *n
	return &c
}

func (n *navigator) MoveToRoot() { n.at, n.attribute = nil, -1 }

func (n *navigator) MoveToParent() bool {
	switch {
	case n.at == nil:
		return false
	case n.attribute >= 0:
		n.attribute = -1
	case n.at == n.root:
		n.at = nil
	default:
		n.at = n.at.Parent
	}
	return true
}

func (n *navigator) MoveToNextAttribute() bool {
	if n.at == nil || n.attribute+1 >= len(n.at.Attributes) {
		return false
	}
	n.attribute++
	return true
}

func (n *navigator) MoveToChild() bool {
	switch {
	case n.attribute >= 0:
		return false
	case n.at == nil:
		n.at = n.root
	case len(n.at.Children) == 0:
		return false
	default:
		n.at = n.at.Children[0]
	}
	return true
}

func (n *navigator) MoveToFirst() bool    { return n.sibling(func(int) int { return 0 }) }
func (n *navigator) MoveToNext() bool     { return n.sibling(func(i int) int { return i + 1 }) }
func (n *navigator) MoveToPrevious() bool { return n.sibling(func(i int) int { return i - 1 }) }

func (n *navigator) sibling(which func(int) int) bool {
	if n.at == nil || n.at == n.root || n.attribute >= 0 {
		return false
	}
	all := n.at.Parent.Children
	i := which(slices.Index(all, n.at))
	if i < 0 || i >= len(all) || all[i] == n.at {
		return false
	}
	n.at = all[i]
	return true
}

func (n *navigator) MoveTo(other xpath.NodeNavigator) bool {
	o, ok := other.(*navigator)
	if !ok || o.root != n.root {
		return false
	}
	*n = *o
	return true
}

// place is the path that leads to an element.
func place(e *cib.Tree) string {
	text := "/" + e.Name
	if id := e.Get("id"); id != "" {
		text += "[@id='" + id + "']"
	}
	if e.Parent == nil {
		return text
	}
	return place(e.Parent) + text
}
