package judge

import (
	"fmt"
	"slices"
	"strings"
)

// Limit is a known way in which the product breaks a rule in one row.
type Limit struct {
	// Name is that of a finding. A rule without a clause covers all of its clauses.
	Name string
	// Sometimes is set if the finding depends on timing, so that a run without it shows no repair.
	Sometimes bool
}

// Limits are those of one row.
type Limits []Limit

// ByDesign returns the limits of a row that always breaks some rules.
func ByDesign(rules ...Rule) Limits {
	var limits Limits
	for _, rule := range rules {
		limits = append(limits, Limit{Name: string(rule)})
	}
	return limits
}

func (l Limit) covers(f Finding) bool { return l.Name == f.Name() || l.Name == string(f.Rule) }

// Allow reports whether a finding is known.
func (limits Limits) Allow(f Finding) bool {
	return slices.ContainsFunc(limits, func(l Limit) bool { return l.covers(f) })
}

// Repaired returns the limits that all findings of a row no longer justify. They have to be removed.
func (limits Limits) Repaired(findings []Finding) Limits {
	return slices.DeleteFunc(slices.Clone(limits), func(l Limit) bool {
		return l.Sometimes || slices.ContainsFunc(findings, l.covers)
	})
}

// ParseLimits reads lines of the form "ROW RULE[/CLAUSE] always|sometimes", and returns them by row. A
// paragraph has the lines of one cause, and needs one with "always": the repair then fails that row, and
// so no line outlives its cause.
func ParseLimits(text string) (map[string]Limits, error) {
	byRow := map[string]Limits{}
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		var ofCause Limits
		for line := range strings.Lines(paragraph) {
			line, _, _ = strings.Cut(line, "#")
			fields := strings.Fields(line)
			if len(fields) == 0 {
				continue
			}
			if len(fields) != 3 || !slices.Contains([]string{"always", "sometimes"}, fields[2]) {
				return nil, fmt.Errorf("%q: want a row, a rule, and 'always' or 'sometimes'", fields)
			}
			limit := Limit{Name: fields[1], Sometimes: fields[2] == "sometimes"}
			byRow[fields[0]] = append(byRow[fields[0]], limit)
			ofCause = append(ofCause, limit)
		}
		if len(ofCause) > 0 && len(ofCause.Repaired(nil)) == 0 {
			return nil, fmt.Errorf("no row always shows the cause of %s: remove its paragraph, or add a row that does", ofCause[0].Name)
		}
	}
	return byRow, nil
}
