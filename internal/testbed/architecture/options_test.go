package architecture

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"linuxha/internal/cluster/settings"
)

// knowNames are the packages that may know options by name: besides the one that has
// them, those that read and write Pacemaker's texts, what agents get, and the simulator,
// which writes configurations as people do.
var knowNames = []string{"cluster/settings", "compat/cib", "compat/crm", "testbed/cibtest", "agent", "testbed/sim"}

// TestOptionsAreReadInOnePlace: whoever reads an option by itself reads it otherwise than
// the others sooner or later, and two nodes then have the same resource.
func TestOptionsAreReadInOnePlace(t *testing.T) {
	files := read(t, moduleRoot(t), ".go")
	for path, text := range files {
		if _, ours := topLevel(path); !ours || inPackages(path, knowNames...) || strings.HasSuffix(path, "_test.go") {
			continue
		}
		for _, name := range optionsIn(t, path, text) {
			t.Errorf("%s has the name of the option %q: let internal/cluster/settings read it", path, name)
		}
	}
	if len(files) == 0 {
		t.Fatal("found no source")
	}
}

func TestOptionNamesAreSeen(t *testing.T) {
	source := `package x
func f() {
	_ = m["globally-unique"]       // unmistakable
	_ = cluster.Value(s, "notify") // a word of every day, where an option is read
	_ = "notify"
}`
	if got, want := optionsIn(t, "x.go", source), []string{"globally-unique", "notify"}; !slices.Equal(got, want) {
		t.Errorf("saw %q, want %q", got, want)
	}
}

// optionsIn returns the names of options in a file: those of several words wherever they
// stand, others where a value is looked up by them.
func optionsIn(t *testing.T, path, text string) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	look := func(e ast.Expr, lookup bool) {
		literal, ok := e.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			return
		}
		name, err := strconv.Unquote(literal.Value)
		if err != nil || lookup == strings.Contains(name, "-") {
			return
		}
		for _, table := range []*settings.Table{settings.ClusterOptions, settings.MetaAttributes, settings.OperationOptions} {
			if o := table.Find(name); o != nil && o.Name == name {
				names = append(names, name)
				return
			}
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			look(n, false)
		case *ast.CallExpr:
			called := ""
			switch f := n.Fun.(type) {
			case *ast.Ident:
				called = f.Name
			case *ast.SelectorExpr:
				called = f.Sel.Name
			}
			if called == "Value" || called == "Attr" {
				for _, a := range n.Args {
					look(a, true)
				}
			}
		}
		return true
	})
	return names
}
