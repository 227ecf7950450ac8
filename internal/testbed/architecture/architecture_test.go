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

// mayImport says, for each top-level package under internal, which of ours it
// may import beside its own sub-packages. A package that is not listed fails the
// test: whoever adds one decides here where it stands.
var mayImport = map[string][]string{
	"architecture": {},
	"acceptance":   {"lab"}, // tests the recipes on a lab's hosts
	"settings":     {},      // what can be set, and what it means: below the data that carries it
	"cluster":      {"fitness", "settings", "replication", "tiebreaker", "quorum"},
	"recordedtest": {}, // finds what conformance tests compare with
	"statetest":    {"cluster", "config"},
	"tier":         {}, // tells which tests run when
	"mutation":     {}, // only tests may import it
	"config":       {"claim", "cluster", "settings", "replication", "tiebreaker"},
	"document":     {}, // reads files, knows nothing of what is in them
	"panics":       {},
	"replay":       {},
	"cadence":      {},
	"platform":     {},
	"logqueue":     {},
	"protect":      {},
	"page":         {}, // serves files, knows nothing of the cluster
	"scheduler":    {"panics", "cluster", "settings"},
	"pacemaker":    {"cluster", "settings"},
	"core":         {"panics", "history", "cluster", "settings", "replication", "tiebreaker", "quorum"},
	"cibtest":      {"cluster", "pacemaker", "scheduler"}, // random problems for the scheduler's tests
	"vrrp":         {},
	"balance":      {},
	"fitness":      {"cluster", "reach"},
	"recovery":     {"fitness", "cluster"},
	"claim":        {"cluster", "settings"},
	"reach":        {"cluster"},
	"quorum":       {},
	"replication":  {},
	"tiebreaker":   {},
	"dbmodel":      {"replication"},
	"agent":        {"claim", "platform", "recovery", "balance", "cadence", "cluster", "core", "driver", "settings", "protect", "vrrp", "replication"},
	"driver":       {"balance", "cluster", "core", "protect", "tiebreaker"},
	"tickle":       {"cadence", "cluster", "driver"},
	"diskinit":     {"client", "driver", "tiebreaker"},
	"healthport":   {"status"},
	"witness":      {"driver", "tiebreaker"},
	"install":      {"crm", "daemon"},
	"upgrade":      {"core", "client", "cluster", "health", "ops", "scheduler"},
	"sim":          {"recovery", "history", "dbmodel", "cluster", "core", "scheduler", "client", "health", "status", "replication", "tiebreaker"},
	// What would happen, and what has happened.
	"readiness": {"fitness", "cluster", "core", "scheduler", "settings", "replication", "tiebreaker", "quorum"},
	"spare":     {"settings", "panics", "cluster", "config", "scheduler"},
	"history":   {"cluster", "panics", "replication"},
	"logs":      {"client", "cluster", "core"},
	"files":     {"client", "cluster"},
	// The public package. TestDependencies there checks what it links.
	"client": {"cluster", "config", "core", "readiness", "history", "tiebreaker"},
	"redact": {"client", "cluster", "tiebreaker"},
	// What is, and the cached forecast of what would be.
	"status":   {"fitness", "panics", "balance", "client", "cluster", "core", "scheduler", "settings", "replication", "tiebreaker", "quorum"},
	"health":   {"recovery", "reach", "client", "cluster", "config", "core", "readiness", "status", "replication", "tiebreaker", "quorum"},
	"forecast": {"reach", "panics", "client", "cluster", "config", "core", "readiness", "status", "tiebreaker"},
	// What a request comes to in a state.
	"ops":      {"fitness", "reach", "client", "cluster", "config", "core", "redact", "scheduler", "settings", "replication", "status", "tiebreaker"},
	"sites":    {"agent", "client", "cluster", "protect", "settings"},
	"managers": {"agent", "client", "cluster", "config", "pacemaker"},
	"migrate":  {"client", "cluster", "config", "document", "managers", "pacemaker", "protect", "scheduler", "settings"},
	"adoption": {"fitness", "reach", "client", "cluster", "config", "readiness", "settings"},
	// The API serves these.
	"api":    {"fitness", "logs", "ops", "page", "forecast", "health", "status", "client", "cluster", "config", "core", "readiness", "history", "protect", "redact", "tiebreaker"},
	"daemon": {"managers", "migrate", "claim", "healthport", "tickle", "sites", "files", "fitness", "recovery", "reach", "panics", "ops", "cadence", "forecast", "health", "status", "agent", "alert", "metrics", "api", "client", "cluster", "config", "core", "driver", "pacemaker", "scheduler", "settings", "protect", "redact", "spare", "tiebreaker"},
	// The API checks and compares configurations.
	"lab": {"client", "tier"},                                      // a client of the clusters that it forms
	"top": {"client", "cluster", "health", "readiness", "history"}, // shows what the API answers
	// These run on labs.
	"bench":       {"client", "lab"},
	"faults":      {"lab"},
	"chaos":       {"client", "lab"},
	"conformance": {"client", "cluster", "lab"},
	// Monitoring displays status and health. It does not depend on the API.
	"alert":   {"cadence", "redact", "health", "status", "cluster", "core", "settings", "protect"},
	"metrics": {"forecast", "health", "status", "client", "cluster", "core", "readiness", "redact", "settings", "history", "tiebreaker", "quorum"},
	// Pacemaker's tools: clients of the API that read and write CIBs.
	"crm": {"client", "cluster", "config", "document", "pacemaker", "scheduler", "settings", "quorum"},
	// The command line is a client of the API; what else it names are the other
	// faces of the binary (daemon, lab, agents, helper commands), and reading files.
	"cli": {"migrate", "healthport", "platform", "fitness", "witness", "diskinit", "adoption", "ops", "page", "health", "status", "agent", "conformance", "metrics", "api", "client", "cluster", "config", "crm", "daemon", "document", "install", "lab", "bench", "chaos", "pacemaker", "readiness", "scheduler", "settings", "sim", "history", "top", "upgrade", "logqueue", "protect", "redact", "tiebreaker", "quorum"},
}

