package postgres

import (
	"fmt"
	"strings"
	"testing"

	"linuxha/internal/agent/postgres/conf"
)

func TestAnAdoptionListsEachChangeOfAccess(t *testing.T) {
	var server conf.Server
	server.User = "postgres"
	server.PostgresParams.HBA = []string{"local all all md5", "host all all 0.0.0.0/0 ldap ldapbindpasswd=SECRET"}
	var r remarks
	previewHBA(&r, formerRules{path: "old", lines: []string{"3", "5", "8"}, texts: []string{
		"local all all md5", "host all all 10.0.0.0/28 ldap ldapbindpasswd=SECRET", "host replication backup 10.0.0.9/32 md5",
	}}, server.ClientRules())
	previewIdent(&r, formerRules{path: "maps", lines: []string{"1"}, texts: []string{"ops alice app"}}, []string{"ops alice app", "ops bob app"})
	for text, want := range map[string]bool{
		`adds access: "host all all 0.0.0.0/0 ldap"`:                            true,
		`adds access: "host all all ::1/128 scram-sha-256"`:                     true,
		`"local all postgres peer" takes precedence over these lines of old: 3`: true,
		"rules on these lines: 8":                                               true, "maps lacks: ops bob app": true,
		"SECRET": false, "127.0.0.1": false, "alice": false, `"local all all md5"`: false,
	} {
		if strings.Contains(fmt.Sprint(r), text) != want {
			t.Errorf("want %q in the plan: %t\n%v", text, want, r)
		}
	}
}
