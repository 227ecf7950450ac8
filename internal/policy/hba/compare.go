// Package hba compares who may log in under two versions of PostgreSQL's pg_hba.conf.
package hba

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
)

// Refused is the index for connections that match no rule, or one that rejects them.
const Refused = -1

// Change says that some connections are authenticated differently: by the rules with these indexes.
type Change struct{ Before, After int }

// The limits of one comparison. The daemon runs it on a file that the server's user controls.
const (
	maxSelectors = 3000
	maxSteps     = 50_000_000
	maxChanges   = 10_000
	maxWord      = 1000
)

var errTooLarge = errors.New("the rules are too many or too long to compare")

// transports has, for each way to connect, the kinds of rule that apply to it.
var transports = [][]string{
	{"local"},
	{"host", "hostnossl", "hostnogssenc"},
	{"host", "hostssl", "hostnogssenc"},
	{"host", "hostnossl", "hostgssenc"},
}

// Compare returns the changes in the order of the lines. The first matching rule wins, as in the server.
// Where the result depends on groups, patterns or host names, it includes each possible change.
func Compare(before, after []string) ([]Change, error) {
	changes, steps := map[Change]bool{}, 0
	for _, kinds := range transports {
		old, oldErr := selectors(before, kinds)
		next, nextErr := selectors(after, kinds)
		if err := cmp.Or(oldErr, nextErr); err != nil {
			return nil, err
		}
		// Every connection lies in the intersection of the two selectors that decide it.
		for _, a := range old {
			for _, b := range next {
				if !a.mayOverlap(b) {
					continue
				}
				if steps += len(old) + len(next); steps > maxSteps || len(changes) > maxChanges {
					return nil, errTooLarge
				}
				if a.login != b.login && firstMatch(old, a, b) == a && firstMatch(next, a, b) == b {
					changes[Change{a.index, b.index}] = true
				}
			}
		}
	}
	return slices.SortedFunc(maps.Keys(changes), func(a, b Change) int { return cmp.Or(a.Before-b.Before, a.After-b.After) }), nil
}

// selector is the part of a rule for one of its databases and one of its users.
type selector struct {
	sets  [3]set
	index int
	login string // the method with its options; "" for a refusal
}

// selectors splits the rules of some kinds, and adds the refusal with which every file ends.
func selectors(lines, kinds []string) (all []*selector, _ error) {
	for index, line := range slices.Concat(lines, []string{"local all,replication all reject", "host all,replication all all reject"}) {
		r := Parse(line)
		if !slices.Contains(kinds, r.kind) {
			continue
		}
		login := r.method + " " + r.options
		if r.method == "reject" {
			index, login = Refused, ""
		}
		networks := []string{r.address}
		if r.address == "all" {
			networks = []string{"0.0.0.0/0", "::/0"}
		}
		for database := range strings.SplitSeq(r.databases, ",") {
			for user := range strings.SplitSeq(r.users, ",") {
				if len(all) > maxSelectors || max(len(database), len(user), len(r.address)) > maxWord {
					return nil, errTooLarge
				}
				for _, network := range networks {
					all = append(all, &selector{[3]set{databases(database), users(user), addresses(network)}, index, login})
				}
			}
		}
	}
	return all, nil
}

func (s *selector) mayOverlap(other *selector) bool {
	for i := range s.sets {
		if !s.sets[i].mayOverlap(&other.sets[i]) {
			return false
		}
	}
	return true
}

// matches reports whether s is certain to match the connections that a and b have in common.
func (s *selector) matches(a, b *selector) bool {
	for i := range s.sets {
		if !s.sets[i].contains(&a.sets[i]) && !s.sets[i].contains(&b.sets[i]) {
			return false
		}
	}
	return true
}

// firstMatch searches a file that has a or b.
func firstMatch(file []*selector, a, b *selector) *selector {
	return file[slices.IndexFunc(file, func(s *selector) bool { return s.matches(a, b) })]
}
