package faults_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab/labtest"
)

// archivedWithin covers the minute for which PostgreSQL's archiver pauses after failures.
const archivedWithin = 75 * time.Second

const restoreBackup = `
unit stop
[ ! -e $DATA/postmaster.pid ] || runuser -u postgres -- pg_ctl stop -D $DATA -m immediate # an earlier restore
find $DATA /srv/tablespace -mindepth 1 -delete
tar -xf /srv/shared/backup/base.tar -C $DATA
tar -xf /srv/shared/backup/[0-9]*.tar -C /srv/tablespace
rm -f $DATA/standby.signal
touch $DATA/recovery.signal
trap 'tail /tmp/restore.log' EXIT
runuser -u postgres -- pg_ctl start -D $ETC -l /tmp/restore.log \
  -o "-c hot_standby=off -c archive_mode=off -c restore_command='cp /srv/shared/archive/%f %p'"
until pg_isready -q; do test -e $DATA/postmaster.pid; sleep 0.5; done
`

func auditPostgres(s faults.Survivors) (a faults.Audit) {
	ctx, cancel := context.WithTimeout(s.T.Context(), 3*archivedWithin)
	defer cancel()
	if a.Stored, a.Err = readWrites(ctx, s.ToCluster); a.Err != nil {
		return a
	}
	var missing []string
	if missing, a.Err = awaitArchive(ctx, s); a.Err != nil {
		return a
	}
	if len(missing) == 0 {
		s.Run(restoreBackup, s.Reference)
		a.Restored, a.Err = readWrites(ctx, s.ToReference)
		return a
	}
	a.Holes = map[string][]string{}
	for _, file := range missing {
		a.Holes[file] = slices.DeleteFunc(slices.Clone(s.Nodes), func(node string) bool {
			return labtest.Output(s.T, s.Lab, node, "find", "/var/lib/postgresql", "/srv/wal", "-ignore_readdir_race", "-name", file) == ""
		})
	}
	s.T.Logf("the archive lacks %v", a.Holes)
	status, err := s.Lab.StatusOn(ctx, s.Nodes[0])
	must(s.T, err)
	for _, problem := range status.Problems {
		a.Reported = a.Reported || problem.Code == "archive-gap"
	}
	return a
}

func readWrites(ctx context.Context, dial faults.Dial) (faults.Writes, error) {
	writes := faults.Writes{}
	for database := range databases {
		rows, err := query(ctx, dial, "dba", database, "select serial from writes")
		if err != nil {
			return nil, fmt.Errorf("read the database %s: %w", database, err)
		}
		for _, row := range rows {
			serial, _ := strconv.Atoi(row) // the column is an integer
			writes[database] = append(writes[database], serial)
		}
	}
	return writes, nil
}

// awaitArchive completes the current segment, and returns the files that a restore would still lack.
func awaitArchive(ctx context.Context, s faults.Survivors) ([]string, error) {
	end, err := query(ctx, s.ToCluster, "dba", "postgres", `
		select unnest(array[name, pg_read_file('pg_wal/' || left(name, 8) || '.history', 0, 9999, true)])
		from pg_walfile_name(pg_switch_wal()) as name`)
	if err != nil {
		return nil, fmt.Errorf("switch the WAL: %w", err)
	}
	archive := filepath.Join(s.Lab.SharedDir(), "archive")
	label := labtest.Output(s.T, s.Lab, s.Reference, "tar", "-xOf", "/srv/shared/backup/base.tar", "backup_label")
	_, first, _ := strings.Cut(label, "(file ")
	missing := filesToReplay(first, end[0], end[1])
	for deadline := time.Now().Add(archivedWithin); len(missing) > 0 && time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		missing = slices.DeleteFunc(missing, func(file string) bool {
			_, err := os.Stat(filepath.Join(archive, file))
			return err == nil
		})
	}
	return missing, nil
}

// filesToReplay lists the WAL files between two segments of 1 MB, given the history of the last
// one's timeline. No trial writes 4 GB, so the upper half of each position is 0.
func filesToReplay(first, last, history string) (files []string) {
	var timeline, next, end int
	fmt.Sscanf(first, "%8X%16X", &timeline, &next)
	until := func(end int) {
		for ; next < end; next++ {
			files = append(files, fmt.Sprintf("%08X%016X", timeline, next))
		}
	}
	for line := range strings.Lines(history) {
		if _, err := fmt.Sscanf(line, "%d 0/%X", &timeline, &end); err == nil {
			until(end >> 20) // the segment of a promotion is read from the new timeline
		}
	}
	fmt.Sscanf(last, "%8X%16X", &timeline, &end)
	until(end + 1)
	if history != "" {
		files = append(files, fmt.Sprintf("%08X.history", timeline))
	}
	return files
}

func TestFilesToReplay(t *testing.T) {
	want := []string{"000000020000000000000009", "00000004000000000000000A", "00000004000000000000000B", "00000004.history"}
	got := filesToReplay(want[0], want[2], "1\t0/700000\treason\n\n2\t0/A000A0\treason\n\n3\t0/A00F00\treason\n")
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
