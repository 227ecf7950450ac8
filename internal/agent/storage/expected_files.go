package storage

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Two kinds of files in a mount point are expected, and raise no alarm: those that were there before the
// cluster had the mount, and those that the scripts of a package have written since.

// baseline is the path of an empty file. All changes in one mount point up to its time of modification are
// expected. Outside a daemon it is "", and every change is.
type baseline string

func (i *Inspector) baselineOf(m *Mount) baseline {
	if m == nil || !m.clearsMountPoint() || i.host.Baselines == "" {
		return ""
	}
	// A digest fits into a file name, however long the path is.
	return baseline(filepath.Join(i.host.Baselines, fmt.Sprintf("%x", sha256.Sum256([]byte(m.Directory)))))
}

// time sets the baseline if there is none. A disk that cannot store it must not fail a start.
func (b baseline) time() time.Time {
	if info, err := os.Stat(string(b)); err == nil {
		return info.ModTime()
	}
	if b != "" && os.MkdirAll(filepath.Dir(string(b)), 0o700) == nil {
		_ = os.WriteFile(string(b), nil, 0o600)
	}
	return time.Now()
}

// advance ignores a failure, after which the same changes are judged again.
func (b baseline) advance(to time.Time) { _ = os.Chtimes(string(b), to, to) }

// dropBaselines forgets the mount points that the configuration has lost. A service may write to them again.
func (i *Inspector) dropBaselines(before, now []Mount) {
	for _, m := range before {
		clearsSameDirectory := func(other Mount) bool { return other.clearsMountPoint() && other.Directory == m.Directory }
		isKept := slices.ContainsFunc(now, clearsSameDirectory)
		if b := i.baselineOf(&m); b != "" && !isKept {
			_ = os.Remove(string(b)) // It may never have been set.
		}
	}
}

// dpkgLogs are in the order in which they were written.
var dpkgLogs = []string{"/var/log/dpkg.log.1", "/var/log/dpkg.log"}

// longestScript bounds a step of dpkg whose end the log lacks, as after a failure.
const longestScript = time.Hour

// installations are the periods in which dpkg has unpacked a package or run its scripts.
type installations []period

type period struct{ from, to time.Time }

func (all installations) cover(t time.Time) bool {
	return slices.ContainsFunc(all, func(p period) bool { return t.After(p.from) && t.Before(p.to) })
}

func readInstallations() installations {
	var log []byte
	for _, name := range dpkgLogs {
		text, _ := os.ReadFile(name) // Other distributions have none.
		log = append(log, text...)
	}
	return parseInstallations(string(log))
}

// parseInstallations relies on dpkg(1): a package is half-installed or half-configured during those steps.
func parseInstallations(log string) (all installations) {
	isOpen := false
	for line := range strings.Lines(log) {
		stamp := line[:min(len(line), len(time.DateTime))]
		at, err := time.ParseInLocation(time.DateTime, stamp, time.Local)
		if err != nil {
			continue
		}
		// The log has whole seconds, and the clock of files lags a little.
		if end := at.Add(time.Second); isOpen && end.Before(all[len(all)-1].to) {
			all[len(all)-1].to = end
		}
		if isOpen = strings.HasPrefix(line[len(stamp):], " status half-"); isOpen {
			all = append(all, period{from: at.Add(-time.Second), to: at.Add(longestScript)})
		}
	}
	return all
}
