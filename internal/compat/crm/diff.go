package crm

import (
	"slices"
	"strconv"

	"linuxha/internal/compat/cib"
)

// versionAttributes of a CIB count its changes.
var versionAttributes = []string{"admin_epoch", "epoch", "num_updates"}

// crmDiff prints the patch from one CIB to another, or what a patch makes of one.
func crmDiff(c *call) error {
	oldFile := c.flags.StringP("original", "o", "", "read the original CIB from this file")
	oldText := c.flags.StringP("original-string", "O", "", "read the original CIB from this string")
	newFile := c.flags.StringP("new", "n", "", "read the new CIB from this file")
	newText := c.flags.StringP("new-string", "N", "", "read the new CIB from this string")
	patchFile := c.flags.StringP("patch", "p", "", "apply the patch in this file and print the resulting CIB")
	anyVersion := c.flags.BoolP("no-version", "u", false, "create a patch that applies to any CIB version")
	c.flags.BoolP("cib", "c", false, "has no effect")
	if _, err := c.parse(); err != nil {
		return err
	}
	if *patchFile != "" {
		newFile = patchFile
	}
	before, err := c.element(*oldText, *oldFile, false)
	if err != nil {
		return err
	}
	given, err := c.element(*newText, *newFile, false)
	switch {
	case err != nil:
		return err
	case before == nil || given == nil:
		return fail(exitUsage, "specify --original, and either --new or --patch")
	case *patchFile != "":
		if err := applyPatch(before, given); err != nil {
			return err
		}
		return before.Write(c.out)
	case !sameElement(before, given):
		return fail(exitData, "%s and %s are not versions of the same element", place(before), place(given))
	}
	patch := element("diff", "format", "2")
	for _, name := range versionAttributes {
		switch was := before.Get(name); {
		case was == "":
		case *anyVersion:
			given.Set(name, was)
		default:
			patch.At("version", "source").Set(name, was)
			patch.At("version", "target").Set(name, given.Get(name))
		}
	}
	diffElement(patch, before, given)
	if patch.Child("change") == nil {
		return nil
	}
	if err := patch.Write(c.out); err != nil {
		return err
	}
	return fail(exitError, "") // as diff(1)
}

func sameElement(a, b *cib.Tree) bool { return keyOf(a) == keyOf(b) }

// elementKey is what the path in a patch tells siblings apart by.
type elementKey struct{ name, id string }

func keyOf(e *cib.Tree) elementKey { return elementKey{e.Name, e.Get("id")} }

func childrenByKey(e *cib.Tree) map[elementKey][]*cib.Tree {
	children := map[elementKey][]*cib.Tree{}
	for _, c := range e.Children {
		children[keyOf(c)] = append(children[keyOf(c)], c)
	}
	return children
}

// diffElement adds the changes of an element, and of all that is in it, to a patch.
// Siblings that no path tells apart are deleted and created anew.
func diffElement(patch, before, after *cib.Tree) {
	if before.String() == after.String() {
		return
	}
	change := func(operation string, at *cib.Tree) *cib.Tree {
		return patch.Add(element("change", "operation", operation, "path", place(at)))
	}
	if list := changedAttributes(before, after); len(list.Children) > 0 {
		modify := change("modify", before)
		modify.Add(list)
		modify.At("change-result", after.Name).Attributes = after.Attributes
	}
	were, are := childrenByKey(before), childrenByKey(after)
	stays := func(e *cib.Tree) bool { return len(were[keyOf(e)]) == 1 && len(are[keyOf(e)]) == 1 }
	var unplaced []*cib.Tree
	for _, e := range before.Children {
		if stays(e) {
			unplaced = append(unplaced, e)
		} else {
			change("delete", e)
		}
	}
	for position, e := range after.Children {
		if !stays(e) {
			create := change("create", before)
			create.Set("position", strconv.Itoa(position))
			create.Add(e)
			continue
		}
		old := were[keyOf(e)][0]
		diffElement(patch, old, e)
		at := slices.Index(unplaced, old)
		if at > 0 {
			change("move", old).Set("position", strconv.Itoa(position))
		}
		unplaced = slices.Delete(unplaced, at, at+1)
	}
}

func changedAttributes(before, after *cib.Tree) *cib.Tree {
	list := element("change-list")
	for _, a := range after.Attributes {
		if !slices.Contains(before.Attributes, a) {
			list.Add(cib.NewTree("change-attr", "name", a.Name, "operation", "set", "value", a.Value))
		}
	}
	for _, b := range before.Attributes {
		if !slices.ContainsFunc(after.Attributes, func(a cib.Attribute) bool { return a.Name == b.Name }) {
			list.Add(element("change-attr", "name", b.Name, "operation", "unset"))
		}
	}
	return list
}
