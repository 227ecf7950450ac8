package postgres

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
)

// The cluster's CA cannot vouch for an administrator's certificate. So each node reports how its own is
// verified, and the others keep that in a file, which outlasts the report. The file's first line is
// the name to expect, and the rest is the root CA. It is empty if the certificate cannot be verified.
// Without a root CA, replicas authenticate the server by a password.

func trustFile(dir, node string) string { return filepath.Join(dir, "server-"+node+".crt") }

// trustOfChain adds the host's root CAs to those that the server presents.
func trustOfChain(chain []*x509.Certificate) (replication.Trust, error) {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	return certs.TrustOf(chain, roots)
}

func (db database) trustHint() string {
	return "append the certificates of its CAs, including the root, to " + db.tlsFile("ssl_cert_file")
}

// checkTrust refuses a certificate that other nodes could not verify. One that this node uses already is
// only reported, by inspectTrust, so that it blocks no other change.
func (db database) checkTrust() []cluster.AgentProblem {
	inUse, _ := db.Dir.Read(filepath.Join(db.Dir.Aside(), conf.ServerFile))
	if !db.config.HasOwnCertificate() || conf.Value(string(inUse), "ssl_cert_file") == db.config.Settings["ssl_cert_file"] {
		return nil
	}
	// A file that the server cannot load is refused by checkStart, or comes with the data.
	text, _ := db.Dir.Read(db.tlsFile("ssl_cert_file"))
	certificates, _ := certs.Decode(text)
	chain, err := x509.ParseCertificates(bytes.Join(certificates, nil))
	if err != nil || len(chain) == 0 {
		return nil
	}
	if _, err := trustOfChain(chain); err != nil {
		return refuse(cluster.AgentProblem{Parameter: "settings", Hint: db.trustHint(),
			Text: "other nodes could not verify the TLS certificate: " + err.Error()})
	}
	return nil
}

// inspectTrust reports how this node's certificate is verified, and records that for all nodes.
func (db database) inspectTrust(report *replication.Report) {
	if !db.config.HasOwnCertificate() {
		return
	}
	if served := db.audited.certificate(); served.parsed != nil {
		trust := served.trust
		// An expired certificate is reported already.
		if time.Now().After(served.parsed.NotAfter) {
			trust = replication.Trust{}
		} else if served.untrusted != nil {
			hint := db.trustHint() + ", and " + db.reloadHint()
			report.Findings = append(report.Findings,
				notInForce(hint, "other nodes cannot verify the TLS certificate: %v", served.untrusted))
		}
		report.Trust = &trust
	}
	err := db.recordTrust(db.agent.host.Node, report.Trust)
	for node, peer := range db.peers() {
		err = errors.Join(err, db.recordTrust(node, peer.Trust))
	}
	if err != nil {
		db.log.Debug("cannot record how the servers are verified", "error", err)
	}
}

// recordTrust keeps the file of a node that makes no statement, as while its server starts.
func (db database) recordTrust(node string, trust *replication.Trust) error {
	if trust == nil {
		return nil
	}
	var text []byte
	if trust.Root != nil {
		text = append([]byte(trust.Name+"\n"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: trust.Root})...)
	}
	file := trustFile(db.Dir.Aside(), node)
	if recorded, _ := db.Dir.Read(file); bytes.Equal(recorded, text) {
		return nil
	}
	return db.Dir.Write(file, text)
}

// verificationOf returns how a connection to a node's server is verified.
func (db database) verificationOf(node string) (conf.Verification, error) {
	if !db.config.HasOwnCertificate() {
		return conf.Verification{RootsFile: filepath.Join(db.config.Dir, conf.RootsFile)}, nil
	}
	if db.predatesTrust(node) {
		return conf.Verification{Impossible: true}, nil
	}
	if err := db.recordTrust(node, db.peers()[node].Trust); err != nil {
		db.log.Debug("cannot record how a server is verified", "node", node, "error", err)
	}
	return readVerification(db.Dir.Read, trustFile(db.Dir.Aside(), node))
}

// predatesTrust reports whether a node has yet to be upgraded to a version that lets others authenticate its server.
func (db database) predatesTrust(node string) bool {
	m := db.agent.host.State().Member(node)
	return m != nil && m.Format < cluster.FormatServerTrust
}

func readVerification(read func(string) ([]byte, error), file string) (conf.Verification, error) {
	text, err := read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return conf.Verification{}, nil
	}
	name, root, _ := strings.Cut(string(text), "\n")
	if !strings.HasPrefix(root, "-----BEGIN") {
		return conf.Verification{}, err
	}
	return conf.Verification{RootsFile: file, Name: name}, nil
}
