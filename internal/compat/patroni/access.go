package patroni

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/policy/hba"
)

// access converts pg_hba and pg_ident. Their order matters, so all rules go into hba, and none into clients.
func (h *host) access(local, shared section) {
	h.block.hba = h.rulesInForce(first("pg_hba", local, shared), "hba")
	h.block.ident = h.rulesInForce(first("pg_ident", local, shared), "ident")
	if h.block.hba == nil {
		h.remark(config.ToDo, "postgresql.pg_hba", "Patroni does not maintain pg_hba.conf, so the block has no rules; 'ha plan' lists their lines, to copy into hba")
	}
	h.checkAccess()
	h.checkSuperuser()
}

func (h *host) rulesInForce(s section, option string) []string {
	key, setting := "pg_"+option, option+"_file"
	ownFile := []string{"", key + ".conf", path.Join(h.configDir, key+".conf")}
	if slices.Contains(ownFile, h.parameters[setting]) {
		return h.rules(s, option)
	}
	if s.take(key) != nil {
		h.notInForce(s.at(key), "ignores it while "+setting+" is set")
	}
	h.remark(config.ToDo, "postgresql.parameters."+setting, "that file is no longer used; copy its rules into %s", option)
	return nil
}

// checkSuperuser reports the rules over which the cluster's own first line takes precedence.
func (h *host) checkSuperuser() {
	const own = "local all postgres peer"
	// If the rules are too many to compare, the plan reports that.
	changes, _ := hba.Compare(h.block.hba, append([]string{own}, h.block.hba...))
	for _, c := range changes {
		if c.Before != hba.Refused {
			h.remark(config.Differs, "postgresql.pg_hba", "%q no longer applies to the role postgres, because %q comes first; other system users must connect over TCP, or as another role", hba.Parse(h.block.hba[c.Before]), own)
		}
	}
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
