package postgres

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/policy/hba"
)

// formerRules is a pg_hba.conf or pg_ident.conf that an adoption replaces.
type formerRules struct {
	path  string
	hint  string // how to keep a rule
	texts []string
	lines []string // the plan names a rule by its line, since it may contain a password
}

func (db database) readFormerRules(r *remarks, path, option string) formerRules {
	f := formerRules{path: path, hint: "copy those that clients need into " + option}
	entries, err := conf.ReadRules(db.Dir, path)
	if err != nil && db.Dir.Exists(path) {
		r.add(f.hint, "%s is no longer used, and not all of its rules can be read: %v", path, err)
	}
	for _, e := range entries {
		f.texts = append(f.texts, e.Text)
		f.lines = append(f.lines, strings.TrimPrefix(fmt.Sprint(e.File, ":", e.Line), path+":"))
	}
	return f
}

func (f formerRules) reportLost(r *remarks, lines []string) {
	if lines != nil {
		r.add(f.hint, "%s is no longer used, and the block lacks all or part of its rules on these lines: %s", f.path, strings.Join(lines, ", "))
	}
}

// previewAccess lists the logins that an adoption adds, removes or authenticates differently.
func (db database) previewAccess(r *remarks, f former) {
	r.add("", "the adoption adds access for the cluster: %s logs in locally as %s, and the nodes as %s, by certificate",
		db.agent.user, db.config.User, strings.Join(conf.CertifiedRoles, " and "))
	previewHBA(r, db.readFormerRules(r, f.accessFile("hba_file", conf.HBAFile), "hba"), db.config.ClientRules())
	previewIdent(r, db.readFormerRules(r, f.accessFile("ident_file", conf.IdentFile), "ident"), db.config.PostgresParams.Ident)
}

// previewHBA takes the result of ClientRules.
func previewHBA(r *remarks, old formerRules, rules []string) {
	changes, err := hba.Compare(old.texts, rules)
	if err != nil {
		r.add("compare it with hba and clients yourself", "%s is no longer used, and the changes of access are unknown: %v", old.path, err)
		return
	}
	replaced, added := map[int][]string{}, map[int]bool{} // by the new rule
	for _, c := range changes {
		if c.Before == hba.Refused {
			added[c.After] = true
		} else {
			replaced[c.After] = append(replaced[c.After], old.lines[c.Before])
		}
	}
	old.reportLost(r, replaced[hba.Refused])
	for i, line := range rules {
		toClose, toKeep := "to keep them out, narrow the block's rules, or put a reject rule into hba", "to keep the former method, put those rules first in hba"
		if i == 0 {
			toClose, toKeep = "the cluster needs this rule", "the cluster needs this rule; other system users must connect over TCP, or as another role"
		}
		if added[i] {
			r.add(toClose, "the adoption adds access: %q admits clients that %s does not", hba.Parse(line), old.path)
		}
		if lines := replaced[i]; lines != nil {
			r.add(toKeep, "the adoption changes how clients log in: %q takes precedence over these lines of %s: %s", hba.Parse(line), old.path, strings.Join(lines, ", "))
		}
	}
}

func previewIdent(r *remarks, old formerRules, mappings []string) {
	before, after := strings.Join(old.texts, "\n"), strings.Join(mappings, "\n")
	var lost []string
	for i, text := range old.texts {
		if !conf.Covers(after, text) {
			lost = append(lost, old.lines[i])
		}
	}
	old.reportLost(r, lost)
	added := slices.DeleteFunc(slices.Clone(mappings), func(line string) bool { return conf.Covers(before, line) })
	if len(added) > 0 {
		r.add("", "the adoption adds access: ident has mappings that %s lacks: %s", old.path, strings.Join(added, "; "))
	}
}
