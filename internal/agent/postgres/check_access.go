package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
)

// checkAccess refuses a change of the access rules if they would not work here; one bad line keeps all of
// them out of force. Without a change, the audit reports that.
func (db database) checkAccess(ctx context.Context) []cluster.AgentProblem {
	current, _ := db.audited.database()
	was, p := current.config.PostgresParams, db.config.PostgresParams
	if admissionOf(p).equal(admissionOf(was)) {
		return nil
	}
	if _, err := db.clientCAs(); err != nil && p.ClientCA != was.ClientCA {
		return refuse(cluster.AgentProblem{Parameter: "client_ca", Text: err.Error(), Hint: "put the file on every node, readable for the user " + p.User})
	}
	if _, err := db.checkRules(ctx, conf.HBAFile, p.HBA); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "hba", Text: err.Error()})
	}
	if _, err := db.checkRules(ctx, conf.IdentFile, p.Ident); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "ident", Text: err.Error()})
	}
	return nil
}

// checkRules has a postmaster load the lines of pg_hba.conf or pg_ident.conf. If it does not get that far,
// there is no error, and the audit is the test.
func (db database) checkRules(ctx context.Context, file string, lines []string) (loaded bool, err error) {
	if len(lines) == 0 {
		return true, nil
	}
	settings := map[string]string{}
	if libraries := db.config.Settings["oauth_validator_libraries"]; libraries != "" {
		settings["oauth_validator_libraries"] = libraries
	}
	log := db.dryStart(ctx, settings, map[string]string{file: strings.Join(lines, "\n") + "\n"})
	if complaint, number := firstComplaint(log); number > 0 {
		return false, fmt.Errorf("PostgreSQL %d rejects entry %d: %s", db.Version, number, complaint)
	} else if complaint != "" {
		return false, fmt.Errorf("PostgreSQL %d rejects an entry: %s", db.Version, complaint)
	}
	return strings.Contains(log, "startup process"), nil // which it starts after that
}

// firstComplaint returns the postmaster's first message about a rule, and the rule's line if it is named.
func firstComplaint(log string) (complaint string, number int) {
	// The SQLSTATEs of a bad configuration file, regular expression and value, and of an unreadable @file.
	states := []string{"F0000", "2201B", "22023", "58P01", "42501"}
	for line := range strings.Lines(log) {
		parts := strings.SplitN(strings.TrimSpace(line), "|", 3)
		if len(parts) < 3 || parts[0] != "postmaster" || !slices.Contains(states, parts[1]) {
			continue
		}
		if text, ok := strings.CutPrefix(parts[2], "LOG:  "); !ok && complaint != "" {
			fmt.Sscanf(parts[2], "CONTEXT:  line %d", &number)
		} else if complaint != "" {
			break
		} else if ok {
			complaint = text
		}
	}
	return complaint, number
}
