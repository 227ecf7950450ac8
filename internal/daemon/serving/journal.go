package serving

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/atomicfile"
	"linuxha/internal/host/cadence"
	"linuxha/internal/view/readiness"
)

const (
	// mostPending bounds the file and the log entry. The time of the statements that are dropped stays unobserved.
	mostPending = 200
	// batchPause is the least time between two commits or writes, so that rapid transitions share one.
	batchPause = time.Second
)

// journal keeps this node's statements until they are committed. While they cannot be, a file has them too.
type journal struct {
	daemon plugin.Node
	path   string
	log    *slog.Logger
	noted  chan struct{}

	mu      sync.Mutex
	pending []cluster.Statement // oldest first, by this node's clock

	saved []cluster.Statement // what the file stands for; only keep uses it
}

// note adds a statement, or replaces its earlier form. It does not block.
func (j *journal) note(x cluster.Statement) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pending = slices.DeleteFunc(j.pending, func(old cluster.Statement) bool {
		return old.Resource == x.Resource && old.ID == x.ID
	})
	j.pending = append(j.pending, x)
	j.pending = j.pending[max(0, len(j.pending)-mostPending):]
	select {
	case j.noted <- struct{}{}:
	default:
	}
}

func (j *journal) batch() []cluster.Statement {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.pending)
}

// keep commits the statements whenever it can. It does nothing while there are none.
func (j *journal) keep(ctx context.Context) {
	j.load()
	defer func() { j.save(j.batch()) }()
	for ctx.Err() == nil {
		changed := j.daemon.Changed()
		batch := j.batch()
		if len(batch) == 0 {
			changed = nil
		} else if j.flush(ctx, batch) {
			cadence.Sleep(ctx, batchPause)
			continue
		}
		select {
		case <-ctx.Done():
		case <-j.noted:
		case <-changed:
		}
	}
}

// flush commits a batch, or else saves it. It reports whether it has had anything to do.
func (j *journal) flush(ctx context.Context, batch []cluster.Statement) bool {
	_, local := j.daemon.State()
	if !local.CanCommit() {
		return j.save(batch)
	}
	if j.daemon.Commit(ctx, eventsOf(batch, local.Apart)...) == nil {
		j.mu.Lock()
		j.pending = slices.DeleteFunc(j.pending, func(x cluster.Statement) bool { return slices.Contains(batch, x) })
		j.mu.Unlock()
		batch = nil
	}
	j.save(batch)
	return true
}

// save writes the file unless it is current, and reports whether it has. A failure that still lasts ends there,
// because the next daemon knows no more of it.
func (j *journal) save(batch []cluster.Statement) bool {
	if slices.Equal(batch, j.saved) {
		return false
	}
	j.saved = batch
	if len(batch) == 0 {
		os.Remove(j.path) // If it stays, its statements are only committed again.
		return true
	}
	var ended []cluster.Statement
	for _, x := range batch {
		if x.To.IsZero() {
			x.To = time.Now()
			x.Latest = x.To
		}
		ended = append(ended, onClock(x, 0))
	}
	data, _ := json.Marshal(ended) // Plain data never fails.
	if err := atomicfile.Write(j.path, data, 0o600); err != nil {
		j.log.Warn("cannot save what this node has served without quorum", "error", err)
	}
	return true
}

// load takes over what an earlier daemon could not commit.
func (j *journal) load() {
	var former []cluster.Statement
	data, err := os.ReadFile(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err == nil {
		err = json.Unmarshal(data, &former)
	}
	if err != nil {
		j.log.Warn("cannot read what this node has served without quorum", "file", j.path, "error", err)
		os.Remove(j.path)
		return
	}
	for _, x := range former {
		j.note(x)
	}
	j.saved = former
}

// onClock converts a statement to a wall clock that is ahead of this node's by apart. A step of the clock since
// the statement was noted changes no length.
func onClock(x cluster.Statement, apart time.Duration) cluster.Statement {
	now := time.Now()
	return cluster.MapTimes(x, func(t time.Time) time.Time { return now.Add(t.Sub(now) + apart).UTC() })
}

// eventsOf returns one event for each resource.
func eventsOf(batch []cluster.Statement, apart time.Duration) (commands []cluster.Command) {
	byResource := map[string][]cluster.Statement{}
	for _, x := range batch {
		byResource[x.Resource] = append(byResource[x.Resource], onClock(x, apart))
	}
	for _, resource := range slices.Sorted(maps.Keys(byResource)) {
		statements := byResource[resource]
		commands = append(commands, cluster.Command{Event: cluster.StatementsEvent(describe(statements), statements)})
	}
	return commands
}

// describe words the newest failure, or else the newest time of service.
func describe(statements []cluster.Statement) string {
	x := statements[len(statements)-1]
	for _, other := range statements {
		if !other.Serves {
			x = other
		}
	}
	subject := "the clients of " + cmp.Or(x.Site, x.Resource)
	switch {
	case x.Serves && x.InDoubt:
		return fmt.Sprintf("%s may have been served for longer: %s", subject, x.Why)
	case x.Serves && x.To.Sub(x.From) < time.Second:
		return fmt.Sprintf("%s has begun to serve %s", x.Node, subject)
	case x.Serves:
		return fmt.Sprintf("%s has served %s for %s", x.Node, subject, readiness.Length(x.To.Sub(x.From)))
	case x.InDoubt && x.To.IsZero():
		return fmt.Sprintf("%s may be failing %s: %s", x.Node, subject, x.Why)
	case x.InDoubt:
		return fmt.Sprintf("%s may have failed %s for %s: %s", x.Node, subject, readiness.Length(x.Latest.Sub(x.Earliest)), x.Why)
	case x.To.IsZero():
		return fmt.Sprintf("%s is failing %s: %s", x.Node, subject, x.Why)
	}
	length := readiness.Range(x.To.Sub(x.From), x.Latest.Sub(x.Earliest))
	return fmt.Sprintf("%s failed %s for %s: %s", x.Node, subject, length, x.Why)
}
