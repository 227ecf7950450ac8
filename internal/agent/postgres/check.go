package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/postgres/conf"
)

// checkSettings has the server's program read the configured settings. A single bad one would make a
// running server ignore every reload, and so every order.
func (db database) checkSettings(ctx context.Context) error {
	if len(db.config.Settings) == 0 {
		return nil
	}
	return db.checkFile(ctx, conf.Assignments(db.config.Settings))
}

// checkFile has the server's program read the text of a configuration file.
func (db database) checkFile(ctx context.Context, text string) error {
	return db.scratch(text, func(dir string) error {
		output, err := db.output(ctx, "postgres", "-C", "port", "-D", dir)
		for line := range strings.Lines(output) {
			if _, complaint, ok := strings.Cut(line, "LOG:  "); err != nil && ok && !strings.Contains(line, "postgresql.auto.conf") {
				complaint, place, _ := strings.Cut(strings.TrimSpace(complaint), " in file ")
				lines, number := strings.Split(text, "\n"), 0
				if fmt.Sscanf(place, "%q line %d", new(string), &number); complaint == "syntax error" && number > 0 && number <= len(lines) {
					name, _, _ := strings.Cut(strings.ReplaceAll(strings.TrimSpace(lines[number-1]), " ", "="), "=") // the value may be a secret
					complaint += fmt.Sprintf(" on the line that begins with %.40q", name)
				}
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
	settings := scratchTLS()
	maps.Copy(settings, db.config.Settings)
	// Relative paths lead into the data directory, which this node may not have yet.
	if !filepath.IsAbs(settings["ssl_cert_file"]) || !filepath.IsAbs(settings["ssl_key_file"]) {
		maps.Copy(settings, scratchTLS())
	}
	if !filepath.IsAbs(settings["ssl_dh_params_file"]) {
		delete(settings, "ssl_dh_params_file")
	}
	return db.scratch("", func(dir string) error {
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

// checkLibrarySettings refuses a new setting that a preloaded library would ignore with a warning.
func (db database) checkLibrarySettings(ctx context.Context) error {
	current, _ := db.audited.database()
	f, _ := db.readFormer() // there may be no data yet
	all := conf.Values(f.flat + f.auto + conf.Assignments(db.config.Settings))
	settings := maps.Clone(db.config.Settings)
	maps.DeleteFunc(settings, func(name, value string) bool {
		return !strings.Contains(name, ".") || value == current.config.Settings[name]
	})
	names := slices.Sorted(maps.Keys(settings))
	if names == nil || all["shared_preload_libraries"] == "" {
		return nil
	}
	settings["shared_preload_libraries"], settings["dynamic_library_path"] = all["shared_preload_libraries"], cmp.Or(all["dynamic_library_path"], "$libdir")
	settings["unix_socket_directories"] = "" // so it ends before it would start the libraries' workers
	for line := range strings.Lines(db.dryStart(ctx, settings, nil)) {
		_, warning, _ := strings.Cut(strings.TrimSpace(line), "WARNING:  ")
		// These are the SQLSTATEs of a bad value and of a bad name.
		if containsAny(line, "|22023|", "|42602|") && slices.ContainsFunc(names, func(name string) bool { return strings.Contains(warning, `"`+name+`"`) }) {
			return fmt.Errorf("PostgreSQL %d rejects a setting: %s", db.Version, strings.TrimSuffix(warning, ", removing it"))
		}
	}
	return nil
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
