package agent

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/lsb"
	"linuxha/internal/agent/ocf"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// ending is what became of a program.
type ending struct {
	exit   spawn.Exit
	cause  error // errTimeout, errCancelled, errClosed, or nil: it ended by itself
	output string
}

// program runs c to its end, or until ctx is done; then its whole session is
// killed, except when the daemon stops: it goes on as an orphan. An error means
// that nothing ran.
func (r *Runner) program(ctx context.Context, id string, rec *record, c spawn.Program) (ending, error) {
	if rec.ended != nil {
		return *rec.ended, nil
	}
	c.Env = append(c.Env, spawn.RunVariable+"="+r.o.Run)
	var p *spawn.Process
	var out output
	start := func() (err error) {
		if out, c.Output, err = r.openOutput(id); err != nil {
			return err
		}
		p, err = spawn.Start(c, r.o.Boot, func(process spawn.ID) error {
			rec.Process = &process
			return r.records.Put(id, *rec)
		})
		c.Output.Close()
		if err != nil {
			out.finish()
		}
		return err
	}
	var err error
	if rec.Fence != "" { // the caller of a fence device has its own retries, and other nodes to ask
		err = start()
	} else {
		err = spawn.Retry(ctx, start)
	}
	if err != nil {
		return ending{}, err
	}
	return r.await(ctx, p, out), nil
}

// await waits for the end of p, which writes to out.
func (r *Runner) await(ctx context.Context, p *spawn.Process, out output) ending {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var e ending
	for waiting := true; waiting; {
		select {
		case <-p.Done():
			waiting = false
		case <-tick.C:
			out.bound()
		case <-ctx.Done():
			if e.cause = context.Cause(ctx); e.cause == errClosed {
				p.Forget()
				out.Close()
				return e
			}
			select {
			case <-p.Done(): // it ended by itself first, so its exit status counts
				e.cause, waiting = nil, false
				continue
			default:
			}
			if err := p.Kill(); err != nil {
				r.o.Log.Error("an agent cannot be killed", "process", p.PID, "error", err)
				e.output = out.text()
				r.linger(out)
				return e
			}
			<-p.Done()
			waiting = false
		}
	}
	e.exit = p.Exit()
	e.output = out.text()
	r.linger(out)
	return e
}

// linger ends an output: at once, or when the last service that inherited it is gone.
func (r *Runner) linger(out output) {
	if out.finish() {
		return
	}
	go func() {
		for pause := time.Second; !out.finish(); pause = min(2*pause, 30*time.Second) {
			time.Sleep(pause)
			out.bound()
		}
	}()
}

// environ is what agents inherit: with the cluster's tools before any others.
func (r *Runner) environ() []string {
	path := os.Getenv("PATH")
	if path == "" {
		path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
	}
	env := slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return strings.HasPrefix(pair, "PATH=") || strings.HasPrefix(pair, "HA_SBIN_DIR=")
	})
	if r.o.Tools != "" {
		path = r.o.Tools + ":" + path
		env = append(env, "HA_SBIN_DIR="+r.o.Tools)
	}
	return append(env, "PATH="+path)
}

// runOCF runs an operation by its OCF agent.
func (r *Runner) runOCF(ctx context.Context, op event.Operation, rec *record) event.Result {
	path, err := ocf.Path(r.o.OCFRoot, op.Agent)
	if err != nil {
		return r.withoutAgent(op, rec, err)
	}
	r.missingAgents.Delete(op.Name)
	host, args := r.ocfHost(), []string{path, op.Action}
	host.Syslog = host.Syslog && !rec.Test
	if rec.traced {
		args = traceCommand(args)
	}
	env, err := ocf.Environment(host, op)
	if err != nil {
		return event.Result{Code: cluster.CodeArgs, Status: cluster.StatusDone, Reason: err.Error()}
	}
	// Agents expect the directory that the system makes at boot.
	if err := os.MkdirAll(r.o.ResourceTemp, 0o755); err != nil {
		return notRun(err)
	}
	e, err := r.program(ctx, op.ID, rec, spawn.Program{Args: args, Env: env, Dir: "/"})
	if err != nil {
		return closedBy(ctx, notRun(err))
	}
	reason, rest := ocf.Output(e.output)
	if reason != "" && !rec.Test { // it has said itself what people should know
		rest = ""
	}
	return e.result(e.exit.Code, reason, rest)
}

func (r *Runner) ocfHost() ocf.Host {
	_, err := os.Stat("/dev/log")
	return ocf.Host{Root: r.o.OCFRoot, Node: r.o.Node, Environ: r.environ(), Syslog: err == nil}
}

// runLSB runs an operation by an init script.
func (r *Runner) runLSB(ctx context.Context, op event.Operation, rec *record) event.Result {
	path, err := lsb.Path(r.o.InitDir, op.Agent)
	if err != nil {
		return r.withoutAgent(op, rec, err)
	}
	r.missingAgents.Delete(op.Name)
	argument, ok := lsb.Action(op.Action)
	if !ok {
		return notSupported(op)
	}
	e, err := r.program(ctx, op.ID, rec, spawn.Program{Args: []string{path, argument}, Env: r.environ(), Dir: "/"})
	if err != nil {
		return closedBy(ctx, notRun(err))
	}
	return e.result(lsb.Code(op.Action, e.exit.Code), "", e.output)
}

// result turns the end of a program into that of an operation; code is what its
// exit status means.
func (e ending) result(code int, reason, rest string) event.Result {
	result := event.Result{Code: code, Reason: reason, Output: rest}
	switch {
	case e.cause != nil:
		result.Code = cluster.CodeError
		result.Status = cluster.StatusTimeout
		if e.cause == errCancelled {
			result.Status = cluster.StatusCancelled
		}
		if reason == "" {
			result.Reason = "the agent " + e.cause.Error()
		}
	case !e.exit.Known || e.exit.Signal != 0:
		result.Code, result.Status = cluster.CodeError, cluster.StatusError
		if reason == "" {
			result.Reason = fmt.Sprintf("the agent %v", e.exit)
		}
	}
	return result
}

func failed(err error) event.Result {
	return event.Result{Code: cluster.CodeError, Status: cluster.StatusError, Reason: err.Error()}
}

// notRun is the result of an operation of which nothing was carried out.
func notRun(err error) event.Result {
	result := failed(err)
	result.NotRun = true
	return result
}

func notSupported(op event.Operation) event.Result {
	return event.Result{Code: cluster.CodeUnimplemented, Status: cluster.StatusDone,
		Reason: fmt.Sprintf("agents of class %s have no action %s", op.Agent.Class, op.Action)}
}
