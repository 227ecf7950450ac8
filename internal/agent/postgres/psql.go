package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/host/atomicfile"
)

// adminLogin lets the daemon's user, and not the server's, log in as a superuser on any node.
type adminLogin struct {
	Psql string   `json:"psql"`
	Env  []string `json:"env"`
	// TrustDir has the files by which the servers are verified, if the administrator provides their certificates.
	TrustDir string `json:"trust_dir,omitempty"`
}

func adminFile(run, resource, suffix string) string {
	return filepath.Join(run, adminDirectory, url.PathEscape(resource)+suffix)
}

func readAdminLogin(run, resource string) (login adminLogin, err error) {
	text, err := os.ReadFile(adminFile(run, resource, ".json"))
	if err == nil {
		err = json.Unmarshal(text, &login)
	}
	return login, err
}

// Psql returns the path of psql, and the variables with which it logs in to a resource's server on
// a node, at the address host, as the superuser. run is the daemon's run directory.
func Psql(run, resource, node, host string) (path string, env []string, err error) {
	login, err := readAdminLogin(run, resource)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return "", nil, errors.New("only root can log in with the cluster's certificate")
	case errors.Is(err, fs.ErrNotExist):
		return "", nil, errors.New("this node has not run the database since it booted; use a node that has")
	case err != nil:
		return "", nil, fmt.Errorf("read the database's login: %w", err)
	}
	for path := login.Psql; path != "/"; path = filepath.Dir(path) {
		var file syscall.Stat_t
		if syscall.Stat(path, &file) == nil && file.Uid != 0 && int(file.Uid) != os.Geteuid() {
			return "", nil, fmt.Errorf("%s belongs to another user, so it is not safe to run psql from there; run it as that user", path)
		}
	}
	verification := conf.Verification{RootsFile: adminFile(run, resource, ".crt")}
	if login.TrustDir != "" {
		if verification, err = readVerification(os.ReadFile, trustFile(login.TrustDir, node)); err != nil {
			return "", nil, err
		}
	}
	if verification.RootsFile == "" {
		return "", nil, fmt.Errorf("the TLS certificate of the server on %s cannot be verified; "+
			"see 'ha status', or run psql on %[1]s as the server's user", node)
	}
	env = login.Env
	for name, value := range verification.Options([]string{host}, adminFile(run, resource, ".pem")) {
		env = append(env, "PG"+strings.ToUpper(name)+"="+value)
	}
	return login.Psql, env, nil
}

func (db database) hasAdminLogin() bool {
	_, err := os.Stat(adminFile(db.agent.host.Run, db.name, ".json"))
	return err == nil
}

func (db database) writeAdminLogin(authority *certs.Authority) error {
	file := func(suffix string) string { return adminFile(db.agent.host.Run, db.name, suffix) }
	key, err := authority.Client(conf.AdminRole)
	if err != nil {
		return err
	}
	login := adminLogin{Psql: db.Program("psql"), Env: []string{"PGUSER=" + conf.AdminRole, "PGPORT=" + strconv.Itoa(db.config.Port), "PGDATABASE=postgres"}}
	if db.config.HasOwnCertificate() {
		login.TrustDir = db.Dir.Aside()
	}
	text, err := json.Marshal(login)
	if err != nil {
		return err
	}
	write := func(suffix string, content []byte) error {
		return atomicfile.WriteUnsynced(file(suffix), content, 0o600)
	}
	return errors.Join(os.MkdirAll(filepath.Dir(file("")), 0o700), write(".crt", authority.Roots), write(".pem", key), write(".json", text))
}
