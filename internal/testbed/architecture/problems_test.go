package architecture

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"linuxha/internal/view/health"
)

func TestProblemsAreDeclaredOnlyInHealth(t *testing.T) {
	root := moduleRoot(t)
	exempt := []string{filepath.Join(root, "internal/view/health"), filepath.Join(root, "internal/testbed")}
	for _, dir := range []string{"client", "internal"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, _ fs.DirEntry, err error) error {
			if slices.Contains(exempt, path) {
				return filepath.SkipDir
			}
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				for _, use := range problemLiterals(t, path, nil) {
					t.Errorf("%s; add a row or a constant to internal/view/health", use)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestProblemLiteralsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		`_ = client.Warning{Code: code}`:               1,
		`_ = []client.Trouble{{Code: "new-problem"}}`:  1,
		`_ = w.Code == "no-quorum"`:                    1,
		`switch w.Code { case "away", "node-down": }`:  2,
		`_ = &cluster.Notice{Code: "service-down"}`:    1,
		`_ = w.Code == health.NoQuorum || s == "away"`: 0,
		`_ = cluster.Notice{Code: "digest"}`:           0,
	} {
		if got := problemLiterals(t, "a.go", "package a\nfunc f() {\n"+source+"\n}"); len(got) != want {
			t.Errorf("%s: %q", source, got)
		}
	}
}

// problemLiterals finds where a file makes up a problem, or spells out the code of one.
func problemLiterals(t *testing.T, path string, source any) (uses []string) {
	set, codes := token.NewFileSet(), health.Codes()
	file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	spelled := func(field ast.Expr, values ...ast.Expr) {
		for _, value := range values {
			if literal, is := value.(*ast.BasicLit); is && lastName(field) == "Code" {
				if code, _ := strconv.Unquote(literal.Value); slices.Contains(codes, code) {
					uses = append(uses, fmt.Sprintf("%s spells out the code %s", set.Position(value.Pos()), code))
				}
			}
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.CompositeLit:
			if name := lastName(node.Type); (name == "Warning" || name == "Trouble") && setsCode(node) {
				uses = append(uses, fmt.Sprintf("%s declares a problem", set.Position(node.Pos())))
				return false
			}
		case *ast.KeyValueExpr:
			spelled(node.Key, node.Value)
		case *ast.BinaryExpr:
			spelled(node.X, node.Y)
		case *ast.SwitchStmt:
			for _, clause := range node.Body.List {
				spelled(node.Tag, clause.(*ast.CaseClause).List...)
			}
		}
		return true
	})
	return uses
}

func setsCode(literal *ast.CompositeLit) (sets bool) {
	ast.Inspect(literal, func(node ast.Node) bool {
		field, is := node.(*ast.KeyValueExpr)
		sets = sets || is && lastName(field.Key) == "Code"
		return !sets
	})
	return sets
}

// lastName returns the name of an identifier, a selected field, or the elements of a slice.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.ArrayType:
		return lastName(e.Elt)
	}
	return ""
}
