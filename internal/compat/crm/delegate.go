package crm

import (
	"errors"
	"os"
	"os/exec"

	"linuxha/internal/cluster/settings"
)

// delegate answers by a command of ha itself, and ends with code if that fails.
func (c *call) delegate(code int, args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	err = (&exec.Cmd{Path: self, Args: append([]string{"ha"}, args...), Stdout: c.out, Stderr: c.err}).Run()
	if _, ran := errors.AsType[*exec.ExitError](err); ran {
		return fail(code, "") // it has said why
	}
	return err
}

// limitFlag converts Pacemaker's --timeout into a flag of ha. Without one, ha's default applies.
func limitFlag(flag, timeout string) ([]string, error) {
	if timeout == "" {
		return nil, nil
	}
	limit, err := settings.ParseSeconds(timeout)
	if err != nil || limit <= 0 {
		return nil, fail(exitUsage, "--timeout requires a duration such as 60s, not %q", timeout)
	}
	return []string{flag, limit.String()}, nil
}

// awaitIdle waits until the cluster has nothing left to do.
func (c *call) awaitIdle(timeout string) error {
	limit, err := limitFlag("--timeout", timeout)
	if err != nil {
		return err
	}
	if _, err := c.openLive(false); err != nil { // 'ha wait' would wait for a daemon, too
		return err
	}
	return c.delegate(exitTimeout, append([]string{"wait"}, limit...)...)
}

// restart restarts a resource, and waits until it runs again.
func (c *call) restart(w *resourceWish, timeout string) error {
	limit, err := limitFlag("--wait", timeout)
	switch {
	case err != nil:
		return err
	case w.resource == "":
		return errNoResource
	case w.node != "":
		return fail(exitUsage, "--restart does not accept --node: it restarts all instances of a clone")
	}
	return c.delegate(exitError, append(append([]string{"resource", "restart"}, limit...), "--", w.resource)...)
}

// why explains where a resource runs, or all of them.
func (c *call) why(w *resourceWish) error {
	if w.resource == "" {
		return c.delegate(exitError, "status")
	}
	return c.delegate(exitError, "explain", "--", w.resource)
}
