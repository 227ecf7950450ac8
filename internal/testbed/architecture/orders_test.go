package architecture

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A change that the command line built by itself would have other guards than the API's.
func TestTheCommandLineBuildsNoLogCommand(t *testing.T) {
	command := regexp.MustCompile(`\b(cluster|client)\.(Command|ConfigChange)\b|\b(client|event)\.Request\{`)
	request := regexp.MustCompile(`\.Request\(`)
	files, err := filepath.Glob(filepath.Join(moduleRoot(t), "internal", "cli", "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no files: %v", err)
	}
	for _, path := range files {
		source, err := os.ReadFile(path)
		name := filepath.Base(path)
		switch {
		case err != nil:
			t.Fatal(err)
		case strings.HasSuffix(name, "_test.go"):
		case command.Match(source):
			t.Errorf("internal/cli/%s uses %s: add an operation to internal/ops, and give an order", name, command.Find(source))
		case request.Match(source) && name != "order_fallback.go":
			t.Errorf("internal/cli/%s sends log commands: give an order", name)
		}
	}
}
