// Package golden compares results with files: a public interface with the list of its entries, which
// may only grow, and decisions with a table of cases.
package golden

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// File is the record of one interface.
type File struct {
	Path string
	// Update adds new entries to the file. It never removes one.
	Update bool
}

// Check returns an error unless the file has exactly these entries.
func (f File) Check(entries []string) error {
	text, err := os.ReadFile(f.Path)
	if err != nil {
		return err
	}
	recorded := sorted(strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }))
	entries = sorted(entries)

	var problems []error
	for _, entry := range without(recorded, entries) {
		problems = append(problems, fmt.Errorf("lost or changed, which breaks other programs: %s", entry))
	}
	if !f.Update {
		for _, entry := range without(entries, recorded) {
			problems = append(problems, fmt.Errorf("new; run this test with -update to record it: %s", entry))
		}
	}
	if err := errors.Join(problems...); err != nil {
		return fmt.Errorf("%s:\n%w", f.Path, err)
	}
	if !f.Update {
		return nil
	}
	return os.WriteFile(f.Path, []byte(strings.Join(entries, "\n")+"\n"), 0o644)
}

func sorted(entries []string) []string { return slices.Compact(slices.Sorted(slices.Values(entries))) }

// without returns the entries that a sorted list lacks.
func without(entries, list []string) []string {
	return slices.DeleteFunc(slices.Clone(entries), func(entry string) bool {
		_, found := slices.BinarySearch(list, entry)
		return found
	})
}
