package architecture

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const featureList = "internal/daemon/features.go"

// notFeatures are the packages below daemon and agent that any file of the daemon may import. Every
// other one counts as a feature, so that a new feature needs no entry here.
var notFeatures = []string{
	"daemon/alert", "daemon/spare", // parts of the daemon that serve all features
	"agent/plugin", "agent/logtail", "agent/systemd",
}

func TestOnlyOneFileOfTheDaemonImportsFeatures(t *testing.T) {
	sources := read(t, moduleRoot(t), ".go")
	if len(featuresImportedBy(t, sources[featureList])) == 0 {
		t.Fatalf("%s imports no feature", featureList)
	}
	for name, source := range sources {
		if filepath.Dir(name) != "internal/daemon" || name == featureList || strings.HasSuffix(name, "_test.go") {
			continue
		}
		for _, feature := range featuresImportedBy(t, source) {
			t.Errorf("%s imports %s: connect that feature in %s", name, feature, featureList)
		}
	}
}

func featuresImportedBy(t *testing.T, source string) (features []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.ImportsOnly)
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value) // the parser has checked the literal
		name := strings.TrimPrefix(imported, "linuxha/internal/")
		isBelow := strings.HasPrefix(name, "daemon/") || strings.HasPrefix(name, "agent/")
		if isBelow && !slices.Contains(notFeatures, name) {
			features = append(features, name)
		}
	}
	return features
}
