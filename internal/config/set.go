package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"linuxha/internal/cluster"
)

// A path names a place in the canonical text by the words that lead there:
// resource.web.params.port, resource.web.op.monitor.interval, cluster.no_quorum. Set and
// Unset change the text only, so that the one reader judges what comes of it.

// Set returns canonical text with a value at a path. Blocks and maps on the way are made.
func Set(text []byte, path, value string) ([]byte, error) {
	return edit(text, path, expressionOf(value))
}

// Unset returns canonical text without the value or block at a path.
func Unset(text []byte, path string) ([]byte, error) { return edit(text, path, "") }

// Paths lists those of all blocks and values of a canonical text.
func Paths(text []byte) (out []string) {
	places, _ := placesOf(text) // there are none in what cannot be read
	for _, p := range places {
		out = append(out, p.path)
	}
	return out
}

// expressionOf reads what was typed in a shell: text, unless it is written as a list, a map,
// a quoted string or a file.
func expressionOf(value string) string {
	if value == "infinity" || value == "-infinity" {
		return value
	}
	if slices.ContainsFunc([]string{"[", "{", `"`, "file("}, func(p string) bool { return strings.HasPrefix(value, p) }) && checkBounds(Source{Text: []byte(value)}) == nil {
		if _, diags := hclsyntax.ParseExpression([]byte(value), "", hcl.InitialPos); !diags.HasErrors() {
			return value
		}
	}
	return scalar(value)
}

// place is a block or a value in the text.
type place struct {
	path         string
	whole, value hcl.Range // the value of a block is its braces and what is between them
	block, isMap bool
}

// placesOf lists all places, each before those that are in it.
func placesOf(text []byte) (out []place, err error) {
	file, diags := hclsyntax.ParseConfig(text, "", hcl.InitialPos)
	if diags.HasErrors() {
		return nil, errors.New(diags[0].Summary)
	}
	var walk func(prefix string, b *hclsyntax.Body)
	walk = func(prefix string, b *hclsyntax.Body) {
		for name, a := range b.Attributes {
			items, isMap := a.Expr.(*hclsyntax.ObjectConsExpr)
			out = append(out, place{path: prefix + name, whole: a.SrcRange, value: a.Expr.Range(), isMap: isMap})
			if !isMap {
				continue
			}
			for _, item := range items.Items {
				key, value := item.KeyExpr.Range(), item.ValueExpr.Range()
				out = append(out, place{path: prefix + name + "." + strings.Trim(string(key.SliceBytes(text)), `"`), whole: hcl.RangeBetween(key, value), value: value})
			}
		}
		for _, x := range b.Blocks {
			path := prefix + x.Type
			if len(x.Labels) > 0 && path != "cluster" {
				path += "." + x.Labels[0]
			}
			out = append(out, place{path: path, whole: x.Range(), value: hcl.RangeBetween(x.OpenBraceRange, x.CloseBraceRange), block: true})
			walk(path+".", x.Body)
		}
	}
	walk("", file.Body.(*hclsyntax.Body))
	slices.SortFunc(out, func(a, b place) int { return a.whole.Start.Byte - b.whole.Start.Byte })
	return out, nil
}

// edit sets an expression at a path, or with "" removes what is there.
func edit(text []byte, path, expression string) ([]byte, error) {
	places, err := placesOf(text)
	if err != nil {
		return nil, err
	}
	var at place // the innermost on the way
	seen := map[string]bool{}
	for _, p := range places {
		if !strings.HasPrefix(path+".", p.path+".") {
			continue
		}
		if seen[p.path] {
			return nil, fmt.Errorf("there are several blocks %s: use 'ha config edit'", p.path)
		}
		if seen[p.path] = true; len(p.path) > len(at.path) {
			at = p
		}
	}
	replace := func(from, to int, with string) []byte { return slices.Concat(text[:from], []byte(with), text[to:]) }
	rest := strings.TrimPrefix(path[len(at.path):], ".")
	var added string
	switch {
	case slices.Contains(strings.Split(path, "."), ""):
		return nil, errNoPath
	case expression == "" && rest != "":
		if near := cluster.Nearest(path, Paths(text)); near != "" {
			return nil, fmt.Errorf("this is not set in the configuration; did you mean %s?", near)
		}
		return nil, errors.New("this is not set in the configuration")
	case expression == "":
		return replace(at.whole.Start.Byte, at.whole.End.Byte, ""), nil
	case rest == "" && at.block:
		return nil, errors.New("that is a block: name a value in it")
	case rest == "":
		return replace(at.value.Start.Byte, at.value.End.Byte, expression), nil
	case at.path == "":
		added, err = spellBlock(rest, expression)
		return replace(len(text), len(text), "\n"+added+"\n"), err
	case at.isMap:
		added = freeKeys(rest) + " = " + expression
	case at.block:
		added, err = spellMember(rest, expression)
	default:
		return nil, fmt.Errorf("%s has no parts: set it as a whole", at.path)
	}
	end := at.value.End.Byte - 1
	return replace(end, end, "\n"+added+"\n"), err
}

var errNoPath = errors.New("that is not a path: write for example resource.NAME.params.KEY or cluster.OPTION")

// spellBlock writes the block that a path begins with, and in it the rest of the path.
func spellBlock(path, expression string) (string, error) {
	head, rest, _ := strings.Cut(path, ".")
	if !hclsyntax.ValidIdentifier(head) {
		return "", errNoPath
	}
	if !unlabelled[head] {
		var label string
		label, rest, _ = strings.Cut(rest, ".")
		head += " " + quote(label)
	}
	member, err := spellMember(rest, expression)
	return head + " {\n" + member + "\n}", err
}

// spellMember writes what a path names within a block.
func spellMember(path, expression string) (string, error) {
	name, key, deeper := strings.Cut(path, ".")
	switch {
	case !hclsyntax.ValidIdentifier(name):
		return "", errNoPath
	case !deeper:
		return name + " = " + expression, nil
	case strings.HasSuffix(name, "_set") || slices.Contains([]string{"op", "rule", "recipient", "port", "storage"}, name):
		return spellBlock(path, expression)
	}
	return name + " = {\n" + freeKeys(key) + " = " + expression + "\n}", nil
}
