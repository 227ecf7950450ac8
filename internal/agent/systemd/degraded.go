package systemd

import (
	"os"
	"path/filepath"
	"slices"
)

// A part of a wrapper that has not run since the last stop is new, or has long been broken. A recovery
// would take the working parts down for it, so the service is only degraded.

// ranPath exists once a part has run. It is a file, so that it outlasts the daemon.
func ranPath(part string) string { return filepath.Join("/run/ha/parts", part) }

func (m member) hasRun() bool { return checkExists(ranPath(m.name)) == nil }

// hasFailed reports whether a service lacks a unit, and is not merely degraded.
func (s service) hasFailed() bool {
	serves := s[0].runs() && slices.ContainsFunc(s, func(m member) bool { return m.runs() && !m.isWrapper() })
	return slices.ContainsFunc(s.missing(), func(m member) bool { return !serves || m.hasRun() })
}

func (s service) noteRunningParts() {
	for _, m := range s[1:] {
		if m.runs() && !m.hasRun() {
			_ = writeRunFile(ranPath(m.name), "") // the next monitor tries again
		}
	}
}

func (s service) forgetParts() {
	for _, m := range s[1:] {
		os.Remove(ranPath(m.name))
	}
}
