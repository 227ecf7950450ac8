// Package architecture holds no code, only tests of the rules that the whole
// repository keeps: who may import whom, what a deterministic package may use, how
// long a file may be, that options are read in one place, and that the docs name
// only what exists.
package architecture

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// maxLines is the longest that a Go file may be.
const maxLines = 800

// layers are the folders of internal, and the public package client. Each imports only those before it.
var layers = []string{
	"cluster", "policy", "client", "config", "scheduler", "core", "view", "ops",
	"host", "driver", "agent", "compat", "api", "daemon", "testbed", "cli",
}

// rooms are the sub-packages that a package consists of, in the order in which a reader
// meets them: each may import those before it, and nothing else of the whole.
var rooms = map[string][]string{
	"scheduler": {"model", "read", "place", "act"},
}

// deterministic packages get time and seeds with their events: no goroutine,
// clock, randomness or I/O of their own.
var deterministic = []string{
	"cluster", "policy", "config", "scheduler", "core", "view", "ops",
	"compat/cibimport", "compat/corosync", "compat/keepalived", "compat/oldcalls", "compat/patroni", "cli/protect",
}

// exempt has the one forbidden import that a deterministic package needs.
var exempt = map[string]string{
	"cluster/panics": "runtime", // for the stack of a panic
	"view/redact":    "sync",    // for its caches
}

// forbidden imports of deterministic packages, with everything below them.
var forbidden = []string{
	"os", "net", "syscall", "io/ioutil", "log", "math/rand", "crypto/rand", "sync", "runtime", "context", "unsafe",
	"plugin", "testing", "golang.org/x/sys", "golang.org/x/net", "golang.org/x/sync", "github.com/vishvananda",
}

// pure lists exceptions to forbidden: values without I/O.
var pure = []string{"net/netip", "net/url"}

// forbiddenUses of packages that may otherwise be imported.
var forbiddenUses = map[string][]string{
	"time": {"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep", "Local", "LoadLocation"},
	"fmt":  {"Print", "Printf", "Println", "Scan", "Scanf", "Scanln"},
}

