package crm

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"

	"linuxha/internal/compat/cib"
	"linuxha/internal/host/document"
)

// cibWish is what cibadmin is asked for.
type cibWish struct {
	scope  string
	path   string
	given  *cib.Tree // the element that it is about
	create bool      // what is to be changed may be missing
	all    bool      // everything that path selects, and not only one
}

// cibadmin reads and changes the CIB.
func cibadmin(c *call) error {
	var w cibWish
	query := c.flags.BoolP("query", "Q", false, "print the CIB, or the part selected by --scope or --xpath")
	create := c.flags.BoolP("create", "C", false, "add an element")
	modify := c.flags.BoolP("modify", "M", false, "change an element's attributes and children")
	replace := c.flags.BoolP("replace", "R", false, "replace the element that has the same ID")
	remove := c.flags.BoolP("delete", "D", false, "remove an element")
	c.flags.BoolVarP(&w.all, "delete-all", "d", false, "remove everything that --xpath selects")
	patch := c.flags.BoolP("patch", "P", false, "apply a patch from crm_diff atomically")
	bump := c.flags.BoolP("bump", "B", false, "increment the epoch")
	empty := c.flags.BoolP("empty", "a", false, "print an empty CIB")
	text := c.flags.StringP("xml-text", "X", "", "read the element from this string")
	file := c.flags.StringP("xml-file", "x", "", "read the element from this file")
	pipe := c.flags.BoolP("xml-pipe", "p", false, "read the element from standard input")
	c.flags.StringVarP(&w.scope, "scope", "o", "", "section: configuration, nodes, resources, constraints, crm_config, rsc_defaults, op_defaults, status, ...")
	c.alias("scope", "obj_type", "")
	c.flags.StringVarP(&w.path, "xpath", "A", "", "XPath of the elements")
	nodePath := c.flags.BoolP("node-path", "e", false, "print only the paths of the elements")
	noChildren := c.flags.BoolP("no-children", "n", false, "print elements without their children")
	c.flags.BoolVarP(&w.create, "allow-create", "c", false, "let --modify create missing elements")
	for _, x := range [][2]string{{"local", "l"}, {"sync-call", "s"}, {"force", "f"}} {
		c.flags.BoolP(x[0], x[1], false, "has no effect")
	}
	for _, x := range [][2]string{{"timeout", "t"}, {"user", "U"}, {"node", "N"}} {
		c.flags.StringP(x[0], x[1], "", "has no effect")
	}
	rest, err := c.parse()
	if err == nil {
		removal := "delete"
		if w.all { // it may accompany --delete
			removal = "delete-all"
		}
		err = c.oneCommand([]string{"create", "modify", "replace", removal, "patch", "bump"}, "query", "empty")
	}
	switch {
	case err != nil:
		return err
	case len(rest) > 0:
		return fail(exitUsage, "unexpected argument %q", rest[0])
	case *empty:
		_, err := io.WriteString(c.out, emptyCIB)
		return err
	case !*query && !*create && !*modify && !*replace && !*remove && !w.all && !*bump && !*patch:
		return fail(exitUsage, "specify an action:\n%s", c.flags.FlagUsages())
	}
	if w.given, err = c.element(*text, *file, *pipe); err != nil {
		return err
	}
	s, err := c.open(true)
	if err != nil {
		return err
	}
	if *query {
		found, err := w.query(s)
		if err != nil {
			return err
		}
		return c.printElements(found, *nodePath, *noChildren, w.path != "")
	}
	if err := cmp.Or(c.oneValue("xml-text", "xml-file", "xpath"), c.oneCommand([]string{"xml-text", "xml-file"})); err != nil {
		return err
	}
	if s.file == "" && w.namesAlertsOrRights() {
		return errNotInCIB
	}
	return c.edit(s, func(s *source) error {
		switch {
		case *create:
			return w.add(s.cib)
		case *modify:
			return w.modify(s.cib)
		case *replace:
			return w.replace(s.cib)
		case *patch:
			return applyPatch(s.cib, w.given)
		case *bump:
			epoch, _ := strconv.Atoi(s.cib.Get("epoch"))
			s.cib.Set("epoch", strconv.Itoa(epoch+1))
			return nil
		}
		return w.remove(s.cib)
	})
}

// namesAlertsOrRights catches a removal too, which would find nothing in the CIB and so succeed.
func (w *cibWish) namesAlertsOrRights() bool {
	path := "/" + w.scope + "/" + w.path
	if w.given != nil {
		path += "/" + w.given.Name
	}
	return regexp.MustCompile(`/(alerts?|recipient|acls|acl_\w+)(/|\[|$)`).MatchString(path)
}

const emptyCIB = `<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="0" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
`

// element reads the one that is given, nil if none is.
func (c *call) element(text, file string, pipe bool) (*cib.Tree, error) {
	var in io.Reader
	switch {
	case file != "":
		f, err := os.Open(file)
		if err != nil {
			return nil, fail(exitNoInput, "%v", err)
		}
		defer f.Close()
		in = f
	case pipe:
		in = c.in
	case text == "":
		return nil, nil
	}
	if in != nil {
		var err error
		if text, err = document.Read(in, cib.MaxSize); err != nil {
			return nil, fail(exitNoInput, "%v", err)
		}
	}
	e, err := cib.ParseTree(text)
	if err != nil {
		return nil, fail(exitData, "cannot read the element: %v", err)
	}
	return e, nil
}

