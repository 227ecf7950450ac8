package postgres

import (
	"context"
	"errors"
	"strings"

	"linuxha/internal/agent/postgres/session"
)

// loadLibraries has a throwaway postmaster preload some files, after the server's own libraries, whose
// symbols they may need. In the running server, a damaged file would end all sessions.
//
// A library may also refuse to be preloaded. That is no fault of the host, so why is empty then.
func (db database) loadLibraries(ctx context.Context, files []string) (allLoaded bool, why string, err error) {
	var server session.Row
	err = db.ask(ctx, func(s *session.Session) (err error) {
		server, err = s.Row(ctx, "select current_setting('shared_preload_libraries'), current_setting('dynamic_library_path')")
		return err
	})
	if err != nil {
		return false, "", err
	}
	list := server[0]
	for _, file := range files {
		list += `, "` + strings.ReplaceAll(file, `"`, `""`) + `"`
	}
	log := db.dryStart(ctx, map[string]string{
		"shared_preload_libraries": strings.TrimPrefix(list, ", "),
		"dynamic_library_path":     server[1],
		"unix_socket_directories":  "", // so it ends before it would start the libraries' workers
	}, nil)
	if log == "" || ctx.Err() != nil {
		return false, "", errors.Join(errors.New("the libraries were not tried"), ctx.Err())
	}
	for line := range strings.Lines(log) {
		_, fatal, _ := strings.Cut(strings.TrimSpace(line), "FATAL:  ")
		if containsAny(fatal, "could not load library", "incompatible library") {
			return false, fatal, nil
		}
	}
	return strings.Contains(log, "no socket created for listening"), "", nil
}
