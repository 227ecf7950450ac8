// Package tier sorts tests into three tiers: 'make test', .ci/run and 'make release-check'. Each
// tier includes those before it.
//
// A test that needs a lab, a real service or much time calls Quick, CI or Release in its first
// line, where scripts/test finds it. Its subtests may name a higher tier. Any other test is a unit
// test: it runs in every tier, and under -short.
package tier

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

const (
	quick = iota
	ci
	release
)

// names are the values of HA_TIER.
var names = []string{quick: "quick", ci: "ci", release: "release"}

// marked holds the names of the tests that have stated their tier.
var marked sync.Map

// Quick marks the end-to-end test of a main feature, which 'make test' runs.
func Quick(t testing.TB) { t.Helper(); mark(t, quick) }

// CI marks a test that must pass before every merge.
func CI(t testing.TB) { t.Helper(); mark(t, ci) }

// Release marks a test that only 'make release-check' runs.
func Release(t testing.TB) { t.Helper(); mark(t, release) }

// Pick returns the value for the running tier, such as the size of a sample.
func Pick[T any](inQuick, inCI, inRelease T) T {
	return []T{inQuick, inCI, inRelease}[running()]
}

// IsQuick reports whether the lowest tier is running.
func IsQuick() bool { return running() == quick }

// IsRelease reports whether the highest tier is running.
func IsRelease() bool { return running() == release }

// Require fails a test that has not stated its tier. Benchmarks have none.
func Require(t testing.TB) {
	t.Helper()
	test, _, _ := strings.Cut(t.Name(), "/")
	if _, ok := marked.Load(test); !ok && strings.HasPrefix(test, "Test") {
		t.Fatalf("%s is not a unit test: make tier.Quick(t), tier.CI(t) or tier.Release(t) its first line", test)
	}
}

func mark(t testing.TB, tier int) {
	t.Helper()
	if testing.Short() || running() < tier {
		t.Skipf("tier: needs HA_TIER=%s and no -short", names[tier])
	}
	marked.Store(t.Name(), true)
}

func running() int {
	name := os.Getenv("HA_TIER")
	switch {
	case slices.Contains(names, name):
		return slices.Index(names, name)
	case name != "":
		panic(fmt.Sprintf("HA_TIER=%s: want one of %q", name, names))
	case testing.Short():
		return quick
	}
	return ci
}
