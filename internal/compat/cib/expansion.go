package cib

import "strings"

// A document may grow by this much when each id-ref and template is replaced by its target.
const (
	expansionFactor = 10
	expansionBytes  = 4 << 20
)

// checkExpansion refuses a document whose references would multiply the work of all its readers.
func (d *document) checkExpansion() error {
	if !strings.Contains(d.text, "id-ref") && !strings.Contains(d.text, "<template") {
		return nil
	}
	x := expansion{doc: d, targets: map[target][]*element{}, left: expansionFactor*len(d.text) + expansionBytes}
	for i := range d.elems {
		e := &d.elems[i]
		if id := d.attr(e, "id"); id != "" {
			key := target{id, e.name == "template"}
			x.targets[key] = append(x.targets[key], e)
		}
	}
	return x.visit(d.root(), 0)
}

type target struct {
	id       string
	template bool
}

type expansion struct {
	doc     *document
	targets map[target][]*element // a lenient reader accepts an id twice
	left    int                   // bytes
}

func (x *expansion) visit(e *element, depth int) error {
	x.left -= len(e.name)
	for a := range x.doc.attributes(e) {
		x.left -= len(a.name) + len(a.value)
	}
	if x.left < 0 || depth > maxDepth {
		return &syntaxError{e.pos, "id-ref or template repeats this element too often or in a cycle; share less, or write it out"}
	}
	for _, key := range []target{{x.doc.attr(e, "id-ref"), false}, {x.doc.attr(e, "template"), true}} {
		for _, shared := range x.targets[key] {
			if err := x.visit(shared, depth+1); err != nil {
				return err
			}
		}
	}
	for child := range x.doc.children(e) {
		if err := x.visit(child, depth+1); err != nil {
			return err
		}
	}
	return nil
}
