package conf

import (
	"fmt"
	"strings"

	"linuxha/internal/agent/postgres/certs"
)

// The database roles of the cluster. They have no passwords.
const (
	ReplicationRole = "ha_replication"
	AdminRole       = "ha_admin"
)

// PasswordRole stands in for ReplicationRole at a server whose certificate cannot be verified. SCRAM with
// channel binding proves that the other end of the TLS connection knows this role's secret.
const PasswordRole = "ha_replication_scram"

// ReplicationRoles are those as which the cluster's replicas log in.
var ReplicationRoles = []string{ReplicationRole, PasswordRole}

// PasswordRules are the lines of HBAFile for PasswordRole, which needs a client certificate too.
const PasswordRules = "hostssl replication,postgres " + PasswordRole + " all scram-sha-256 clientcert=verify-ca\n" +
	"host replication,all " + PasswordRole + " all reject\n" +
	"local replication,all " + PasswordRole + " reject\n"

// CertifiedRoles are those that only the cluster's CA may certify.
var CertifiedRoles = []string{ReplicationRole, AdminRole}

// byCertificate compares the whole subject, on which certs.Restrict relies.
const byCertificate = "cert clientname=DN map=ha_subjects"

// HBA returns HBAFile. In it the first match wins.
func (s Server) HBA() string {
	clients := s.ClientRules()
	lines := []string{
		clients[0] + " map=ha",
		"local all " + AdminRole + " peer map=ha",
		"hostssl replication,postgres " + ReplicationRole + " all " + byCertificate,
		"hostssl all " + AdminRole + " all " + byCertificate,
		"host replication,all " + ReplicationRole + "," + AdminRole + " all reject",
		"local replication,all " + ReplicationRole + "," + AdminRole + " reject",
	}
	return header + PasswordRules + strings.Join(append(lines, clients[1:]...), "\n") + "\n"
}

// ClientRules returns the rules of HBAFile without the cluster's own access. The first is the superuser's.
func (s Server) ClientRules() []string {
	lines := []string{fmt.Sprintf("local all %q peer", s.User)}
	lines = append(lines, s.PostgresParams.HBA...)
	for _, network := range s.Clients {
		lines = append(lines, fmt.Sprintf("host all all %s scram-sha-256", network))
	}
	return append(lines, "local replication,all all peer", "host all all 127.0.0.1/32 scram-sha-256", "host all all ::1/128 scram-sha-256")
}

// Ident returns IdentFile, which lets the daemon's user log in as the superusers.
func (s Server) Ident(daemonUser string) string {
	return header + fmt.Sprintf("ha %q %[1]q\nha %q %[1]q\nha %[2]q %s\n", s.User, daemonUser, AdminRole) + s.otherMaps()
}

func (s Server) otherMaps() string {
	var lines []string
	for _, role := range CertifiedRoles {
		lines = append(lines, fmt.Sprintf("ha_subjects %q %s", certs.Subject(role), role))
	}
	return strings.Join(append(lines, s.PostgresParams.Ident...), "\n") + "\n"
}
