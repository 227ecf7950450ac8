package process

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// searchPath is where commands are looked for, and their PATH.
const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// start returns when the service is ready.
func (a *Agent) start(ctx context.Context, op event.Operation, c config) event.Result {
	s := a.service(op.Name)
	defer s.busy.Unlock()
	p, err := a.running(op.Name, s)
	if err != nil {
		return failed(err)
	}
	if p != nil {
		return a.resumeStart(ctx, op, c, s, p)
	}
	// What an earlier process left behind would stand in the way of the next.
	if rec, known := a.records.Get(op.Name); known {
		if err := a.end(rec.Process); err != nil {
			return failed(err)
		}
	}
	program, err := findProgram(c.args[0], c.directory)
	if err != nil {
		return event.Result{Code: cluster.CodeNotInstalled, Reason: err.Error()}
	}
	log, err := a.openLog(op.Name, c)
	if err != nil {
		return failed(err)
	}
	defer log.Close()
	var rec record
	var notify *notifySocket
	env := append(c.env(op.Name), spawn.RunVariable+"="+filepath.Dir(a.o.Run))
	if c.readyNotify {
		rec.Notify = "@ha-notify-" + rand.Text()
		if notify, err = listenNotify(rec.Notify); err != nil {
			return failed(err)
		}
		env = append(env, "NOTIFY_SOCKET="+rec.Notify)
	}
	if c.log == "" {
		rec.Log = log.Name()
	}
	command := spawn.Program{Args: append([]string{program}, c.args[1:]...), Env: env, Dir: c.directory, Output: log, Credential: c.account.Credential}
	command.Group = a.newGroup(op.Name)
	err = spawn.Retry(ctx, func() (err error) {
		p, err = spawn.Start(command, a.o.Boot, func(id spawn.ID) error {
			rec.Process = id
			return a.records.Put(op.Name, rec)
		})
		return err
	})
	if err != nil || p.Group != command.Group {
		a.removeGroup(command.Group)
	}
	if err != nil {
		notify.end()
		return failed(err)
	}
	result := a.completeStart(ctx, op, c, p, notify)
	if result.Code == cluster.CodeOK {
		a.supervise(op.Name, s, p, rec.Log, notify)
	}
	return result
}

// completeStart waits until the process of a start is ready.
func (a *Agent) completeStart(ctx context.Context, op event.Operation, c config, p *spawn.Process, notify *notifySocket) event.Result {
	rec, _ := a.records.Get(op.Name)
	err := c.awaitReady(ctx, p, notify)
	if err != nil && context.Cause(ctx) != plugin.ErrDaemonStops {
		notify.end()
		return a.startFailed(ctx, op, p, cmp.Or(rec.Log, c.log), err)
	}
	var result event.Result
	if rec.Ready, rec.NotifyFD = err == nil, 0; !rec.Ready {
		p.Forget()
		rec.NotifyFD, result = notify.handOver(), failed(err)
	}
	if err := a.records.Put(op.Name, rec); err != nil {
		a.o.Log.Error("cannot record whether a service is ready", "resource", op.Name, "error", err)
	}
	return result
}

// startFailed ends what did not become ready.
func (a *Agent) startFailed(ctx context.Context, op event.Operation, p *spawn.Process, log string, err error) event.Result {
	result := event.Result{Code: cluster.CodeError, Reason: err.Error(), Output: tail(log), ExitCode: exitCode(p)}
	if ctx.Err() != nil {
		result.Status = cluster.StatusError
	}
	if err := a.end(p.ID); err != nil {
		result.Reason += "; " + err.Error()
		return result
	}
	if err := a.records.Remove(op.Name); err != nil {
		result.Reason += "; " + err.Error()
	}
	return result
}

// newGroup makes a control group for a service, or returns "" where none can be
// made: its processes are then known by session and parents only.
func (a *Agent) newGroup(resource string) spawn.Group {
	if a.groups == "" {
		return ""
	}
	g, err := a.groups.New(url.PathEscape(resource))
	if err != nil {
		a.o.Log.Warn("a service runs without its own cgroup", "resource", resource, "error", err)
	}
	return g
}

// end kills all that is left of a process, and removes its control group.
func (a *Agent) end(id spawn.ID) error {
	if err := id.Kill(); err != nil {
		return err
	}
	a.removeGroup(id.Group)
	return nil
}

func (a *Agent) removeGroup(g spawn.Group) {
	if err := g.Remove(); err != nil { // it is empty: nothing waits for it
		a.o.Log.Warn("cannot remove an empty cgroup", "error", err)
	}
}

// findProgram returns the path of a command.
func findProgram(name, directory string) (string, error) {
	candidates := []string{name}
	switch {
	case !strings.Contains(name, "/"):
		candidates = nil
		for _, dir := range filepath.SplitList(searchPath) {
			candidates = append(candidates, filepath.Join(dir, name))
		}
	case !filepath.IsAbs(name):
		candidates[0] = filepath.Join(directory, name)
	}
	for _, path := range candidates {
		if spawn.CheckProgram(path) == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("command %q is not a program on this node", name)
}

func (c *config) env(resource string) []string {
	return append(Environment(resource, c.account), c.environment...)
}

// Environment returns the variables that a resource's program gets without any being configured.
func Environment(resource string, account spawn.Account) []string {
	env := []string{"PATH=" + searchPath, spawn.ResourceVariable + "=" + resource}
	env = append(env, account.Environment...)
	for _, name := range []string{"LANG", "TZ"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}
