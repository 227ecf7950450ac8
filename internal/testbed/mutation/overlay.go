package mutation

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const ownPackage = "internal/testbed/mutation"

// WriteOverlay writes the mutated sources of the module at root to dir, and returns the file to
// pass to 'go test -overlay'. It reports every mutation that no longer applies.
//
// A mutated function begins with an edited copy of its body, which runs instead of the original
// while that mutation is active. So mutations cannot interfere with each other, and the shipped
// code runs unchanged while none is active.
func WriteOverlay(root, dir string, mutations []Mutation) (string, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return "", err
	}
	t := &tree{root: root, packages: map[string][]*source{}}
	var errs []error
	for _, m := range mutations {
		errs = append(errs, t.add(m))
	}
	if err := errors.Join(errs...); err != nil {
		return "", err
	}
	texts := map[string]string{filepath.Join(root, ownPackage, "compiled.go"): "package mutation\n\nfunc init() { Compiled = true }\n"}
	for _, sources := range t.packages {
		for _, s := range sources {
			if len(s.copies) > 0 {
				texts[s.path] = s.mutated()
			}
		}
	}
	replace := map[string]string{}
	for path, text := range texts {
		replace[path] = filepath.Join(dir, fmt.Sprintf("%d-%s", len(replace), filepath.Base(path)))
		if err := os.WriteFile(replace[path], []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, index, 0o644)
}

// tree is the part of the module that mutations have named so far.
type tree struct {
	root     string
	packages map[string][]*source
}

// add makes an edited copy of each function that the mutation names.
func (t *tree) add(m Mutation) error {
	for _, e := range m.edits {
		s, function, err := t.find(e.pkg, e.function)
		if err == nil {
			c := s.copyOf(function, m.Name)
			c.body, err = e.apply(c.body)
		}
		if err != nil {
			return fmt.Errorf("%s/%s: mutation %q no longer applies: %w", ownPackage, e.position, m.Name, err)
		}
	}
	return nil
}

func (t *tree) find(pkg, name string) (*source, *ast.FuncDecl, error) {
	if t.packages[pkg] == nil {
		sources, err := readPackage(filepath.Join(t.root, "internal", pkg))
		if err != nil {
			return nil, nil, err
		}
		t.packages[pkg] = sources
	}
	for _, s := range t.packages[pkg] {
		for _, declaration := range s.syntax.Decls {
			if f, ok := declaration.(*ast.FuncDecl); ok && nameOf(f) == name {
				return s, f, nil
			}
		}
	}
	return nil, nil, fmt.Errorf("internal/%s has no function %s", pkg, name)
}

func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "." + f.Name.Name
}

// source is a Go file, with the edited copies of its functions.
type source struct {
	path, text string
	positions  *token.File
	syntax     *ast.File
	copies     []*functionCopy
}

type functionCopy struct {
	of       *ast.FuncDecl
	mutation string
	body     string // without the braces
}

func readPackage(dir string) (sources []*source, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	set := token.NewFileSet()
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		syntax, err := parser.ParseFile(set, path, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		sources = append(sources, &source{path: path, text: string(text), positions: set.File(syntax.Pos()), syntax: syntax})
	}
	return sources, nil
}

func (s *source) between(from, to token.Pos) string {
	return s.text[s.positions.Offset(from):s.positions.Offset(to)]
}

// copyOf returns the mutation's copy of a function, and makes it if there is none yet.
func (s *source) copyOf(f *ast.FuncDecl, mutation string) *functionCopy {
	if i := slices.IndexFunc(s.copies, func(c *functionCopy) bool { return c.of == f && c.mutation == mutation }); i >= 0 {
		return s.copies[i]
	}
	c := &functionCopy{f, mutation, s.between(f.Body.Lbrace+1, f.Body.Rbrace)}
	s.copies = append(s.copies, c)
	return c
}

// mutated returns the file with the copies. Line directives preserve the original positions, and
// put the name of the mutation into compiler errors and stack traces.
func (s *source) mutated() string {
	slices.SortStableFunc(s.copies, func(a, b *functionCopy) int { return int(a.of.Pos() - b.of.Pos()) })
	var out strings.Builder
	done := s.syntax.Name.End()
	fmt.Fprintf(&out, "%s; import _mutation %q", s.between(s.syntax.FileStart, done), "linuxha/"+ownPackage)
	for _, c := range s.copies {
		start := c.of.Body.Lbrace + 1
		line := s.positions.Line(start)
		call := fmt.Sprintf("func() %s {/*line %s (mutation: %s):%d*/%s}()", s.between(c.of.Type.Params.End(), c.of.Body.Lbrace), s.path, c.mutation, line, c.body)
		if c.of.Type.Results == nil {
			call += "; return"
		} else {
			call = "return " + call
		}
		fmt.Fprintf(&out, "%sif _mutation.Active == %q { %s }; /*line %s:%d*/", s.between(done, start), c.mutation, call, s.path, line)
		done = start
	}
	return out.String() + s.between(done, s.syntax.FileEnd)
}
