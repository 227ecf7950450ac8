package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/cluster/replication"
	"linuxha/internal/host/spawn"
)

// The pause between a job's failure and its repetition doubles, because each burdens the primary.
const firstJobPause, longestJobPause = time.Second, 5 * time.Minute

// job is an order that runs in the background, without a timeout.
type job struct {
	kind   replication.OrderKind
	cancel context.CancelCauseFunc
	done   chan struct{}
}

type jobFailure struct {
	text  string
	at    time.Time
	pause time.Duration
	order replication.Order
}

// begin starts a job. Its last step labels the data.
func (db database) begin(order replication.Order, work func(database, context.Context, replication.Order) error) error {
	db.mu.Lock()
	defer db.mu.Unlock()
	pause := firstJobPause
	if last := db.failure; last.order.Kind == order.Kind && last.order.Timeline == order.Timeline && last.order.Copy == order.Copy {
		if time.Since(last.at) < last.pause {
			return nil // the report shows the failure, and the order is given again
		}
		pause = min(2*last.pause, longestJobPause)
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	j := &job{kind: order.Kind, cancel: cancel, done: make(chan struct{})}
	db.job = j
	if db.state().Task == "" {
		os.Remove(db.toolOutput())
	}
	db.log.Info("database job begins", "job", order.Kind, "source", order.Source, "data", db.Dir.Path)
	go func() {
		defer db.changed()
		defer close(j.done)
		defer cancel(nil)
		began, failure := time.Now(), jobFailure{}
		db.noteErased(db.Dir.Slots())
		err := work(db, ctx, order)
		if err == nil {
			err = db.label(order.Copy)
		}
		if err == nil {
			db.log.Info("database job ended", "job", order.Kind, "took", time.Since(began))
		} else if context.Cause(ctx) == errDetached && db.state().Task != "" {
			db.log.Info("database job is left to the next daemon", "job", order.Kind)
		} else {
			db.log.Warn("database job failed", "job", order.Kind, "error", err)
			failure = jobFailure{fmt.Sprintf("%s failed: %v", order.Kind, err), time.Now(), pause, order}
			if db.toolSaid() == "" { // nothing was copied
				failure.pause = min(pause, 4*firstJobPause)
			}
			if db.Dir.Examine().Data == replication.Partial {
				now, cancel := context.WithTimeout(context.Background(), time.Second)
				defer cancel()
				db.shutDown(now) // the next job or stop tries again
			}
		}
		db.mu.Lock()
		db.job, db.failure = nil, failure
		db.mu.Unlock()
	}()
	return nil
}

func (in *instance) currentJob() *job {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.job
}

var errDetached = errors.New("the daemon is ending")

// detachJob is cancelJob, but leaves the program of a task running.
func (in *instance) detachJob() {
	if j := in.currentJob(); j != nil {
		j.cancel(errDetached)
		<-j.done
	}
}

// cancelJob returns when no job is running.
func (in *instance) cancelJob() {
	if j := in.currentJob(); j != nil {
		j.cancel(nil)
		<-j.done
	}
	in.forgetFailure()
}

func (in *instance) forgetFailure() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.failure = jobFailure{}
}

// progress reads the last line of the form "1234/5678 kB (21%)" that the job's program has printed.
func (in *instance) progress(j *job) *replication.Job {
	report := &replication.Job{Kind: j.kind}
	for line := range strings.Lines(strings.ReplaceAll(in.toolSaid(), "\r", "\n")) {
		var done, total uint64
		if n, _ := fmt.Sscanf(strings.TrimSpace(line), "%d/%d kB", &done, &total); n == 2 && strings.Contains(line, "kB") {
			report.Done, report.Total = done<<10, total<<10
		}
	}
	return report
}

func (in *instance) toolOutput() string { return in.agent.states.Path(in.name, ".log") }

// toolSaid returns the end of the output of the job's program.
func (in *instance) toolSaid() string {
	const tail = 4 << 10
	file, err := os.Open(in.toolOutput())
	if err != nil {
		return ""
	}
	defer file.Close()
	file.Seek(-tail, io.SeekEnd) // fails in a shorter file, which is then read whole
	text, _ := io.ReadAll(file)
	return string(text)
}

// environment is that of PostgreSQL's programs. They print in English.
func (db database) environment() []string {
	return append([]string{"PATH=/usr/local/bin:/usr/bin:/bin", "LC_MESSAGES=C", spawn.RunVariable + "=" + filepath.Clean(db.agent.host.Run)}, db.account.Environment...)
}

// run runs a program that writes to the data directory. It is on file, so that a daemon which was
// killed leaves no writer behind that the next one does not know of.
func (db database) run(ctx context.Context, program string, args ...string) error {
	return db.runTask(ctx, "", program, args...)
}

// runTask is run for a program that outlasts the daemon, if the task has a name.
func (db database) runTask(ctx context.Context, task, program string, args ...string) error {
	output, err := os.OpenFile(db.toolOutput(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer output.Close()
	labelLog(db.toolOutput())
	command := spawn.Program{Args: append([]string{db.Program(program)}, args...), Env: db.environment(), Dir: "/", Output: output, Credential: db.account.Credential}
	if program == "postgres" {
		command.Env = db.serverEnvironment()
	}
	p, err := spawn.Start(command, db.agent.host.Boot, func(id spawn.ID) error {
		return db.update(func(s *state) { s.Tool, s.Task = id, task })
	})
	if err != nil {
		return err
	}
	return db.awaitTool(ctx, program, p)
}

// resume waits for the program that an earlier daemon has left.
func (db database) resume(ctx context.Context, program string) error {
	tool := db.state().Tool
	p, err := spawn.Find(tool, db.agent.host.Boot)
	if p == nil {
		return errors.Join(err, db.toolOutcome(program, tool.Collect()), db.endTool())
	}
	return db.awaitTool(ctx, program, p)
}

func (db database) awaitTool(ctx context.Context, program string, p *spawn.Process) error {
	select {
	case <-p.Done():
	case <-ctx.Done():
		if context.Cause(ctx) == errDetached && db.state().Task != "" {
			p.Forget()
			return errDetached
		}
	}
	if err := db.endTool(); err != nil {
		return err
	}
	return db.toolOutcome(program, p.Exit())
}

func (db database) toolOutcome(program string, exit spawn.Exit) error {
	if !exit.Known || exit.Code != 0 {
		return fmt.Errorf("%s %v: %s", program, exit, lastLines(db.toolSaid()))
	}
	return nil
}

// endTool kills what is left of a job's program.
func (in *instance) endTool() error {
	tool := in.state().Tool
	if tool.PID == 0 {
		return nil
	}
	if err := tool.Kill(); err != nil {
		return err
	}
	return in.update(func(s *state) { s.Tool, s.Task = spawn.ID{}, "" })
}

// command prepares a program that changes nothing.
func (db database) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := spawn.Command(ctx, db.Program(program), args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = "/", db.environment(), &syscall.SysProcAttr{Credential: db.account.Credential}
	return cmd
}

// output runs such a program.
func (db database) output(ctx context.Context, program string, args ...string) (string, error) {
	output, err := db.command(ctx, program, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", program, err, lastLines(string(output)))
	}
	return string(output), err
}
