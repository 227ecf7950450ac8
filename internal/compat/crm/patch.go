package crm

import (
	"cmp"
	"slices"
	"strconv"

	"linuxha/internal/compat/cib"
)

// applyPatch makes the changes of a <diff format="2">. After an error the tree is half
// changed, and must be dropped.
func applyPatch(doc, patch *cib.Tree) error {
	if patch == nil {
		return errNoElement
	}
	if patch.Name != "diff" || patch.Get("format") != "2" {
		return fail(exitData, `a patch must begin with <diff format="2">, as crm_diff prints it`)
	}
	if err := checkPatchVersion(doc, patch); err != nil {
		return err
	}
	// Positions are those in the result, so elements are put in last, from the front.
	type insertion struct {
		parent, element *cib.Tree
		position        int
	}
	var insertions []insertion
	for _, change := range patch.Children {
		if change.Name != "change" {
			continue
		}
		operation, path := change.Get("operation"), change.Get("path")
		found, err := find(doc, path)
		switch {
		case err != nil:
			return err
		case len(found) == 0 && operation == "delete":
			continue
		case len(found) == 0:
			return fail(exitNone, "cannot apply the patch: %s does not exist", path)
		}
		at, result := found[0], change.Child("change-result")
		position, err := strconv.Atoi(change.Get("position"))
		placed := err == nil && position >= 0
		switch {
		case operation == "delete" && at != doc:
			at.Remove()
		case operation == "modify" && result != nil && len(result.Children) == 1:
			at.Attributes = slices.Clone(result.Children[0].Attributes)
		case operation == "create" && placed && len(change.Children) <= 1: // none: it was a comment
			for _, e := range change.Children {
				insertions = append(insertions, insertion{at, e, position})
			}
		case operation == "move" && placed && at != doc:
			parent := at.Parent
			at.Remove()
			parent.Add(at) // out of the way, and still found by later changes
			insertions = append(insertions, insertion{parent, at, position})
		default:
			return fail(exitData, "the change %q of %s is unknown or incomplete", operation, path)
		}
	}
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.position, b.position) })
	for _, x := range insertions {
		others := slices.DeleteFunc(x.parent.Children, func(e *cib.Tree) bool { return e == x.element })
		x.parent.Children, x.element.Parent = slices.Insert(others, min(x.position, len(others)), x.element), x.parent
	}
	return nil
}

// checkPatchVersion refuses a patch of another configuration. DRBD's fencing relies on
// that: of two nodes that ban each other at once only one succeeds.
func checkPatchVersion(doc, patch *cib.Tree) error {
	version := patch.Child("version")
	if version == nil || version.Child("source") == nil {
		return nil
	}
	for _, name := range []string{"admin_epoch", "epoch"} {
		if was, is := version.Child("source").Get(name), doc.Get(name); was != "" && was != is {
			return fail(exitOld, "Call failed: Update was older than existing configuration\nthe patch is for %s %s, the CIB has %s: regenerate the patch", name, was, is)
		}
	}
	return nil
}
