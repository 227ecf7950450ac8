package postgres

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/hex"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// servedCertificate is the administrator's certificate that the server was last seen to present.
type servedCertificate struct {
	parsed *x509.Certificate // nil if unknown
	chain  []*x509.Certificate
	loaded string // the time of the server's reload

	trust     replication.Trust
	untrusted error // why the trust is empty
}

func (a *audited) certificate() servedCertificate {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.served
}

// noteCertificate is called at each audit, because a CA can expire while the chain stays the same.
func (a *audited) noteCertificate(chain []*x509.Certificate, loaded string) {
	served := servedCertificate{chain: chain, loaded: loaded}
	if len(chain) > 0 {
		served.parsed = chain[0]
		served.trust, served.untrusted = trustOfChain(chain)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.served = served
}

// tlsFile returns the absolute path in a setting, or "".
func (db database) tlsFile(setting string) string {
	path := db.config.Settings[setting]
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(db.Dir.Path, path)
}

// checkTLSFiles only warns, because all nodes may have the same certificate.
func (db database) checkTLSFiles() []cluster.AgentProblem {
	inData := func(setting string) bool {
		return strings.HasPrefix(filepath.Clean(db.tlsFile(setting)), db.Dir.Path+"/")
	}
	if !inData("ssl_cert_file") && !inData("ssl_key_file") {
		return nil
	}
	return []cluster.AgentProblem{{Parameter: "settings", Remark: true,
		Text: "the TLS certificate or key is in the data directory, where a rewind or rebuild replaces it with the primary's",
		Hint: "if each node has its own, move both files elsewhere, and change ssl_cert_file and ssl_key_file"}}
}

// auditCertificate compares an administrator's certificate with the one that clients get.
func (db database) auditCertificate(ctx context.Context, s *session.Session) ([]replication.Finding, error) {
	file := db.tlsFile("ssl_cert_file")
	if file == "" {
		db.audited.noteCertificate(nil, "")
		return nil, nil
	}
	// The server reads it, since it may need one of its user's groups for that.
	row, err := s.Row(ctx, "select encode(pg_read_binary_file("+session.Literal(file)+", 0, 1 << 20), 'hex'), pg_conf_load_time()")
	if session.Refused(err) {
		return []replication.Finding{notInForce("restore it, or the next start fails", "the server cannot read %s", file)}, nil
	} else if err != nil {
		return nil, err
	}
	text, _ := hex.DecodeString(row[0])
	if chain, err := certs.Decode(text); err == nil && chain != nil {
		last := db.audited.certificate()
		presented := last.chain
		if last.loaded != row[1] || !bytes.Equal(presented[0].Raw, chain[0]) {
			presented, err = session.Certificates(ctx, net.JoinHostPort(strings.Replace(db.config.Listen, "*", "127.0.0.1", 1), strconv.Itoa(db.config.Port)))
		}
		if err != nil {
			return []replication.Finding{notInForce("see the server's log", "the certificate cannot be verified, because a local TLS connection fails")}, nil
		}
		db.audited.noteCertificate(presented, row[1])
		if bytes.Equal(presented[0].Raw, chain[0]) {
			return nil, nil
		}
	}
	return []replication.Finding{notInForce(db.reloadHint(), "the server does not use the certificate that is now in %s", file)}, nil
}

// inspectCertificate reports why clients that verify the server may refuse it.
func (db database) inspectCertificate(report *replication.Report) {
	c := db.audited.certificate().parsed
	if c == nil {
		return
	}
	hint := "replace " + db.tlsFile("ssl_cert_file") + " on that node, and " + db.reloadHint()
	report.Findings = append(report.Findings, certificateDates(c, time.Now(), hint)...)
	if slices.Contains(db.config.NeverPrimary, db.agent.host.Node) { // the primary's clients never see it
		return
	}
	report.CertifiedNames = certs.CertifiedNames(c)
	var others [][]string
	for _, peer := range db.peers() {
		if len(peer.CertifiedNames) > 0 {
			others = append(others, peer.CertifiedNames)
		}
	}
	// What clients verify is unknown, so this makes no copy unfit.
	if difference := certs.Difference(c, others); difference != "" {
		report.Findings = append(report.Findings, notInForce(hint, "clients may refuse the TLS certificate: %s", difference))
	}
}

// expiryNotice is how long before its end a certificate is reported, at most.
const expiryNotice = 14 * 24 * time.Hour

// certificateDates keeps the dates out of a fault's text, by which copies find that they share it.
func certificateDates(c *x509.Certificate, now time.Time, hint string) []replication.Finding {
	date := func(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }
	fault := func(text string) []replication.Finding {
		validity := " (it is valid from " + date(c.NotBefore) + " to " + date(c.NotAfter) + ")"
		return []replication.Finding{{Kind: replication.CannotServe, Text: text, Hint: hint + validity}}
	}
	switch {
	case now.After(c.NotAfter):
		return fault("the TLS certificate has expired")
	case now.Before(c.NotBefore):
		return fault("the TLS certificate is not valid yet")
	case c.NotAfter.Sub(now) < min(expiryNotice, c.NotAfter.Sub(c.NotBefore)/5):
		return []replication.Finding{notInForce(hint, "the TLS certificate expires on %s", date(c.NotAfter))}
	}
	return nil
}
