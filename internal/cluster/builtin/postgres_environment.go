package builtin

import (
	"fmt"
	"slices"
	"strings"
)

// reservedVariables begin the names by which the daemon recognises its servers, and those with which libpq
// would redirect or break a replica's connection.
var reservedVariables = []string{"HA_", "USER=", "PGHOSTADDR=", "PGSERVICE=", "PGOPTIONS=", "PGSSL", "PGREQUIRE", "PGCHANNELBINDING=", "PGGSSENCMODE=", "PGTARGETSESSIONATTRS="}

// parsePostgresEnvironment quotes no value in its errors, since that may be a secret.
func parsePostgresEnvironment(text string) (variables []string, err error) {
	for line := range strings.SplitSeq(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		name, value = strings.TrimSpace(name), strings.TrimPrefix(value, " ")
		switch {
		case !ok || !isName(strings.ToLower(name), "_") || name[0] <= '9' || strings.ContainsFunc(value, isControl):
			return nil, fmt.Errorf("entry %d is not of the form NAME = value, with letters, digits and underscores in the name", len(variables)+1)
		case slices.ContainsFunc(reservedVariables, func(prefix string) bool { return strings.HasPrefix(name+"=", prefix) }):
			return nil, fmt.Errorf("%s cannot be set: supervision or replication depends on it; set it in the command that needs it", name)
		case slices.ContainsFunc(variables, func(v string) bool { return strings.HasPrefix(v, name+"=") }):
			return nil, fmt.Errorf("%s is set twice", name)
		}
		variables = append(variables, name+"="+value)
	}
	slices.Sort(variables)
	return variables, nil
}
