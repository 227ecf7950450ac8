package builtin

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// parseHBA checks the lines well, because a server does not start with a bad one.
func parseHBA(text string) ([]string, error) { return parseAccessLines(text, checkHBA) }

func parseIdent(text string) ([]string, error) { return parseAccessLines(text, checkIdent) }

func parseAccessLines(text string, check func(fields []string) error) (lines []string, err error) {
	for line := range strings.SplitSeq(text, "\n") {
		fields := HBAFields(line)
		if len(fields) == 0 {
			continue
		}
		if strings.ContainsFunc(line, isControl) || strings.HasSuffix(strings.TrimSpace(line), `\`) {
			return nil, fmt.Errorf("%q must be a single line", line)
		}
		if err := check(fields); err != nil {
			return nil, fmt.Errorf("%q %w", line, err)
		}
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines, nil
}

// HBAFields splits a line. A list continues after a comma, and quotes protect any character.
func HBAFields(line string) (fields []string) {
	quoted, within, comma := false, false, false
	for _, r := range line {
		switch {
		case r == '#' && !quoted:
			return fields
		case (r == ' ' || r == '\t') && !quoted:
			within = comma
			continue
		case !within:
			fields, within = append(fields, ""), true
		}
		if comma = r == ',' && !quoted; r == '"' {
			quoted = !quoted
		} else {
			fields[len(fields)-1] += string(r)
		}
	}
	return fields
}

func checkHBA(fields []string) error {
	malformed := errors.New(`is not a pg_hba.conf line such as "hostssl app app 10.0.0.0/24 scram-sha-256"`)
	local, method := fields[0] == "local", 3
	if !local {
		if !slices.Contains([]string{"host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"}, fields[0]) || len(fields) < 5 {
			return malformed
		}
		method = 4
		if _, err := netip.ParsePrefix(fields[3]); err != nil && strings.Contains(fields[3], "/") {
			return fmt.Errorf("has the bad network %q", fields[3])
		} else if _, err := netip.ParseAddr(fields[3]); err == nil {
			if _, err := netip.ParseAddr(fields[4]); err != nil {
				return errors.New("has an address without a prefix length, such as /32")
			}
			method = 5
		}
	}
	if len(fields) <= method {
		return malformed
	}
	switch name := fields[method]; {
	case name == "trust" && !local:
		return errors.New("would admit network clients without authentication: use scram-sha-256")
	case !slices.Contains([]string{"trust", "reject", "scram-sha-256", "md5", "password", "gss", "ident", "peer", "pam", "ldap", "radius", "oauth", "cert"}, name),
		name == "peer" && !local, name == "gss" && local, name == "cert" && fields[0] != "hostssl":
		return fmt.Errorf("has the method %q, which does not exist for such connections", name)
	case slices.ContainsFunc(fields[method+1:], func(option string) bool { return !strings.Contains(option, "=") }):
		return errors.New("has an option that is not of the form name=value")
	}
	return nil
}

// checkIdent admits only plain map names, since a list, an @file or an include could add to the cluster's maps.
// It admits no @file elsewhere either: a server that cannot read one starts without any map.
func checkIdent(fields []string) error {
	switch name := strings.ToLower(fields[0]); {
	case len(fields) != 3 || !isName(name, "_-.") || slices.Contains(postgresIncludes, name):
		return errors.New(`is not a pg_ident.conf line such as "ops alice app"`)
	case name == "ha" || strings.HasPrefix(name, "ha_"):
		return errors.New("names a map of the cluster: choose a name other than ha and ha_*")
	case strings.Contains(strings.Join(fields, ","), ",@"):
		return errors.New("has an @ that begins a name or follows a comma: write a line for each user instead of an @file")
	}
	return nil
}

// UselessHBA describes the hba lines that need an option which is not set, without quoting them. Version
// 0.5 has stored such lines, so ParsePostgres accepts them.
func (p PostgresParams) UselessHBA() (reasons []string) {
	for _, line := range p.HBA {
		fields := HBAFields(line)
		for _, field := range fields[min(4, len(fields)):] {
			option, value, _ := strings.Cut(field, "=")
			defines := func(line string) bool { return HBAFields(line)[0] == value }
			if option == "map" && value != "ha" && !slices.ContainsFunc(p.Ident, defines) {
				reasons = append(reasons, fmt.Sprintf("hba uses the map %q, which ident does not define", value))
			} else if (field == "cert" || option == "clientcert") && p.ClientCA == "" {
				reasons = append(reasons, fmt.Sprintf("hba requires a client certificate of %q, but client_ca is not set", fields[2]))
			}
		}
	}
	return slices.Compact(reasons)
}
