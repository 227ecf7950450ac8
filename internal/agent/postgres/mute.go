package postgres

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/cadence"
)

// A replica that starts accepts no connection until its WAL lists all open transactions, which it does
// not while one of them has more than 64 subtransactions. Without a source that never changes. Such a
// mute server is sealed by construction, and its position is read from the WAL itself.

// muteAfter is how long the startup process must have slept. A wrong guess costs only the reading.
const muteAfter = time.Second

// mute reports whether a server that accepts no connections has stopped working on it.
func (db database) mute() bool { return db.sampleStartup().mute }

// sampleStartup compares the startup process with how it was at least muteAfter ago.
func (db database) sampleStartup() startupSample {
	db.mu.Lock()
	last := db.seen.startup
	db.mu.Unlock()
	if time.Since(last.at) < muteAfter {
		return last
	}
	pid := db.Dir.Startup()
	now := startupSample{at: time.Now(), activity: datadir.Activity(pid), still: last.still}
	now.mute = now.activity != "" && now.activity == last.activity
	now.works = pid != 0 && now.still.observe(replay{pid: pid}, now.at) == 0
	db.mu.Lock()
	db.seen.startup = now
	db.mu.Unlock()
	return now
}

type startupSample struct {
	at       time.Time
	activity string
	mute     bool
	still    standstill
	works    bool // the process has used the CPU or the disks since the sample before
}

// endOfWAL returns the position that replay reaches without a source.
func (db database) endOfWAL(ctx context.Context) (end replication.Position, err error) {
	before, err := db.control(ctx)
	if err != nil {
		return end, err
	}
	history, err := db.Dir.Newest()
	checkpoint := replication.Position{Timeline: uint32(before.number("Latest checkpoint's TimeLineID")), Offset: before.offset("Latest checkpoint location")}
	for i := len(history) - 1; i >= 0 && err == nil && end.Offset == 0 && history[i].Timeline >= checkpoint.Timeline; i-- {
		end.Timeline = history[i].Timeline
		end.Offset, err = db.lastRecordEnd(ctx, before, end.Timeline, max(history[i].Start, checkpoint.Offset))
	}
	if err != nil {
		return end, err
	}
	after, err := db.control(ctx)
	switch {
	case err != nil:
		return end, err
	case after.offset("Latest checkpoint location") != checkpoint.Offset: // WAL may have been removed meanwhile
		return end, errLater
	case end.Offset <= checkpoint.Offset || end.Offset < after.offset("Minimum recovery ending location") || after.offset("Backup start location") != 0:
		return end, errors.New("the WAL ends before the data is consistent; rebuild this replica")
	}
	return end, nil
}

// lastRecordEnd reads a timeline's WAL from an offset on. It returns 0 if there is no record.
func (db database) lastRecordEnd(ctx context.Context, c control, timeline uint32, from uint64) (uint64, error) {
	cmd := db.command(ctx, "pg_waldump", "--path", db.Dir.Path+"/pg_wal", "--timeline", fmt.Sprint(timeline), "--start", datadir.LSN(from))
	var complaint strings.Builder
	cmd.Stderr = &complaint
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return 0, err
	}
	last := ""
	lines := bufio.NewScanner(output)
	for lines.Buffer(nil, 1<<30); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "rmgr: ") {
			last = lines.Text()
		}
	}
	cmd.Wait() // it reports the end of the WAL as an error too
	atEnd := false
	for _, words := range []string{"error in WAL record", "could not find file", "could not find a valid record"} {
		atEnd = atEnd || strings.Contains(complaint.String(), words)
	}
	if err := cmp.Or(lines.Err(), ctx.Err()); err != nil || !atEnd {
		return 0, fmt.Errorf("pg_waldump: %w: %s", cmp.Or(err, errors.New("it did not reach the end")), lastLines(complaint.String()))
	}
	if last == "" {
		return 0, nil
	}
	return datadir.RecordEnd(last, c.number("Bytes per WAL segment"), c.number("Maximum data alignment"))
}

func (c control) number(name string) uint64 {
	n, _ := strconv.ParseUint(c[name], 10, 64)
	return n
}

func (c control) offset(name string) uint64 { return datadir.ParseLSN(c[name]) }

// promoteMute promotes a server that cannot be asked to, and returns when it accepts connections.
func (db database) promoteMute(ctx context.Context) error {
	return cadence.Poll(ctx, func() (bool, error) {
		if err := db.Dir.RequestPromotion(); err != nil { // a postmaster that is just starting discards it
			return false, err
		}
		err := db.awaitReady(ctx, time.Now().Add(20*time.Millisecond))
		if err == errLater {
			return false, nil
		}
		return true, err
	})
}