func TestRulesOfTheHouse(t *testing.T) {
	root := moduleRoot(t)
	files := 0
	for _, dir := range []string{"client", "cmd", "internal"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if entry.IsDir() || !strings.HasSuffix(path, ".go") {
				return nil
			}
			files++
			source, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			name, err := filepath.Rel(root, path)
			if err != nil {
				return err
			}
			breaches, err := check(filepath.ToSlash(name), source)
			if err != nil {
				return err
			}
			for _, breach := range breaches {
				t.Error(breach)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if files == 0 {
		t.Fatal("found no Go file to check")
	}
}

// TestCheckerSeesBreaches proves that each rule can fail.
func TestCheckerSeesBreaches(t *testing.T) {
	tests := []struct{ name, path, source, want string }{
		{"clean", "internal/core/a.go", "package core\nimport (\n\"time\"\n\"linuxha/internal/cluster\"\n)\nvar x time.Duration\nvar _ cluster.Config", ""},
		{"own sub-package", "internal/core/a.go", "package core\nimport _ \"linuxha/internal/core/fencing\"", ""},
		{"pure exception", "internal/core/a.go", "package core\nimport _ \"net/netip\"", ""},
		{"clock", "internal/core/heartbeat/a.go", "package heartbeat\nimport \"time\"\nvar x = time.Now()", "time.Now"},
		{"renamed clock", "internal/core/a.go", "package core\nimport c \"time\"\nvar x = c.Now()", "time.Now"},
		{"network", "internal/scheduler/a.go", "package scheduler\nimport _ \"net/http\"", "net/http"},
		{"random", "internal/cluster/a.go", "package cluster\nimport _ \"math/rand/v2\"", "math/rand/v2"},
		{"goroutine", "internal/core/a.go", "package core\nfunc f() { go f() }", "starts a goroutine"},
		{"upward import", "internal/cluster/a.go", "package cluster\nimport _ \"linuxha/internal/core\"", "may not import internal/core"},
		{"core imports driver", "internal/core/fencing/a.go", "package fencing\nimport _ \"linuxha/internal/driver/udp\"", "may not import internal/driver"},
		{"earlier room", "internal/scheduler/place/a.go", "package place\nimport _ \"linuxha/internal/scheduler/read\"", ""},
		{"later room", "internal/scheduler/place/a.go", "package place\nimport _ \"linuxha/internal/scheduler/act\"", "only those before it"},
		{"room imports the whole", "internal/scheduler/model/a.go", "package model\nimport _ \"linuxha/internal/scheduler\"", "only those before it"},
		{"sixteenth folder", "internal/helpers/a.go", "package helpers", "is not a layer"},
		{"test rig in the daemon", "internal/daemon/a.go", "package daemon\nimport _ \"linuxha/internal/testbed/lab\"", "may not import internal/testbed"},
		{"importer with I/O", "internal/compat/patroni/a.go", "package patroni\nimport _ \"linuxha/internal/host/spawn\"", "a deterministic package"},
		{"long file", "internal/cli/a.go", "package cli\n" + strings.Repeat("\n", maxLines), "lines"},
		{"tests may use the world", "internal/core/a_test.go", "package core\nimport _ \"os\"", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			breaches, err := check(test.path, []byte(test.source))
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(breaches, "\n")
			if (test.want == "") != (got == "") || !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

// check returns the breaches in one file; path is relative to the module's root.
func check(path string, source []byte) ([]string, error) {
	var breaches []string
	breach := func(format string, args ...any) { breaches = append(breaches, path+": "+fmt.Sprintf(format, args...)) }

	if lines := bytes.Count(source, []byte("\n")); lines > maxLines {
		breach("%d lines, the most is %d: split it by purpose", lines, maxLines)
	}
	owner, ours := topLevel(path)
	if !ours {
		return breaches, nil
	}
	rank := slices.Index(layers, owner)
	if rank < 0 {
		breach("internal/%s is not a layer: move it into one (docs/internals/DESIGN.md)", owner)
		return breaches, nil
	}
	if strings.HasSuffix(path, "_test.go") {
		return breaches, nil
	}
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("parse %s: %w", path, err)
	}
	strict := inPackages(path, deterministic...)
	names := map[string]string{} // local name -> import path
	for _, spec := range file.Imports {
		target, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return nil, fmt.Errorf("import in %s: %w", path, err)
		}
		name := target[strings.LastIndex(target, "/")+1:]
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = target
		if top, ours := topLevel(strings.TrimPrefix(target, "linuxha/")); ours && slices.Index(layers, top) > rank {
			breach("internal/%s may not import internal/%s", owner, top)
		}
		if breaksIn(owner, path, target) {
			breach("a room of internal/%s may import only those before it, not %s", owner, target)
		}
		if strict && isImpure(path, target) {
			breach("a deterministic package may not import %s", target)
		}
	}
	if strict {
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.GoStmt:
				breach("line %d starts a goroutine in a deterministic package", set.Position(node.Pos()).Line)
			case *ast.SelectorExpr:
				name, ok := node.X.(*ast.Ident)
				if ok && slices.Contains(forbiddenUses[names[name.Name]], node.Sel.Name) {
					breach("line %d uses %s.%s in a deterministic package", set.Position(node.Pos()).Line, names[name.Name], node.Sel.Name)
				}
			}
			return true
		})
	}
	return breaches, nil
}

// isImpure reports whether an import would give a file a clock, randomness or I/O.
func isImpure(path, target string) bool {
	pkg := strings.TrimPrefix(filepath.Dir(path), "internal/")
	if slices.Contains(pure, target) || exempt[pkg] == target {
		return false
	}
	if ours, is := strings.CutPrefix(target, "linuxha/"); is {
		return ours != "client" && !inPackages(ours, deterministic...)
	}
	return slices.ContainsFunc(forbidden, func(f string) bool { return within(target, f) })
}

// inPackages reports whether a path lies in or below one of some packages of internal.
func inPackages(path string, packages ...string) bool {
	return slices.ContainsFunc(packages, func(pkg string) bool { return within(path, "internal/"+pkg) })
}

// topLevel returns the layer that a path belongs to.
func topLevel(path string) (name string, ok bool) {
	if within(path, "client") {
		return "client", true
	}
	inner, ok := strings.CutPrefix(path, "internal/")
	name, _, _ = strings.Cut(inner, "/")
	return name, ok
}

// breaksIn tells whether a file of one of the owner's rooms imports a room that comes
// after its own, or another part of the owner.
func breaksIn(owner, path, target string) bool {
	part := func(path string) int {
		inner, _, _ := strings.Cut(strings.TrimPrefix(path, "internal/"+owner+"/"), "/")
		return slices.Index(rooms[owner], inner)
	}
	target, ours := strings.CutPrefix(target, "linuxha/")
	if from := part(path); from >= 0 && ours && within(target, "internal/"+owner) {
		to := part(target)
		return to < 0 || to > from
	}
	return false
}

// within reports whether the import path is root or lies below it.
func within(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

func moduleRoot(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			t.Fatal("no go.mod above the test's directory")
		}
		dir = parent
	}
}
