// Package drbdevents reads the output of 'drbdsetup events2 --now'.
package drbdevents

import (
	"iter"
	"strings"
)

// Objects yields the kind and the fields of each line such as "exists device name:r0 disk:UpToDate".
// The last line of a complete output has the kind "-".
func Objects(output string) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		for line := range strings.Lines(output) {
			words := strings.Fields(line)
			if len(words) < 2 || words[0] != "exists" {
				continue
			}
			fields := map[string]string{}
			for _, word := range words[2:] {
				name, value, _ := strings.Cut(word, ":")
				fields[name] = value
			}
			if !yield(words[1], fields) {
				return
			}
		}
	}
}
