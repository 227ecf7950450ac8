package datadir

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"linuxha/internal/host/atomicfile"
)

// The cluster starts only replicas, and promotes them while they run. So it notes the role in which it
// has left a copy, and any other writable server was started or promoted by hand, whatever its options.
// The notes replace each other by a rename, which works on a full disk too.
const (
	// replicaFile exists while the cluster means standby.signal to exist.
	replicaFile = "ha_replica"
	// primaryFile exists from the cluster's promotion until its next start.
	primaryFile = "ha_primary"
	// byHandFile marks a copy that somebody else has made writable.
	byHandFile = "ha_started_by_hand"
	// tripwire accompanies primaryFile until any server starts, also in single-user mode: each removes
	// it as the leftover of a slot. A note of where the primary stopped would be missing after a crash.
	tripwire = "pg_replslot/ha_promoted.tmp"
	// usedLabel is what PostgreSQL makes of backup_label when a backup starts. A promotion removes it.
	usedLabel = "backup_label.old"
	// optionsFile has the command line of the last postmaster.
	optionsFile = "postmaster.opts"
)

// evidenceByHand returns the file which shows that somebody else has made the copy writable, or "".
func (d Dir) evidenceByHand() (string, error) {
	inherited := d.IsBackup() || d.has(usedLabel) // a backup has the note of its source
	if d.has(primaryFile) && !inherited {
		if d.has(tripwire) {
			return "", nil
		}
		return primaryFile, nil // also after a read-only server, which hides whether a writable one came before
	}
	if d.has("standby.signal") {
		return "", nil
	}
	if d.has(replicaFile) {
		return replicaFile, nil
	}
	// The copy was made by hand, or an earlier version of ha or a full disk has left no note.
	options, err := readFile(d.file(optionsFile))
	if len(options) == 0 || strings.Contains(string(options), "--config_file="+d.Aside()+"/") {
		return "", unlessMissing(err)
	}
	return optionsFile, nil
}

// noteByHand keeps that evidence, which the next start would destroy.
func (d Dir) noteByHand() error {
	evidence, err := d.evidenceByHand()
	if evidence == "" || err != nil {
		return err
	}
	return d.rename(evidence, byHandFile)
}

// WrittenByHand reports whether a writable server that the cluster did not start has run since ForgetByHand.
func (d Dir) WrittenByHand() bool { return d.has(byHandFile) }

// ForgetByHand is for a copy whose WAL has become part of the database's history.
func (d Dir) ForgetByHand() error {
	return d.asOwner(func() error { return remove(d.file(byHandFile)) })
}

// noteReplica precedes each start by the cluster. A disk without room for the note must not prevent that.
func (d Dir) noteReplica() error {
	if d.has(primaryFile) {
		return d.rename(primaryFile, replicaFile)
	}
	if !d.has(replicaFile) {
		_ = replace(d.file(replicaFile), nil, true)
	}
	return nil
}

// NotePrimary precedes each promotion by the cluster, so that it is not taken for one by hand. The server
// must have begun its recovery. A disk without room for the notes must not prevent the promotion.
func (d Dir) NotePrimary() error {
	return d.asOwner(func() error {
		if d.has(primaryFile) && d.has(tripwire) {
			return nil
		}
		if d.setTripwire() != nil || remove(d.file(usedLabel)) != nil {
			return d.forgetRole()
		}
		if d.has(replicaFile) {
			return d.rename(replicaFile, primaryFile)
		}
		_ = replace(d.file(primaryFile), nil, true)
		return nil
	})
}

func (d Dir) setTripwire() error {
	if err := os.Mkdir(d.file(tripwire), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return atomicfile.SyncDir(d.file("pg_replslot"))
}

func (d Dir) forgetRole() error {
	return errors.Join(remove(d.file(replicaFile)), remove(d.file(primaryFile)))
}

func (d Dir) endStandby() error {
	if err := d.forgetRole(); err != nil {
		return err
	}
	return remove(d.file("standby.signal"))
}

// rename durably renames a file in the data directory.
func (d Dir) rename(from, to string) error {
	if err := os.Rename(d.file(from), d.file(to)); err != nil {
		return err
	}
	return atomicfile.SyncDir(d.Path)
}
