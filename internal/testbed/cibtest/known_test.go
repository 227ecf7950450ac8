package cibtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// classifiedVersion is the Pacemaker that Classes and testdata/differences describe.
const classifiedVersion = "2.1.5"

// installedSimulator returns this machine's crm_simulate, or skips the test.
func installedSimulator(t *testing.T) Simulator {
	program, err := exec.LookPath("crm_simulate")
	if err != nil {
		t.Skip("crm_simulate is not installed")
	}
	return Simulator{Program: program, Dir: t.TempDir()}
}

func versionOf(t *testing.T, sim Simulator) string {
	output, err := exec.Command(sim.Program, "--version").Output()
	version := regexp.MustCompile(`\d+\.\d+\.\d+`).Find(output)
	if err != nil || version == nil {
		t.Fatalf("crm_simulate --version printed %q: %v", output, err)
	}
	return string(version)
}

// TestKnownDifferences compares both schedulers on every document in testdata. They must differ
// exactly as recorded for the installed version of Pacemaker.
func TestKnownDifferences(t *testing.T) {
	sim := installedSimulator(t)
	version := versionOf(t, sim)
	record := "testdata/pacemaker-" + version + ".txt"
	want, err := os.ReadFile(record)
	switch {
	case *update:
	case errors.Is(err, fs.ErrNotExist):
		t.Skipf("no differences are recorded for Pacemaker %s: see README.md", version)
	case err != nil:
		t.Fatal(err)
	}
	files, err := filepath.Glob("testdata/*/*.xml")
	if err != nil || len(files) == 0 {
		t.Fatal("no documents:", err)
	}

	var got strings.Builder
	for _, file := range files {
		name := strings.TrimSuffix(strings.TrimPrefix(file, "testdata/"), ".xml")
		result, err := compareFile(sim, file)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, line := range result.Lines {
			fmt.Fprintf(&got, "%s: %s\n", name, line)
		}
		if class, listed := strings.CutPrefix(name, "differences/"); listed && version == classifiedVersion {
			checkClass(t, class, result)
		}
	}

	if *update {
		if err := os.WriteFile(record, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if d := cmp.Diff(string(want), got.String()); d != "" {
		t.Errorf("the differences are not those in %s:\n%s", record, d)
	}
}

// checkClass checks that a document still shows the difference that it is named after.
func checkClass(t *testing.T, name string, result Comparison) {
	if len(result.Lines) == 0 {
		t.Errorf("%s: the decisions agree", name)
	}
	for _, class := range Classes {
		if class.Name == name && !class.Is(result) {
			t.Errorf("%s: its class does not recognise it", name)
		}
	}
}
