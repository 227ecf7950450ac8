package mutation

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

const moduleRoot = "../../.."

func goCommand(dir string, args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestMutationsApplyAndCompile(t *testing.T) {
	all, err := All()
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := WriteOverlay(moduleRoot, t.TempDir(), all)
	if err != nil {
		t.Fatalf("update these mutations to match the code:\n%v", err)
	}
	if out, err := goCommand(moduleRoot, "build", "-overlay", overlay, "./internal/testbed/sim"); err != nil {
		t.Fatalf("the mutated code does not compile; update %s/rules (%v):\n%s", ownPackage, err, out)
	}
}

func TestMutationsOfReportsApply(t *testing.T) {
	all, err := OfReports()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := WriteOverlay(moduleRoot, t.TempDir(), all); err != nil {
		t.Fatalf("update these mutations to match the code:\n%v", err)
	}
}

func TestScenariosOfMutationsExist(t *testing.T) {
	all, err := All()
	if err != nil {
		t.Fatal(err)
	}
	paths, err := filepath.Glob("../sim/*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^func (Test\w+)\(`).FindAllSubmatch(text, -1) {
			exists[string(match[1])] = true
		}
	}
	for _, m := range all {
		for _, scenario := range m.Scenarios {
			if test, _, _ := strings.Cut(scenario, "/"); !exists[test] {
				t.Errorf("mutation %q names %s, which is not a test of the simulator", m.Name, test)
			}
		}
	}
}

// example is a module whose program prints its results with each mutation that its arguments name.
var example = fstest.MapFS{
	"go.mod":                    {Data: []byte("module linuxha\ngo 1.26\n")},
	ownPackage + "/mutation.go": {Data: []byte("package mutation\nvar Compiled bool\nvar Active string\n")},
	"internal/example/main.go": {Data: []byte(`package main

import (
	"fmt"
	"os"

	"linuxha/internal/testbed/mutation"
)

type counter struct{ n, nn int }

func (c *counter) add(step int) { c.n += step }

func split(total int) (half, rest int) {
	parts := 2
	half = total / // comments and line breaks do not matter
		parts
	rest = total - half
	return
}

func main() {
	fmt.Println(mutation.Compiled)
	for _, mutation.Active = range os.Args[1:] {
		c := counter{nn: 1}
		c.add(9)
		fmt.Println(split(c.n + c.nn))
	}
}
`)},
}

// runExample returns the output of the example with the mutations of a rule file, or the first error.
func runExample(t *testing.T, ruleFile string, active ...string) string {
	root := t.TempDir()
	if err := os.CopyFS(root, example); err != nil {
		t.Fatal(err)
	}
	all, err := load(fstest.MapFS{"rules/01-example.txt": {Data: []byte(ruleFile)}}, "rules")
	if err != nil {
		return err.Error()
	}
	overlay, err := WriteOverlay(root, t.TempDir(), all)
	if err != nil {
		return err.Error()
	}
	out, _ := goCommand(root, append([]string{"run", "-overlay", overlay, "./internal/example"}, active...)...) // The output has the error.
	return out
}

func TestOnlyTheActiveMutationHasAnEffect(t *testing.T) {
	got := runExample(t, `
mutation: replace twice
random: quick
@@ example split
-total / parts
+total / (parts + 3)
@@ example split
-- half

mutation: insert
random: quick
@@ example split
 parts := 2
+parts = 10

mutation: skip
random: quick
@@ example counter.add
+return
`, "", "replace twice", "insert", "skip", "")
	if want := "true\n5 5\n2 10\n1 9\n0 1\n5 5\n"; got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestFaultyMutationsAreReported(t *testing.T) {
	const head = "mutation: m\nscenarios: TestX\n"
	const valid = head + "@@ example split\n+return\n"
	for _, test := range []struct{ name, ruleFile, want string }{
		{"code changed", head + "@@ example split\n-total * parts\n", `01-example.txt:3: mutation "m" no longer applies: split must contain this once, but does 0 times: total * parts`},
		{"ambiguous", head + "@@ example split\n-total\n+0\n", "does 2 times"},
		{"part of a name", head + "@@ example counter.add\n-ste\n+0\n", "does 0 times"},
		{"function renamed", head + "@@ example counter.sub\n+return\n", "internal/example has no function counter.sub"},
		{"package moved", head + "@@ gone split\n+return\n", "internal/gone: no such file"},
		{"does not compile", head + "@@ example split\n-/ parts\n+/ 3\n", "main.go (mutation: m):15: declared and not used: parts"},
		{"no edit", head, "needs an @@ line"},
		{"only context", head + "@@ example split\n parts := 2\n", "a - or + line after each"},
		{"no test", "mutation: m\n@@ example split\n+return\n", `no test detects mutation "m"`},
		{"same name", valid + valid, `two mutations are named "m"`},
		{"no name", "+return\n", "01-example.txt:1: want 'mutation: NAME'"},
		{"line without a mark", valid + "\treturn\n", "01-example.txt:5: want"},
		{"unknown kind", valid + "random: often\n", "random: want quick, slow or liveness"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := runExample(t, test.ruleFile); !strings.Contains(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
