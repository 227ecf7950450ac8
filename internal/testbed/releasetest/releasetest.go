// Package releasetest separates the tests that are too slow for CI from the others.
package releasetest

import (
	"os"
	"testing"
)

// Running reports whether this is 'make release-check'.
func Running() bool { return os.Getenv("HA_RELEASE_CHECK") != "" }

// Only skips a test outside 'make release-check'.
func Only(t testing.TB) {
	t.Helper()
	if !Running() {
		t.Skip("slow: set HA_RELEASE_CHECK=1")
	}
}
