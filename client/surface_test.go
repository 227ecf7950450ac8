package client

import (
	"flag"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"linuxha/internal/testbed/golden"
)

var update = flag.Bool("update", false, "add new entries to testdata/surface.txt")

// The names of this package are promised, with the fields that they reach. Aliases lead to fields of
// internal types, and apidiff does not follow aliases.
func TestSurfaceOnlyGrows(t *testing.T) {
	file := golden.File{Path: "testdata/surface.txt", Update: *update}
	if err := file.Check(surfaceOf(loadClient(t))); err != nil {
		t.Error(err)
	}
}

// loadClient returns this package as the compiler presents it to another one.
func loadClient(t *testing.T) *types.Package {
	t.Helper()
	out, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", ".").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	open := func(string) (io.ReadCloser, error) { return os.Open(strings.TrimSpace(string(out))) }
	pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import("linuxha/client")
	if err != nil {
		t.Fatal(err)
	}
	return pkg
}

// surface collects what a package promises. Each entry is "NAME KIND DETAILS".
type surface struct {
	pkg     *types.Package
	entries []string
	seen    map[string]bool
}

func surfaceOf(pkg *types.Package) []string {
	s := &surface{pkg: pkg, seen: map[string]bool{}}
	for _, name := range pkg.Scope().Names() {
		if token.IsExported(name) {
			s.addObject(pkg.Name()+"."+name, pkg.Scope().Lookup(name))
		}
	}
	return s.entries
}

func (s *surface) add(words ...string) {
	s.entries = append(s.entries, strings.TrimSpace(strings.Join(words, " ")))
}

func (s *surface) addObject(name string, object types.Object) {
	text := s.visit(object.Type())
	switch object := object.(type) {
	case *types.Const:
		s.add(name, "const", text, "=", object.Val().ExactString())
	case *types.Var:
		s.add(name, "var", text)
	case *types.Func:
		s.add(name, "function", text)
	case *types.TypeName:
		if object.IsAlias() {
			s.add(name, "alias", text)
		}
	}
}

// visit adds the named types in t. It returns t without what a caller cannot depend on: aliases, the
// names of parameters and the paths of packages.
func (s *surface) visit(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return s.visitNamed(t)
	case *types.Pointer:
		return "*" + s.visit(t.Elem())
	case *types.Slice:
		return "[]" + s.visit(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.visit(t.Elem()))
	case *types.Map:
		return fmt.Sprintf("map[%s]%s", s.visit(t.Key()), s.visit(t.Elem()))
	case *types.Chan:
		keyword := map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}
		return keyword[t.Dir()] + s.visit(t.Elem())
	case *types.Signature:
		return "func" + s.visitTuple(t.Params(), t.Variadic()) + " " + s.visitTuple(t.Results(), false)
	case *types.Struct:
		return "struct{" + strings.Join(s.visitFields(t), "; ") + "}"
	case *types.Interface:
		var methods []string
		for m := range t.Methods() {
			methods = append(methods, m.Name()+" "+s.visit(m.Type()))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	default:
		return t.String()
	}
}

func (s *surface) visitTuple(t *types.Tuple, variadic bool) string {
	var list []string
	for v := range t.Variables() {
		list = append(list, s.visit(v.Type()))
	}
	if variadic {
		list[len(list)-1] += "..."
	}
	return "(" + strings.Join(list, ", ") + ")"
}

// visitFields returns "NAME KIND TYPE TAG" for each field that is exported, or may promote one that is.
func (s *surface) visitFields(t *types.Struct) []string {
	var fields []string
	for i := range t.NumFields() {
		f, kind := t.Field(i), "field"
		if f.Embedded() {
			kind = "embedded"
		}
		if f.Exported() || f.Embedded() {
			fields = append(fields, strings.Join([]string{f.Name(), kind, s.visit(f.Type()), t.Tag(i)}, " "))
		}
	}
	return fields
}

func (s *surface) visitNamed(t *types.Named) string {
	pkg := t.Obj().Pkg()
	if pkg == nil {
		return t.Obj().Name()
	}
	name := pkg.Name() + "." + t.Obj().Name()
	for argument := range t.TypeArgs().Types() {
		name += "[" + strings.ReplaceAll(s.visit(argument), " ", "") + "]"
	}
	if !s.seen[name] && strings.HasPrefix(pkg.Path(), "linuxha/") {
		s.seen[name] = true
		s.addType(name, t)
		if pkg == s.pkg { // The methods of internal types are not promised.
			s.addMethods(name, t)
		}
	}
	return name
}

func (s *surface) addType(name string, t *types.Named) {
	if types.Comparable(t) {
		s.add(name, "comparable")
	}
	fields, isStruct := t.Underlying().(*types.Struct)
	if !isStruct {
		s.add(name, "type", s.visit(t.Underlying()))
		return
	}
	s.add(name, "type struct")
	for _, field := range s.visitFields(fields) {
		s.add(name + "." + field)
	}
}

func (s *surface) addMethods(name string, t *types.Named) {
	ofValue := types.NewMethodSet(t)
	for selection := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		m := selection.Obj()
		if !m.Exported() {
			continue
		}
		receiver := "of pointer"
		if ofValue.Lookup(m.Pkg(), m.Name()) != nil {
			receiver = "of value"
		}
		s.add(name+"."+m.Name(), "method", receiver, s.visit(m.Type()))
	}
}
