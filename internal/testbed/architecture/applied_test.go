package architecture

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"go/ast"
	"go/scanner"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/go/packages"
)

var update = flag.Bool("update", false, "record what State.Apply reaches")

const appliedList = "internal/cluster/testdata/applied.txt"

// During an upgrade, two releases must compute the same state from the same log. Much of the code that
// State.Apply reaches looks like ordinary queries, so the list makes each change of it visible.
func TestWhatApplyReachesIsListed(t *testing.T) {
	root := moduleRoot(t)
	reached := loadDeclarations(t, root).reachedFrom("State.Apply")
	if len(reached) < 700 {
		t.Fatalf("State.Apply reaches only %d declarations", len(reached))
	}
	path := filepath.Join(root, appliedList)
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(reached, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	listed := strings.Split(strings.TrimSpace(string(text)), "\n")
	if difference := cmp.Diff(listed, reached); difference != "" {
		t.Errorf("code that State.Apply reaches has changed. This needs a format, or say in the commit why it does not.\n"+
			"Then run this test with -update to record it in %s.\n%s", appliedList, difference)
	}
}

// declaration is a function, method, variable or constant at the top level of a package.
type declaration struct {
	name   string
	syntax ast.Node
	source []byte
	info   *types.Info
}

type declarations map[types.Object]declaration

// loadDeclarations returns those of the layer "cluster", which imports no other layer.
func loadDeclarations(t *testing.T, root string) declarations {
	t.Helper()
	config := &packages.Config{Dir: root, Mode: packages.LoadSyntax}
	loaded, err := packages.Load(config, "./internal/cluster/...")
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatalf("cannot load the packages: %v", err)
	}
	all := declarations{}
	for _, p := range loaded {
		for _, file := range p.Syntax {
			text, err := os.ReadFile(p.Fset.File(file.Pos()).Name())
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					all.add(p, n.Name, n, text)
					return false
				case *ast.ValueSpec:
					for _, name := range n.Names {
						all.add(p, name, n, text)
					}
					return false
				}
				return true
			})
		}
	}
	return all
}

func (all declarations) add(p *packages.Package, id *ast.Ident, syntax ast.Node, text []byte) {
	name := id.Name
	if f, isFunction := syntax.(*ast.FuncDecl); isFunction && f.Recv != nil {
		receiver := strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")
		receiver, _, _ = strings.Cut(receiver, "[")
		name = receiver + "." + name
	}
	if p.Name != "cluster" {
		name = p.Name + "/" + name
	}
	source := text[p.Fset.Position(syntax.Pos()).Offset:p.Fset.Position(syntax.End()).Offset]
	all[p.TypesInfo.Defs[id]] = declaration{name: name, syntax: syntax, source: source, info: p.TypesInfo}
}

// reachedFrom returns a sorted line for each declaration to which the named one refers, at any depth.
func (all declarations) reachedFrom(name string) []string {
	var due []types.Object
	for object, d := range all {
		if d.name == name {
			due = append(due, object)
		}
	}
	var lines []string
	seen := map[types.Object]bool{}
	for ; len(due) > 0; due = due[1:] {
		object := due[0]
		d, isDeclared := all[object]
		if !isDeclared || seen[object] {
			continue
		}
		seen[object] = true
		lines = append(lines, d.name+" "+digest(object, d.source))
		ast.Inspect(d.syntax, func(n ast.Node) bool {
			if id, isName := n.(*ast.Ident); isName {
				due = append(due, all.targets(d.info.Uses[id])...)
			}
			return true
		})
	}
	slices.Sort(lines)
	return lines
}

// targets returns what a use can refer to. The method of an interface stands for all of its name.
func (all declarations) targets(used types.Object) []types.Object {
	function, isFunction := used.(*types.Func)
	if !isFunction {
		return []types.Object{used}
	}
	receiver := function.Signature().Recv()
	if receiver == nil || !types.IsInterface(receiver.Type()) {
		return []types.Object{function.Origin()}
	}
	var methods []types.Object
	for object, d := range all {
		if strings.HasSuffix(d.name, "."+function.Name()) {
			methods = append(methods, object)
		}
	}
	return methods
}

// digest covers a constant's value, or the tokens of a declaration. So comments and layout can change.
func digest(object types.Object, source []byte) string {
	sum := sha256.New()
	if constant, isConstant := object.(*types.Const); isConstant {
		source = []byte(constant.Val().ExactString())
	}
	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for {
		_, kind, text := tokens.Scan()
		switch kind {
		case token.EOF:
			return fmt.Sprintf("%.4x", sum.Sum(nil))
		case token.COMMA, token.SEMICOLON: // These come and go with line breaks.
		default:
			fmt.Fprintln(sum, kind, text)
		}
	}
}
