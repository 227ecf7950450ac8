package crm

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"linuxha/internal/testbed/recordedtest"
)

// questions are asked of the original tools and of ours, each about some of the CIBs.
var questions = []string{
	"crm_mon -1 --output-as=xml", "crm_mon -1 -r", "cibadmin -Q", "crm_mon -1rAfot", "crm_resource", "crm_mon --one-shot --inactive --output-as=xml", "crm_resource -O",
	"cibadmin -Q --xpath //primitive[@type] --node-path", "crm_mon -1 -r -f", "crm_attribute", "crm_mon -1 -n -c -L", "cibadmin -Q --xpath //node_state[@crmd='online']//nvpair",
	"crm_mon -X --inactive", "crm_resource -o", "cibadmin -Q -o constraints",
}

// onPurpose are the CIBs of which something else is said on purpose, with the reason.
var onPurpose = map[string]string{
	"ticket-clone-24":             "what waits for a ticket is not called blocked",
	"promoted-12":                 "an operation is shown with the instance that it was done to",
	"ticket-primitive-21":         "a node that will be fenced for a lost ticket is not unclean yet",
	"ticket-group-12":             "what waits for a ticket is not called blocked",
	"ticket-primitive-24":         "what waits for a ticket is not called blocked",
	"leftover-pending-monitor":    "a monitor that is under way where its resource does not run is not listed",
	"bug-cl-5213":                 "an element with nothing but blanks in it is written as one tag",
	"expired-stop-1":              "an expired failure blocks nothing, as in Pacemaker 3",
	"node-pending-timeout":        "node-pending-timeout counts, which the reference does not know yet",
	"migrate-4":                   "the times of an operation that has none are left out",
	"monitor-recovery":            "results with one call id stay in the order of the CIB",
	"bundle-replicas-change":      "a history of an instance that is not configured any more keeps its name",
	"cancel-behind-moving-remote": "an instance that runs nowhere is Stopped, whatever others do",
	"ticket-rsc-sets-3":           "an operation is shown with the instance that it was done to",
	"stonith-0":                   "a monitor that found another role than it should have is a failure",
	"stop-failure-no-quorum":      "a node where a clone is blocked is not listed as one where it is stopped",
	"stop-failure-no-fencing":     "the order of two clones that are not configured any more",
}

// olderNames are those of options that the recorded cases have in their newest spelling,
// and Pacemaker 2 does not know.
var olderNames = strings.NewReplacer(
	`name="fencing-enabled"`, `name="stonith-enabled"`, `name="fencing-action"`, `name="stonith-action"`, `name="fencing-timeout"`, `name="stonith-timeout"`,
	`name="fencing-max-attempts"`, `name="stonith-max-attempts"`, `name="fencing-watchdog-timeout"`, `name="stonith-watchdog-timeout"`,
	`name="fencing-reaction"`, `name="fence-reaction"`, `name="stop-removed-resources"`, `name="stop-orphan-resources"`,
)

// unlike is what differs everywhere: times, how the tool was called, comments, and how a
// value is spelt that means the same.
var unlike = []struct {
	pattern *regexp.Regexp
	instead string
}{
	{regexp.MustCompile(`(last_update time=|Last updated: ).*`), "$1"},
	{regexp.MustCompile(` request="[^"]*"`), ""},
	{regexp.MustCompile(`(?s)\s*<!--.*?-->`), ""},
	{regexp.MustCompile(`exitreason="none"`), `exitreason=""`},
}

// The originals read fail counts by the release that wrote the CIB, and the recorded cases
// have the newest form under all releases.
var (
	ofRelease = regexp.MustCompile(`(<cib [^>]*)crm_feature_set="[^"]*"`)
	ownRole   = regexp.MustCompile(`target_role="\w+"`)
)

// every spares time: of so many CIBs one is asked about. With 1 it takes some minutes.
var every = flag.Int("every", 4, "ask the reference about one of so many CIBs")

// needRelease skips the test unless the installed tools are of the release whose output ours follow.
func needRelease(t *testing.T) {
	out, err := exec.Command("/usr/sbin/crm_mon", "--version").Output()
	if err != nil {
		t.Skip("the reference is not installed here: pacemaker-cli-utils")
	}
	if installed, _, _ := strings.Cut(string(out), "\n"); !strings.HasPrefix(installed, "Pacemaker "+release) {
		t.Skipf("the tools follow the output of Pacemaker %s, and this machine has %s", release, installed)
	}
}

// TestAsTheOriginals asks the tools of Pacemaker 2.1 and ours the same about recorded CIBs.
func TestAsTheOriginals(t *testing.T) {
	dir := recordedtest.Dir(t)
	original := func(name string) string { return filepath.Join("/usr/sbin", name) }
	needRelease(t)
	t.Setenv("TZ", "UTC")
	files, err := filepath.Glob(filepath.Join(dir, "xml", "*.xml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded CIBs: %v", err)
	}
	asked := make(chan int)
	var askers sync.WaitGroup
	for range runtime.NumCPU() {
		askers.Go(func() {
			for i := range asked {
				compare(t, files[i], questions[i / *every % len(questions)], original)
			}
		})
	}
	for i := 0; i < len(files); i += *every {
		asked <- i
	}
	close(asked)
	askers.Wait()
}

func compare(t *testing.T, file, question string, original func(string) string) {
	name := strings.TrimSuffix(filepath.Base(file), ".xml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Error(err)
		return
	}
	cib := filepath.Join(t.TempDir(), name+".xml")
	if err := os.WriteFile(cib, []byte(strings.Replace(ofRelease.ReplaceAllString(olderNames.Replace(string(text)), "$1"), "<cib ", `<cib crm_feature_set="3.16.1" `, 1)), 0o644); err != nil {
		t.Error(err)
		return
	}
	words := strings.Fields(question)
	cmd := exec.Command(original(words[0]), words[1:]...)
	cmd.Env = append(os.Environ(), "CIB_file="+cib)
	var warnings bytes.Buffer
	cmd.Stderr = &warnings
	want, err := cmd.Output()
	if strings.Contains(string(want)+warnings.String(), "does not conform") {
		return // a schema that is newer than the reference
	}
	wantCode := 0
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		wantCode = failed.ExitCode()
	} else if err != nil {
		t.Error(err)
		return
	}
	var got, complaint bytes.Buffer
	code := run(&call{called: words[0], name: words[0], args: words[1:], in: strings.NewReader(""), out: &got, err: &complaint, getenv: func(variable string) string {
		return map[string]string{"CIB_file": cib}[variable]
	}})
	difference := cmp.Diff(normal(string(want)), normal(got.String()))
	if reason := onPurpose[name]; reason != "" {
		return
	}
	if code != wantCode || difference != "" {
		t.Errorf("%s of %s: exit code %d, want %d %s\n%s", question, name, code, wantCode, &complaint, difference)
	}
}

func normal(text string) string {
	for _, u := range unlike {
		text = u.pattern.ReplaceAllString(text, u.instead)
	}
	text = ownRole.ReplaceAllStringFunc(text, strings.ToLower)
	// The order of bans is that of a hash table.
	lines := strings.SplitAfter(text, "\n")
	var bans []string
	lines = slices.DeleteFunc(lines, func(line string) bool {
		ban := strings.Contains(line, "<ban ") || strings.Contains(line, "\tprevents ")
		if ban {
			bans = append(bans, line)
		}
		return ban
	})
	slices.Sort(bans)
	return strings.Join(append(lines, bans...), "")
}