// query finds what is to be printed.
func (w *cibWish) query(s *source) ([]*cib.Tree, error) {
	doc, err := s.tree()
	if err != nil {
		return nil, err
	}
	found := []*cib.Tree{section(doc, w.scope)}
	if w.path != "" {
		found, err = find(doc, w.path)
	}
	if err == nil && (len(found) == 0 || found[0] == nil) {
		err = fail(exitNone, "Call failed: No such device or address")
	}
	return found, err
}

// section returns a section of the CIB, nil if it is missing; what is none is the whole.
func section(doc *cib.Tree, name string) *cib.Tree {
	sections := []string{"nodes", "resources", "constraints", "crm_config", "rsc_defaults", "op_defaults", "acls", "fencing-topology", "tags", "alerts"}
	switch {
	case name == "configuration", name == "status":
		return doc.Child(name)
	case slices.Contains(sections, name):
		if configuration := doc.Child("configuration"); configuration != nil {
			return configuration.Child(name)
		}
		return nil
	}
	return doc
}

func (c *call) printElements(found []*cib.Tree, paths, alone, selected bool) error {
	if paths {
		for _, e := range found {
			fmt.Fprintln(c.out, place(e))
		}
		return nil
	}
	if alone {
		for i, e := range found {
			found[i] = &cib.Tree{Name: e.Name, Attributes: e.Attributes}
			if !selected {
				found[i].Attributes = nil
			}
		}
	}
	out := found[0]
	if len(found) > 1 {
		out = &cib.Tree{Name: "xpath-query", Children: found}
	}
	return out.Write(c.out)
}

// same finds the element that a given one is about: by its name and id, anywhere in the
// scope, or else by its name alone if it has no id.
func (w *cibWish) same(doc *cib.Tree, given *cib.Tree) *cib.Tree {
	if in := section(doc, w.scope); in != nil {
		for e := range in.All() {
			if e.Name == given.Name && e.Get("id") == given.Get("id") {
				return e
			}
		}
	}
	return nil
}

var errNoElement = fail(exitUsage, "specify the element with --xml-text, --xml-file or --xml-pipe")

// add adds the given element to its scope, or to what --xpath selects.
func (w *cibWish) add(doc *cib.Tree) error {
	if w.given == nil {
		return errNoElement
	}
	if id := w.given.Get("id"); id != "" {
		for e := range doc.All() {
			if e.Name == w.given.Name && e.Get("id") == id {
				return fail(exitExists, "Call failed: File exists\n%s %s already exists", e.Name, id)
			}
		}
	}
	in := section(doc, w.scope)
	switch {
	case w.path != "":
		found, err := find(doc, w.path)
		if err != nil {
			return err
		}
		if len(found) != 1 {
			return fail(exitNone, "--xpath selects %d elements, not one", len(found))
		}
		in = found[0]
	case in == doc:
		return fail(exitUsage, "specify the target section, for example --scope constraints")
	case in == nil:
		in = doc.At("configuration", w.scope)
	}
	if in.Name == w.given.Name { // a whole section: what is in it is meant
		for _, e := range slices.Clone(w.given.Children) {
			in.Add(e)
		}
		return nil
	}
	in.Add(w.given)
	return nil
}

// modify merges the given element into the one that is there.
func (w *cibWish) modify(doc *cib.Tree) error {
	if w.given == nil {
		return errNoElement
	}
	at := w.same(doc, w.given)
	if w.path != "" {
		found, err := find(doc, w.path)
		if err != nil {
			return err
		}
		if len(found) > 0 {
			at = found[0]
		}
	}
	if at == nil && w.create {
		return w.add(doc)
	}
	if at == nil {
		return fail(exitNone, "Call failed: No such device or address")
	}
	merge(at, w.given)
	return nil
}

func merge(into, from *cib.Tree) {
	for _, a := range from.Attributes {
		old := into.Get(a.Name)
		if a.Name == "value" {
			a.Value = expand(old, a.Value)
		}
		into.Set(a.Name, a.Value)
	}
	for _, child := range slices.Clone(from.Children) {
		at := slices.IndexFunc(into.Children, func(e *cib.Tree) bool { return e.Name == child.Name && e.Get("id") == child.Get("id") })
		if at < 0 {
			into.Add(child)
		} else {
			merge(into.Children[at], child)
		}
	}
}

// replace puts the given element where the one with its id is: it comes last there.
func (w *cibWish) replace(doc *cib.Tree) error {
	if w.given == nil {
		return errNoElement
	}
	if w.given.Name == "cib" {
		*doc = *w.given
		for _, e := range doc.Children {
			e.Parent = doc
		}
		return nil
	}
	at := w.same(doc, w.given)
	if at == nil {
		return fail(exitNone, "Call failed: No such device or address")
	}
	i := slices.Index(at.Parent.Children, at)
	w.given.Parent = at.Parent
	at.Parent.Children[i] = w.given
	return nil
}

// remove removes the given element, or what --xpath selects. What is not there needs not go.
func (w *cibWish) remove(doc *cib.Tree) error {
	var found []*cib.Tree
	switch {
	case w.path != "":
		var err error
		if found, err = find(doc, w.path); err != nil {
			return err
		}
		if len(found) > 1 && !w.all {
			return fail(exitMultiple, "--xpath selects %d elements; --delete-all removes them all", len(found))
		}
	case w.given == nil:
		return errNoElement
	default:
		if e := w.same(doc, w.given); e != nil {
			found = append(found, e)
		}
	}
	for _, e := range found {
		if e.Parent == nil {
			return fail(exitUsage, "cannot delete the entire CIB")
		}
		e.Remove()
	}
	return nil
}
