package patroni

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// access converts pg_hba and pg_ident. Their order matters, so all rules go into hba, and none into clients.
func (h *host) access(local, shared, bootstrap section) {
	if !local.has("pg_hba") && !shared.has("pg_hba") {
		h.remark(config.ToDo, "postgresql.pg_hba", "Patroni does not maintain pg_hba.conf, so the block may lack rules; 'ha plan' lists their lines, to copy into hba")
	}
	h.block.hba = h.rules(first("pg_hba", local, shared, bootstrap), "hba")
	h.block.ident = h.rules(first("pg_ident", local, shared), "ident")
	h.checkAccess()
}

func (h *host) rules(s section, option string) (rules []string) {
	var (
		word   = regexp.MustCompile(`#.*|("[^"]*"?|[^\s"#])+`)
		secret = regexp.MustCompile(`(?i)"?(ldapbindpasswd|radiussecrets?)"?=("[^"]*"?|,\s*|[^\s"])*`)
		quoted = regexp.MustCompile(`(?i)^"(ldapbindpasswd|radiussecrets?)=.*`)
	)
	for i, line := range s.list("pg_" + option) {
		at := fmt.Sprintf("%s, rule %d", s.at("pg_"+option), i+1)
		words := slices.DeleteFunc(word.FindAllString(line, -1), func(w string) bool { return w[0] == '#' })
		if len(words) == 0 {
			continue
		}
		for j := range words {
			if words[j] = quoted.ReplaceAllString(words[j], "$1="); words[j] == "trust" && j >= 4 && words[0] != "local" {
				words[j] = "scram-sha-256"
				h.remark(config.Differs, at, "trust is refused for TCP, so these clients now need a password")
			}
		}
		rule := strings.Join(words, " ")
		if secret.MatchString(rule) {
			rule = secret.ReplaceAllString(rule, "$1="+cluster.HiddenValue)
			h.remark(config.ToMend, at, "its password is not printed; write it in place of %s", cluster.HiddenValue)
		}
		if !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// checkAccess reports the rules that 'ha plan' would refuse.
func (h *host) checkAccess() {
	b := &h.block
	if params, bad := builtin.ParsePostgres(map[string]string{"hba": strings.Join(b.hba, "\n"), "ident": strings.Join(b.ident, "\n"), "client_ca": b.clientCA}); len(bad) == 0 {
		for _, reason := range params.UselessHBA() {
			h.remark(config.ToMend, "postgres "+b.name, "%s", reason)
		}
	}
}
