package readiness

import (
	"slices"
	"testing"

	"linuxha/internal/cluster"
)

func TestOnlyDifferentPackagesAreNamed(t *testing.T) {
	member := func(name string, versions map[string]string) *cluster.Member {
		m := &cluster.Member{Name: name}
		set := cluster.SetPackages(m, map[string]map[string]string{"data": versions})[0].Attribute
		m.Attributes = []cluster.NVPair{{Name: set.Name, Value: set.Value}}
		return m
	}
	alpha := member("alpha", map[string]string{"db": "10.11", "same": "1", "missing": "2", "not-asked-yet": "3"})
	beta := member("beta", map[string]string{"db": "11.4", "same": "1", "missing": ""})
	var got []string
	for _, note := range packageNotes("data", alpha, beta) {
		got = append(got, note.Text)
	}
	want := []string{"the package db is 10.11 on alpha, and 11.4 on beta", "the package missing is 2 on alpha, and not installed on beta"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