// rooms are the sub-packages that a package consists of, in the order in which a reader
// meets them: each may import those before it, and nothing else of the whole.
var rooms = map[string][]string{
	"scheduler": {"model", "read", "place", "act"},
}

// deterministic packages get time and seeds with their events: no goroutine,
// clock, randomness or I/O of their own.
var deterministic = []string{"claim", "fitness", "recovery", "reach", "quorum", "adoption", "settings", "cluster", "history", "config", "scheduler", "core", "status", "health", "ops", "vrrp", "balance", "replication", "tiebreaker"}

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
		{"unknown package", "internal/helpers/a.go", "package helpers", "has no place"},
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
	allowed, known := mayImport[owner]
	if !known {
		breach("package internal/%s has no place in mayImport (%s)", owner, "internal/testbed/architecture")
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
	strict := slices.Contains(deterministic, owner)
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
		if top, ours := topLevel(strings.TrimPrefix(target, "linuxha/")); ours && top != owner && !slices.Contains(allowed, top) {
			breach("internal/%s may not import internal/%s", owner, top)
		}
		if breaksIn(owner, path, target) {
			breach("a room of internal/%s may import only those before it, not %s", owner, target)
		}
		if strict && slices.ContainsFunc(forbidden, func(f string) bool { return within(target, f) }) && !slices.Contains(pure, target) {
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

// topLevel returns the package that a path belongs to: client, or one directly below internal or internal/testbed.
func topLevel(path string) (name string, ok bool) {
	if within(path, "client") {
		return "client", true
	}
	inner, ok := strings.CutPrefix(path, "internal/")
	name, _, _ = strings.Cut(strings.TrimPrefix(inner, "testbed/"), "/")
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
