package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/postgres/conf"
)

// scratch calls f with a temporary data directory that has only a configuration file.
func (db database) scratch(settings map[string]string, f func(dir string) error) error {
	dir, err := os.MkdirTemp("", "ha-postgres-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Chown(dir, db.Dir.UID, db.Dir.GID), db.Dir.Write(filepath.Join(dir, conf.ServerFile), []byte(conf.Assignments(settings)))); err != nil {
		return err
	}
	return f(dir)
}

// checkSettings has the server's program read the configured settings. A single bad one would make a
// running server ignore every reload, and so every order.
func (db database) checkSettings(ctx context.Context) error {
	if len(db.config.Settings) == 0 {
		return nil
	}
	return db.scratch(db.config.Settings, func(dir string) error {
		output, err := db.output(ctx, "postgres", "-C", "port", "-D", dir)
		for line := range strings.Lines(output) {
			if _, complaint, ok := strings.Cut(line, "LOG:  "); err != nil && ok && !strings.Contains(line, "postgresql.auto.conf") {
				complaint, _, _ = strings.Cut(strings.TrimSpace(complaint), " in file ")
				return fmt.Errorf("PostgreSQL %d rejects a setting: %s", db.Version, complaint)
			}
		}
		return err
	})
}

// checkStart also takes the server's program through a start, up to where it would allocate its shared
// memory. By then it has compared the settings with each other, and loaded the libraries and the
// certificate.
func (db database) checkStart(ctx context.Context) error {
	if err := db.checkSettings(ctx); err != nil || len(db.config.Settings)+len(db.config.Environment) == 0 {
		return err
	}
	settings := maps.Clone(db.config.Settings)
	if filepath.IsAbs(settings["ssl_cert_file"]) && filepath.IsAbs(settings["ssl_key_file"]) { // others are in the real directory
		settings["ssl"] = "on"
	}
	return db.scratch(nil, func(dir string) error {
		if !db.bootstrap(ctx, dir) {
			return nil // the first start is then the test
		}
		if err := db.Dir.Write(filepath.Join(dir, conf.ServerFile), []byte(conf.Assignments(settings))); err != nil {
			return err
		}
		start := []string{"-C", "shared_memory_size", "-D", dir}
		output, err := db.asServer(ctx, start...)
		if err != nil {
			return errors.Join(ctx.Err(), fmt.Errorf("PostgreSQL %d would not start with these settings: %s", db.Version, lastError(output)))
		}
		return errors.Join(db.checkSessionLibraries(ctx, start), checkMemory(output))
	})
}

// checkSessionLibraries finds a library with which a server would run but admit nobody. Only a preload
// can be tried here, which some libraries refuse for reasons of their own. So each gets a start of its
// own, after those that it may depend on.
func (db database) checkSessionLibraries(ctx context.Context, start []string) error {
	loaded := db.config.Settings["shared_preload_libraries"]
	for library := range strings.FieldsFuncSeq(db.config.Settings["session_preload_libraries"], func(r rune) bool { return r == ',' }) {
		libraries := strings.TrimPrefix(loaded+","+library, ",")
		output, err := db.asServer(ctx, append(start, "--lc_messages=C", "--shared_preload_libraries="+libraries)...)
		if why := lastError(output); err == nil {
			loaded = libraries
		} else if lacksLibrary(why) {
			return fmt.Errorf("PostgreSQL %d would admit no session with these settings: %s", db.Version, why)
		}
	}
	return nil
}

func lacksLibrary(why string) bool {
	return containsAny(why, "could not access file", "could not load library", "incompatible library")
}

// asServer runs the server's program with the server's environment.
func (db database) asServer(ctx context.Context, args ...string) (string, error) {
	cmd := db.command(ctx, "postgres", args...)
	cmd.Env = db.serverEnvironment()
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// bootstrap makes a control file in a scratch directory. It runs the first step of initdb, which fails
// after that for want of the other directories; the whole would take seconds.
func (db database) bootstrap(ctx context.Context, dir string) bool {
	err := db.Dir.Write(filepath.Join(dir, "PG_VERSION"), fmt.Appendln(nil, db.Version))
	for _, name := range []string{"global", "pg_wal", "pg_notify"} {
		err = errors.Join(err, db.Dir.MakeDirectory(filepath.Join(dir, name), 0o700))
	}
	db.output(ctx, "postgres", "--boot", "-F", "-X", "1048576", "-D", dir, "-c", "shared_buffers=1MB")
	control, _ := db.Dir.Read(filepath.Join(dir, "global", "pg_control"))
	return err == nil && len(control) > 0
}

// checkMemory compares the megabytes on a line of the output with what the host has.
func checkMemory(output string) error {
	var host unix.Sysinfo_t
	if err := unix.Sysinfo(&host); err != nil {
		return err
	}
	has := (uint64(host.Totalram) + uint64(host.Totalswap)) * uint64(host.Unit) >> 20
	for line := range strings.Lines(output) {
		if needs, err := strconv.ParseUint(strings.TrimSpace(line), 10, 64); err == nil && needs > has {
			return fmt.Errorf("these settings need %d MB of shared memory, but the host has %d MB; lower shared_buffers or max_connections", needs, has)
		}
	}
	return nil
}
