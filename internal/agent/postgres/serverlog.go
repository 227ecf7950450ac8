package postgres

import (
	"context"
	"errors"
	"time"

	"linuxha/internal/agent/logtail"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/serverlog"
	"linuxha/internal/core/event"
)

// saveLog is the chore that copies the server's new output to the disk.
func (in *instance) saveLog(dir datadir.Dir) error {
	if in.diskHangs() {
		return errors.New("the disk hangs")
	}
	if dir.Path == "" || dir.ClaimedBy() == "" {
		return nil
	}
	return in.chores.saver.Save(dir, in.agent.servers.Log(in.name))
}

// ReadLog reads the server's log, whether it runs or not. If the disk is full or hangs, it reads what
// the run directory has.
func (a *Agent) ReadLog(op event.Operation, q logtail.Request) (logtail.Part, error) {
	const patience = 2 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	in, saved := a.instance(op.Name), make(chan logtail.Part, 1)
	select {
	case in.logReader <- struct{}{}:
		go func() {
			defer func() { <-in.logReader }()
			defer close(saved)
			if db, err := in.database(ctx, op); err == nil && in.saveLog(db.Dir) == nil {
				if part, err := serverlog.Read(db.Dir, q); err == nil && !part.Missing {
					saved <- part
				}
			}
		}()
	case <-ctx.Done():
	}
	select {
	case part, ok := <-saved:
		if ok {
			return part, nil
		}
	case <-ctx.Done():
	}
	return a.servers.Log(op.Name).Read(q)
}
