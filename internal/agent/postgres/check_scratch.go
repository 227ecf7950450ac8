package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"linuxha/internal/agent/postgres/certs"
	"linuxha/internal/agent/postgres/conf"
)

// scratch calls f with a temporary data directory that has only a configuration file.
func (db database) scratch(text string, f func(dir string) error) error {
	dir, err := os.MkdirTemp("", "ha-postgres-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Chown(dir, db.Dir.UID, db.Dir.GID), db.Dir.Write(filepath.Join(dir, conf.ServerFile), []byte(text))); err != nil {
		return err
	}
	return f(dir)
}

// asServer runs the server's program with the server's environment.
func (db database) asServer(ctx context.Context, args ...string) (string, error) {
	cmd := db.command(ctx, "postgres", args...)
	cmd.Env = db.serverEnvironment()
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }, time.Second // it frees its shared memory
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// bootstrap makes a certificate and a control file in a scratch directory. It runs the first step of initdb,
// which fails after that for want of the other directories; the whole would take seconds.
func (db database) bootstrap(ctx context.Context, dir string) bool {
	authority, err := certs.Derive([][32]byte{{1}})
	if err != nil {
		return false
	}
	key, err := authority.Server("check", nil)
	err = errors.Join(err, db.Dir.Write(filepath.Join(dir, conf.ServerKeyFile), key), db.Dir.Write(filepath.Join(dir, "PG_VERSION"), fmt.Appendln(nil, db.Version)))
	for _, name := range []string{"global", "pg_wal", "pg_notify"} {
		err = errors.Join(err, db.Dir.MakeDirectory(filepath.Join(dir, name), 0o700))
	}
	db.output(ctx, "postgres", "--boot", "-F", "-X", "1048576", "-D", dir, "-c", "shared_buffers=1MB")
	control, _ := db.Dir.Read(filepath.Join(dir, "global", "pg_control"))
	return err == nil && len(control) > 0
}

// scratchTLS returns the settings for the certificate that bootstrap makes.
func scratchTLS() map[string]string {
	return map[string]string{"ssl": "on", "ssl_cert_file": conf.ServerKeyFile, "ssl_key_file": conf.ServerKeyFile}
}

// dryStart returns the log of a postmaster that has no TCP port, and ends for want of data. Each line
// begins with "PROCESS|SQLSTATE|". The log is empty if no scratch directory can be made.
func (db database) dryStart(ctx context.Context, settings, files map[string]string) (log string) {
	db.scratch("", func(dir string) error {
		if !db.bootstrap(ctx, dir) {
			return nil
		}
		own := map[string]string{"listen_addresses": "", "unix_socket_directories": dir, "shared_buffers": "1MB", "lc_messages": "C", "log_line_prefix": "%b|%e|"}
		all := map[string]string{conf.HBAFile: "local all all reject\n", conf.IdentFile: "", conf.AutoFile: "",
			conf.ServerFile: conf.Assignments(own) + conf.Assignments(scratchTLS()) + conf.Assignments(settings)}
		maps.Copy(all, files)
		err := errors.Join(db.Dir.MakeDirectory(dir+"/base", 0o700), db.Dir.MakeDirectory(dir+"/pg_tblspc", 0o700))
		for name, text := range all {
			err = errors.Join(err, db.Dir.Write(filepath.Join(dir, name), []byte(text)))
		}
		if err == nil {
			log, err = db.asServer(ctx, "-D", dir)
		}
		return err
	})
	return log
}
