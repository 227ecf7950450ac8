package conf

import (
	"strings"

	"linuxha/internal/cluster/builtin"
)

// Entry is a rule or an assignment, in a spelling that comments and spacing do not change.
type Entry struct {
	File string `json:"file"`
	Line int    `json:"-"`
	Text string `json:"text"`
}

// ReadRules returns the entries of pg_hba.conf or pg_ident.conf and its includes.
func ReadRules(files Files, path string) (entries []Entry, err error) {
	var continued []string
	err = Walk(files, path, func(path string, number int, line string) {
		if start, ok := strings.CutSuffix(line, `\`); ok {
			continued = append(continued, start)
			return
		}
		if fields := builtin.HBAFields(strings.Join(continued, "") + line); fields != nil {
			entries = append(entries, Entry{path, number - len(continued), `"` + strings.Join(fields, `" "`) + `"`})
		}
		continued = nil
	})
	return entries, err
}

// ReadAssignments returns the entries of postgresql.conf and its includes, or of Debian's environment.
func ReadAssignments(files Files, path string) (entries []Entry, err error) {
	err = Walk(files, path, func(path string, number int, line string) {
		if name, value := split(line); name != "" {
			entries = append(entries, Entry{path, number, strings.ToValidUTF8(name+"="+quote(value), "?")}) // as JSON needs
		}
	})
	return entries, err
}
