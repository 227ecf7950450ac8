package conf

import (
	"fmt"
	"strings"
)

// The database roles of the cluster. They log in with certificates only.
const (
	ReplicationRole = "ha_replication"
	AdminRole       = "ha_admin"
)

// HBA returns HBAFile. In it the first match wins.
func (s Server) HBA() string {
	lines := []string{
		fmt.Sprintf("local all %q peer map=ha", s.User),
		"hostssl replication,postgres " + ReplicationRole + " all cert",
		"hostssl all " + AdminRole + " all cert",
		"host replication,all " + ReplicationRole + "," + AdminRole + " all reject",
		"local replication,all " + ReplicationRole + "," + AdminRole + " reject",
	}
	lines = append(lines, s.PostgresParams.HBA...)
	for _, network := range s.Clients {
		lines = append(lines, fmt.Sprintf("host all all %s scram-sha-256", network))
	}
	lines = append(lines, "local replication,all all peer", "host all all 127.0.0.1/32 scram-sha-256", "host all all ::1/128 scram-sha-256")
	return header + strings.Join(lines, "\n") + "\n"
}

// Ident returns IdentFile, which lets the daemon's user log in as the superuser.
func (s Server) Ident(daemonUser string) string {
	return header + fmt.Sprintf("ha %q %[1]q\nha %q %[1]q\n", s.User, daemonUser)
}
