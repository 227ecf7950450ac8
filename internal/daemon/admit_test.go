package daemon

import (
	"os"
	"path/filepath"
	"testing"

	"linuxha/internal/cluster"
)

func TestWhichHostHasAMembersAddresses(t *testing.T) {
	m, none := &cluster.Member{Links: []string{"10.0.0.2:7"}}, new(uint64)
	for name, c := range map[string]struct {
		request joinRequest
		want    bool
	}{
		"the member":             {joinRequest{Links: m.Links, Borrowed: none}, true},
		"its backup in a new VM": {joinRequest{Links: m.Links, Borrowed: none, Copied: true}, true},
		"a clone":                {joinRequest{Links: m.Links, Borrowed: none, Elsewhere: true}, false},
		"a clone with new links": {joinRequest{Links: []string{"10.0.0.3:7"}, Borrowed: none}, false},
		"a clone that runs 0.5":  {joinRequest{Links: m.Links}, false},
	} {
		if got := c.request.hasAddressesOf(m); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestTheCopyNamesItsLineage(t *testing.T) {
	root := Root(t.TempDir())
	if err := os.MkdirAll(filepath.Dir(root.Configuration()), 0o700); err != nil || lineageOfCopy(root) != "" {
		t.Fatalf("without a copy: %q, %v", lineageOfCopy(root), err)
	}
	if err := writeConfiguration(root, &cluster.State{Lineage: cluster.Lineage{ID: "abc"}}); err != nil || lineageOfCopy(root) != "abc" {
		t.Errorf("got %q, %v", lineageOfCopy(root), err)
	}
}
