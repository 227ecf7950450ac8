package archive

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
	"linuxha/internal/host/spawn"
)

const (
	// settle lets the former primary report what it archived last, and the others what they have.
	settle       = 4 * time.Second
	retryPause   = 3 * time.Second
	commandLimit = 5 * time.Minute
	// stopGrace lets a command finish after a stop, because a killed one may leave half a file.
	stopGrace = 5 * time.Second
)

// beginSupply starts to archive the segments that are this node's duty, one at a time.
func (k *Keeper) beginSupply(ctx context.Context) {
	if k.supplying || len(k.held) == 0 || !k.timeline.exceeds(settle) {
		return
	}
	k.supplying = true
	go func() {
		// It goes on after a failure, because the archive may refuse just that segment.
		for from, more := uint64(0), true; more && ctx.Err() == nil; {
			from, more = k.supplyNext(ctx, from)
		}
		k.locked(context.Background(), func() error { k.supplying = false; return nil })
	}()
}

// supplyNext tries the first segment from an offset on, and returns where to continue.
func (k *Keeper) supplyNext(ctx context.Context, from uint64) (next uint64, found bool) {
	var f file
	var send func(context.Context) error
	err := k.locked(ctx, func() (err error) {
		duty := k.duty()
		if i, _ := slices.BinarySearch(duty, from); i < len(duty) {
			f, found = k.held[duty[i]], true
			k.supplied.set(f.name)
			send, err = k.prepare(f)
		}
		return err
	})
	if !found {
		return 0, false
	}
	if err == nil {
		err = send(ctx)
	}
	k.locked(context.Background(), func() error {
		k.supplied.set("")
		if k.prepareOutgoing(); err != nil {
			k.refused[f.start] = err
		} else if k.name(f.start) == f.name {
			k.log.Info("archived a segment of a former primary", "segment", f.name)
			k.Done = k.Done.with(k.segment(f.start))
		}
		return nil
	})
	if err != nil {
		cadence.Sleep(ctx, retryPause)
	}
	return f.start + 1, true
}

// outgoing has the file that the command is reading, where no server recycles it. It looks like
// pg_wal, because asynchronous archivers go by the status files beside their argument.
func (k *Keeper) outgoing(names ...string) string {
	return filepath.Join(k.aside("outgoing"), filepath.Join(names...))
}

// outgoingLink leads there from the data directory, outside which pgBackRest's asynchronous mode reads
// nothing. Backups and pg_rewind leave out its parent's content.
const outgoingLink = "pg_stat_tmp/ha_wal"

// prepareOutgoing creates the directories, and empties the outgoing one unless it is in use.
func (k *Keeper) prepareOutgoing() error {
	return k.dir.AsOwner(func() error {
		for _, dir := range []string{k.outgoing("archive_status"), k.outgoing()} {
			entries, _ := os.ReadDir(dir)
			for _, entry := range entries {
				if !entry.IsDir() && k.supplied.value == "" {
					os.Remove(filepath.Join(dir, entry.Name()))
				}
			}
		}
		return errors.Join(os.MkdirAll(k.outgoing("archive_status"), 0o700), os.MkdirAll(k.spool(), 0o700))
	})
}

// prepare returns the function that archives a segment, which runs without the lock.
func (k *Keeper) prepare(f file) (func(context.Context) error, error) {
	c, command, path := k.copy, k.Command, k.outgoing(f.name)
	if command == "" {
		return k.queue(f)
	}
	if err := k.prepareOutgoing(); err != nil {
		return nil, err
	}
	if f.aside || k.dir.Copy(k.path(f), path) != nil { // a link needs no room
		k.remove(path)
		if k.dir.AsOwner(func() error { return os.Link(k.path(f), path) }) != nil {
			path = k.path(f)
		}
	}
	if !k.exists(k.path(f)) {
		return nil, errors.New("the server has recycled it")
	}
	k.dir.Write(k.outgoing("archive_status", f.name+".ready"), nil) // most commands do without it
	argument, link := path, filepath.Join(k.dir.Path, outgoingLink)
	k.remove(link)
	if c.Report.Data == replication.Present && k.dir.AsOwner(func() error { return os.Symlink(filepath.Dir(path), link) }) == nil {
		argument = filepath.Join(outgoingLink, f.name)
	}
	return func(ctx context.Context) error {
		defer k.remove(link)
		err := run(ctx, c, expand(command, argument, f.name))
		if err != nil && k.inArchive(command, path, f.name) {
			return nil
		}
		return err
	}, nil
}

func expand(command, path, name string) string {
	return strings.NewReplacer("%%", "%", "%p", path, "%f", name).Replace(command)
}

// run returns an error without the command's text or output, which may hold secrets.
func run(ctx context.Context, c Copy, line string) error {
	limited, cancel := context.WithTimeout(context.Background(), commandLimit)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopGrace, cancel) })()
	job := c.Shell(line)
	if log, err := os.OpenFile(c.Log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err == nil {
		defer log.Close()
		job.Stdout, job.Stderr = log, log
	}
	if err := spawn.Run(limited, job); err != nil {
		return fmt.Errorf("archive_command failed: %w", err)
	}
	return nil
}

// inArchive recognises the duplicate that a command like the manual's refuses: it begins by testing
// that its target is absent, and that has the same content.
func (k *Keeper) inArchive(command, path, name string) bool {
	target := guardedTarget(command)
	return target != "" && k.dir.SameContent(path, expand(target, path, name))
}

// guardedTarget returns the file whose absence is a condition of a command's last step, or "". With
// further steps, the file would not show that those have succeeded.
func guardedTarget(command string) string {
	steps := strings.Split(command, "&&")
	if len(steps) < 2 || strings.ContainsAny(command, ";|") {
		return ""
	}
	w := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(steps[len(steps)-2]))
	if len(w) >= 4 && (w[0] == "test" || w[0] == "[") && w[1] == "!" && (w[2] == "-f" || w[2] == "-e") && filepath.IsAbs(w[3]) {
		return w[3]
	}
	return ""
}

// queue gives a segment to the server's archiver, which alone can call an archive_library. It takes the
// segment back at the first failure, because the archiver would get no further.
func (k *Keeper) queue(f file) (func(context.Context) error, error) {
	if !k.isPrimary() {
		return nil, fmt.Errorf("without an archive_command only a primary can archive; switch over to %s", k.copy.Node)
	}
	if !k.exists(k.wal(f.name)) {
		if err := k.dir.Copy(k.path(f), k.wal(f.name)); err != nil {
			return nil, err
		}
	}
	c, ready := k.copy, k.statusFile(f.name+".ready")
	return func(ctx context.Context) error {
		const failures = "select failed_count from pg_stat_archiver"
		defer k.dequeue(f.name)
		before, err := c.Ask.row(ctx, failures)
		if err == nil {
			err = k.dir.Write(ready, nil)
		}
		if err != nil {
			return err
		}
		k.remove(k.statusFile(f.name + ".done"))
		for c.Reload(); cadence.Sleep(ctx, 100*time.Millisecond); {
			waits := k.exists(ready)
			if now, err := c.Ask.row(ctx, failures+" where not pg_is_in_recovery()"); err != nil || waits && now[0] != before[0] {
				return errors.New("the server's archiver failed")
			} else if !waits {
				return nil
			}
		}
		return ctx.Err()
	}, nil
}
