package cib

import (
	"bufio"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode"
)

// Tree is an element of a CIB as its text has it, with all that is inside: for those
// who find and change things by name and place, and keep what they do not know.
type Tree struct {
	Name       string
	Attributes []Attribute // in the order of the text
	Children   []*Tree
	Parent     *Tree // nil: the root
}

// Attribute is one attribute of an element.
type Attribute struct{ Name, Value string }

// ParseTree reads a document, or a part of one. Comments are left out.
func ParseTree(text string) (*Tree, error) {
	doc, err := parseXML(text, false)
	if err != nil {
		s := err.(*syntaxError)
		line, col := position(text, s.pos)
		return nil, &Error{[]Problem{{line, col, s.text}}}
	}
	return doc.tree(doc.root(), nil), nil
}

func (d *document) tree(e *element, parent *Tree) *Tree {
	t := &Tree{Name: e.name, Parent: parent}
	for a := range d.attributes(e) {
		t.Attributes = append(t.Attributes, Attribute{a.name, a.value})
	}
	for c := range d.children(e) {
		t.Children = append(t.Children, d.tree(c, t))
	}
	return t
}

// NewTree returns an element with attributes, given as names and values in turn.
func NewTree(name string, attributes ...string) *Tree {
	t := &Tree{Name: name}
	for i := 0; i+1 < len(attributes); i += 2 {
		t.Set(attributes[i], attributes[i+1])
	}
	return t
}

// Get returns the value of an attribute, "" if it is absent.
func (t *Tree) Get(name string) string {
	for i := range t.Attributes {
		if t.Attributes[i].Name == name {
			return t.Attributes[i].Value
		}
	}
	return ""
}

// Set gives an attribute a value.
func (t *Tree) Set(name, value string) {
	for i := range t.Attributes {
		if t.Attributes[i].Name == name {
			t.Attributes[i].Value = value
			return
		}
	}
	t.Attributes = append(t.Attributes, Attribute{name, value})
}

// Add appends a child and returns it.
func (t *Tree) Add(child *Tree) *Tree {
	child.Parent = t
	t.Children = append(t.Children, child)
	return child
}

// Remove takes t out of its parent.
func (t *Tree) Remove() {
	t.Parent.Children = slices.DeleteFunc(t.Parent.Children, func(c *Tree) bool { return c == t })
	t.Parent = nil
}

// Child returns the first child of a name, nil if there is none.
func (t *Tree) Child(name string) *Tree {
	for _, c := range t.Children {
		if c.Name == name {
			return c
		}
	}
	return nil
}

// At returns the element that a path of names leads to, made where it is missing.
func (t *Tree) At(path ...string) *Tree {
	for _, name := range path {
		next := t.Child(name)
		if next == nil {
			next = t.Add(NewTree(name))
		}
		t = next
	}
	return t
}

// Identified returns the child of a name and id, made if it is missing.
func (t *Tree) Identified(name, id string) *Tree {
	for _, c := range t.Children {
		if c.Name == name && c.Get("id") == id {
			return c
		}
	}
	return t.Add(NewTree(name, "id", id))
}

// CleanID makes a text fit to be an id.
func CleanID(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '.' || r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return '.'
	}, text)
}

// All goes through t and everything inside, in the order of the text.
func (t *Tree) All() iter.Seq[*Tree] {
	return func(yield func(*Tree) bool) { t.walk(yield) }
}

func (t *Tree) walk(yield func(*Tree) bool) bool {
	if !yield(t) {
		return false
	}
	for _, c := range t.Children {
		if !c.walk(yield) {
			return false
		}
	}
	return true
}

var escapeValue = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "\n", "&#10;", "\r", "&#13;", "\t", "&#9;")

// Write writes t as text, one element a line.
func (t *Tree) Write(out io.Writer) error {
	w := bufio.NewWriter(out)
	t.write(w, 0)
	return w.Flush()
}

func (t *Tree) write(w *bufio.Writer, depth int) {
	indent := func() {
		for range depth {
			w.WriteString("  ")
		}
	}
	indent()
	w.WriteString("<" + t.Name)
	for _, a := range t.Attributes {
		w.WriteString(" " + a.Name + `="`)
		escapeValue.WriteString(w, a.Value)
		w.WriteByte('"')
	}
	if len(t.Children) == 0 {
		w.WriteString("/>\n")
		return
	}
	w.WriteString(">\n")
	for _, c := range t.Children {
		c.write(w, depth+1)
	}
	indent()
	w.WriteString("</" + t.Name + ">\n")
}

func (t *Tree) String() string {
	var text strings.Builder
	_ = t.Write(&text) // a strings.Builder takes everything
	return text.String()
}
