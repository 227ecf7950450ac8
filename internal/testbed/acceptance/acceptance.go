// Package acceptance tests the recipes of docs/recipes with real services. It follows
// a page on a lab's hosts, breaks the primary in four ways while a client writes, and
// checks that no confirmed write is lost, that there are never two primaries, and that
// the service becomes redundant again by itself.
package acceptance

import (
	"context"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
)

const (
	patience = 4 * time.Minute        // for any one thing, on a machine that is overloaded
	pause    = 500 * time.Millisecond // at most, between two looks at the service
)

// Service tells how to use and to break what a recipe sets up. All but Page, Sections and Logs
// are shell commands. They ask the service itself, since the cluster is what is being tested.
type Service struct {
	Page     string   // in docs/recipes
	Sections []string // of the page; nil for all
	Logs     []string // files of the hosts that are shown when the test fails

	// On the client.
	Prepare string // makes a place to write to; it is repeated until it succeeds
	Write   string // stores the number $1, and succeeds only if that is confirmed
	Read    string // prints all stored numbers

	IsPrimary string // on any node: succeeds if the service takes writes there

	// On the primary's host.
	Redundant string // succeeds if a replica is ready to take over
	Kill      string // kills the service's process
	Move      string // moves the primary away from its host, which is $1
}

// Need skips the test unless it runs as root and these Debian packages are installed.
func Need(t *testing.T, packages ...string) {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("services with users of their own need a lab that root has made")
	}
	for _, name := range packages {
		if exec.Command("dpkg", "-s", name).Run() != nil {
			t.Skipf("the package %s is not installed: scripts/test-deps", name)
		}
	}
}

// roundsVariable says how often each fault is played; 'make acceptance' sets it.
const roundsVariable = "HA_ACCEPTANCE_ROUNDS"

func rounds(t *testing.T) int { return setting(t, roundsVariable, 1) }

// setting returns the number in an environment variable, or else standard.
func setting(t *testing.T, variable string, standard int) int {
	text := os.Getenv(variable)
	if text == "" {
		return standard
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%s: want a number, 1 or more", variable, text)
	}
	return n
}

// trial is a service under test.
type trial struct {
	Service
	t      *testing.T
	lab    *lab.Lab
	writes writes
}

// Run sets the service up on a lab of bare hosts, plays the faults, and logs a table of
// the outages.
func Run(t *testing.T, l *lab.Lab, s Service) {
	r, rounds := &trial{Service: s, t: t, lab: l}, rounds(t)
	defer r.explainFailure()
	Follow(t, l, s.Page, s.Sections...)
	r.awaitRedundancy()
	r.await("the client has a place to write to", func() error {
		_, err := shell(t.Context(), l, lab.Client, s.Prepare)
		return err
	})

	ctx, stop := context.WithCancel(t.Context())
	var background sync.WaitGroup
	defer background.Wait()
	defer stop()
	background.Go(func() { r.writeAllTheTime(ctx) })
	background.Go(func() { r.watchPrimaries(ctx) })

	var outcomes []outcome
	for round := range rounds {
		for i := range faults {
			// Each round begins with another fault, so that each fault meets each host.
			o := r.play(faults[(round+i)%len(faults)])
			t.Logf("round %d: %s", round+1, o)
			outcomes = append(outcomes, o)
		}
	}
	load, _ := os.ReadFile("/proc/loadavg") // the figures stand without it
	t.Logf("%s: %d writes confirmed, none lost; load %s\n%s", s.Page, len(r.writes.confirmed()), strings.TrimSpace(string(load)), table(outcomes))
}

// paced lengthens a pause for hosts with a kernel of their own. Programs start so slowly
// there that the test would otherwise leave them no time for the service.
func (r *trial) paced(pause time.Duration) time.Duration {
	if r.lab.Spec.Kernel != "" {
		return 4 * pause
	}
	return pause
}

// await waits until try succeeds. It gives up at once when a watcher has failed the test.
func (r *trial) await(what string, try func() error) {
	r.t.Helper()
	for begin := time.Now(); !r.t.Failed(); time.Sleep(r.paced(min(pause, pause/10+time.Since(begin)/4))) {
		err := try()
		if err == nil {
			return
		}
		if time.Since(begin) > patience {
			r.t.Errorf("after %v still not: %s: %v", patience, what, err)
		}
	}
	r.t.FailNow()
}

func (r *trial) explainFailure() {
	if !r.t.Failed() {
		return
	}
	for _, node := range r.lab.Nodes() {
		said, err := shell(r.t.Context(), r.lab, node, `set +e; exec 2>&1; ha status; /run/ha/sbin/crm_mon -1A; tail -n 40 /dev/null "$@"; true`, r.Logs...)
		if err != nil {
			said = err.Error()
		}
		r.t.Logf("%s:\n%s", node, said)
	}
}
