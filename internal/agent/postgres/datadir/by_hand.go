package datadir

import (
	"os"
	"strings"
)

const (
	// optionsFile has the command line of the last postmaster.
	optionsFile = "postmaster.opts"
	// byHandFile is the optionsFile of a writable server that the cluster did not start.
	byHandFile = "ha_started_by_hand"
)

// noteByHand keeps the evidence of such a server, which the next start would overwrite. The last server
// must have been writable. A rename works on a full disk too.
func (d Dir) noteByHand() error {
	options, err := readFile(d.file(optionsFile))
	if len(options) == 0 || strings.Contains(string(options), "--config_file="+d.Aside()+"/") {
		return unlessMissing(err)
	}
	return os.Rename(d.file(optionsFile), d.file(byHandFile))
}

// WrittenByHand reports whether a writable server that the cluster did not start has run since ForgetByHand.
func (d Dir) WrittenByHand() bool { return d.has(byHandFile) }

// ForgetByHand is for a copy whose WAL has become part of the database's history.
func (d Dir) ForgetByHand() error {
	return d.asOwner(func() error { return remove(d.file(byHandFile)) })
}
