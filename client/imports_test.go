package client

import (
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOnlyAliasesImportInternalPackages(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	exempt := func(name string) bool { return name == "aliases.go" }
	for _, name := range slices.DeleteFunc(files, exempt) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			if strings.Contains(spec.Path.Value, "linuxha/internal/") && !strings.HasSuffix(name, "_test.go") {
				t.Errorf("%s imports %s, whose types another module cannot name: use an alias from aliases.go", name, spec.Path.Value)
			}
		}
	}
}

// A program that uses the client links pure code and the standard library: no server, Raft or HCL.
func TestDependencies(t *testing.T) {
	allowed := regexp.MustCompile(`^linuxha/(client|internal/cluster)(/|$)`)
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}
	for path := range strings.FieldsSeq(string(out)) {
		if !allowed.MatchString(path) {
			t.Errorf("the client depends on %s", path)
		}
	}
}
