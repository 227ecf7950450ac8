// Package mutation holds deliberate violations of the safety rules, which the simulator must
// detect. Each is a small source replacement in rules/*.txt, so the shipped code contains none of
// them. WriteOverlay compiles them all into one test binary, in which Active selects one at run
// time. docs/internals/SIMULATOR.md describes the file format.
package mutation

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
)

var (
	// Compiled reports whether this binary was built with the overlay.
	Compiled bool
	// Active is the name of the mutation in effect. Change it only between simulated runs.
	Active string
)

// Mutation disables one part of a safety rule.
type Mutation struct {
	Name      string
	Rule      string   // the name of its file: an anchor in SAFETY.md
	Scenarios []string // the simulator's tests that must fail with it
	Random    Random
	edits     []edit
}

// Random is how random worlds detect a mutation. It is "" if they are not expected to.
type Random string

const (
	Quick    Random = "quick"    // a safety check fails within a few seeds
	Slow     Random = "slow"     // a safety check fails, perhaps only after hundreds of seeds
	Liveness Random = "liveness" // it is enough that the cluster stops making progress
)

// edit is one replacement in one function.
type edit struct {
	position string // in its rule file
	pkg      string // below internal
	function string // "name" or "Type.name"
	old, new string // without old, new is inserted at the start of the function
}

//go:embed rules/*.txt reports/*.txt
var rules embed.FS

// All returns the mutations for the simulator, sorted by their files.
func All() ([]Mutation, error) { return load(rules, "rules") }

// OfReports returns the mutations of what ha says, which the judge must detect in a lab.
func OfReports() ([]Mutation, error) { return load(rules, "reports") }

func load(files fs.FS, dir string) ([]Mutation, error) {
	names, err := fs.Glob(files, dir+"/*.txt")
	if err != nil {
		return nil, err
	}
	var all []Mutation
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		parsed, err := parse(name, string(text))
		if err != nil {
			return nil, err
		}
		all = append(all, parsed...)
	}
	for i, m := range all {
		switch {
		case slices.ContainsFunc(all[:i], func(other Mutation) bool { return other.Name == m.Name }):
			return nil, fmt.Errorf("two mutations are named %q", m.Name)
		case len(m.edits) == 0 || slices.ContainsFunc(m.edits, func(e edit) bool { return e.old == e.new }):
			return nil, fmt.Errorf("mutation %q needs an @@ line, and a - or + line after each", m.Name)
		case len(m.Scenarios) == 0 && m.Random == "":
			return nil, fmt.Errorf("no test detects mutation %q: add a scenarios: or random: line", m.Name)
		}
	}
	return all, nil
}

// parse reads a rule file, which is named after its rule.
func parse(name, text string) (all []Mutation, err error) {
	rule := strings.TrimSuffix(path.Base(name), ".txt")
	for i, line := range strings.Split(text, "\n") {
		position := fmt.Sprintf("%s:%d", name, i+1)
		title, begins := strings.CutPrefix(line, "mutation: ")
		switch {
		case strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#"):
		case begins:
			all = append(all, Mutation{Name: strings.TrimSpace(title), Rule: rule})
		case len(all) == 0:
			return nil, fmt.Errorf("%s: want 'mutation: NAME'", position)
		default:
			if err := all[len(all)-1].addLine(position, line); err != nil {
				return nil, fmt.Errorf("%s: %w", position, err)
			}
		}
	}
	return all, nil
}

func (m *Mutation) addLine(position, line string) error {
	words := strings.Fields(line)
	switch mark := line[0]; {
	case len(m.edits) > 0 && (mark == ' ' || mark == '-' || mark == '+'):
		e := &m.edits[len(m.edits)-1]
		if mark != '+' {
			e.old += line[1:] + "\n"
		}
		if mark != '-' {
			e.new += line[1:] + "\n"
		}
	case words[0] == "@@" && len(words) == 3:
		m.edits = append(m.edits, edit{position: position, pkg: words[1], function: words[2]})
	case words[0] == "scenarios:":
		m.Scenarios = append(m.Scenarios, words[1:]...)
	case words[0] == "random:":
		m.Random = Random(strings.Join(words[1:], " "))
		if !slices.Contains([]Random{Quick, Slow, Liveness}, m.Random) {
			return fmt.Errorf("random: want %s, %s or %s", Quick, Slow, Liveness)
		}
	default:
		return errors.New("want 'scenarios: TESTS', 'random: KIND', '@@ PACKAGE FUNCTION', or after that a line that begins with -, + or a space")
	}
	return nil
}
