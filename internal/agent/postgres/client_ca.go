package postgres

import (
	"fmt"
	"path/filepath"
	"strings"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/cluster/replication"
)

// clientCAHeading ends the cluster's part of conf.ClientRootsFile.
const clientCAHeading = "# client_ca\n"

// clientCAs returns the certificates of client_ca, as the server may trust them.
func (db database) clientCAs() (string, error) {
	if db.config.ClientCA == "" {
		return "", nil
	}
	bundle, err := db.Dir.Read(db.config.ClientCA)
	if err != nil {
		return "", err
	}
	if bundle, err = certs.Restrict(bundle, conf.CertifiedRoles...); err != nil {
		return "", fmt.Errorf("%s: %w", db.config.ClientCA, err)
	}
	return strings.TrimSpace(string(bundle)), nil
}

// trustedCAs returns the clientCAs that the server was last given.
func (db database) trustedCAs() string {
	text, _ := db.Dir.Read(filepath.Join(db.Dir.Aside(), conf.ClientRootsFile))
	_, cas, _ := strings.Cut(string(text), clientCAHeading)
	return strings.TrimSpace(cas)
}

// writeClientRoots keeps the trusted CAs while client_ca is unusable, and forgets them when it is unset.
func (db database) writeClientRoots(own []byte) error {
	cas, err := db.clientCAs()
	if trusted := db.trustedCAs(); err != nil {
		cas = trusted
	} else if cas == "" && trusted == "" {
		return nil
	}
	return db.write(conf.ClientRootsFile, string(own)+clientCAHeading+cas+"\n")
}

func (db database) auditClientCAs() []replication.Finding {
	db.config.PostgresParams = db.newest()
	var f replication.Finding
	trusted := db.trustedCAs()
	switch cas, err := db.clientCAs(); {
	case err != nil:
		f = notInForce("repair the file, and "+db.reloadHint(), "client_ca is unusable: %v", err)
	case cas != "" && cas != trusted:
		f = notInForce(db.reloadHint(), "%s has changed since the last reload", db.config.ClientCA)
	default:
		return nil
	}
	if trusted == "" { // no client with a certificate could log in
		f.Kind = replication.CannotServe
	}
	return []replication.Finding{f}
}
