package datadir

import (
	"os"
	"strings"
)

const (
	// optionsFile has the command line of the last postmaster.
	optionsFile = "postmaster.opts"
	// byHandFile marks a copy that somebody else has made writable.
	byHandFile = "ha_started_by_hand"
	// replicaFile exists while the cluster means standby.signal to exist.
	replicaFile = "ha_replica"
)

// noteByHand keeps the evidence for byHandFile, which the next start would overwrite. The last server
// must have been writable. A rename works on a full disk too.
func (d Dir) noteByHand() error {
	if d.has(replicaFile) { // the options may be the cluster's own, as after 'pg_ctl restart'
		return os.Rename(d.file(replicaFile), d.file(byHandFile))
	}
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

// noteReplica may fail on a full disk, which must not prevent a start. The optionsFile then remains as evidence.
func (d Dir) noteReplica() {
	if !d.has(replicaFile) {
		_ = replace(d.file(replicaFile), nil, true)
	}
}

// ExpectPromotion precedes each promotion by the cluster, so that it is not taken for one by hand.
func (d Dir) ExpectPromotion() error {
	return d.asOwner(func() error { return remove(d.file(replicaFile)) })
}

func (d Dir) endStandby() error {
	if err := remove(d.file(replicaFile)); err != nil {
		return err
	}
	return remove(d.file("standby.signal"))
}
