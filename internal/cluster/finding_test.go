package cluster

import "testing"

func TestAReleasedFindingOfAFullFileSystemIsUnderstood(t *testing.T) {
	for stored, want := range map[string]bool{
		"warning a write to /srv failed: no space left on device": true,
		"warning a write to /srv failed: disk quota exceeded":     false,
		"warning a write to /srv has taken more than 3s":          false,
	} {
		if got := FoundNoSpace(parseFinding(stored)); got != want {
			t.Errorf("%q: got %t", stored, got)
		}
	}
}
