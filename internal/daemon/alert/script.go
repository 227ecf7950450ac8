package alert

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"
	"time"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
)

// interfaceVersion is the release of Pacemaker whose variables scripts get.
const interfaceVersion = "2.1.5"

// scriptEnvironment is what an alert agent of Pacemaker's expects.
func scriptEnvironment(ctx context.Context, tools, recipient string, params settings.Values, options settings.Alert, m message) []string {
	env := []string{"PATH=" + tools + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	for name, value := range params {
		env = append(env, name+"="+value)
	}
	facts := map[string]string{
		"kind": string(m.Kind), "node": m.Node, "node_sequence": fmt.Sprint(m.Number), "recipient": recipient, "version": interfaceVersion,
		"timestamp": timestamp(ctx, m.Time, options.TimestampFormat), "timestamp_epoch": fmt.Sprint(m.Time.Unix()), "timestamp_usec": fmt.Sprint(m.Time.Nanosecond() / 1000),
		"desc": m.Summary, "id": m.ID, "code": m.Code, "object": m.Object, "severity": m.Severity,
		"service": m.Service, "state": m.State, "sites": m.Labels.Sites, "hint": oneLine(m.Hint),
	}
	maps.Copy(facts, m.Details)
	facts["desc"] = oneLine(facts["desc"]) // scripts put it into the headers of mails
	for name, value := range facts {
		env = append(env, "CRM_alert_"+name+"="+strings.ReplaceAll(value, "\x00", ""))
	}
	return env
}

// timestamp leaves the work to date(1), by whose formats the option is defined.
func timestamp(ctx context.Context, t time.Time, format string) string {
	out, err := spawn.Command(ctx, "date", "-d", fmt.Sprintf("@%d.%09d", t.Unix(), t.Nanosecond()), "+"+format).Output()
	if err != nil {
		return t.Local().Format("15:04:05.000000")
	}
	return strings.TrimSuffix(string(out), "\n")
}

// runScript runs an alert agent. One that has begun is not run again for the same message,
// since nobody knows what it has done before it failed.
func runScript(ctx context.Context, path string, env []string) error {
	output := &spawn.Head{Limit: 4096}
	job := spawn.Job{Args: []string{path}, Env: env, Dir: "/", Credential: scriptUser(), Stdout: output, Stderr: output}
	err := spawn.Run(ctx, job)
	if _, notBegun := errors.AsType[spawn.StartError](err); err == nil || notBegun {
		return err
	}
	return finalError{errors.New(strings.TrimSuffix(fmt.Sprintf("%s: %v: %s", path, err, output), ": "))}
}

// scriptUser is hacluster where the host has that user: scripts that come from Pacemaker
// were never trusted with more. Nil is the daemon's own.
func scriptUser() *syscall.Credential {
	u, err := user.Lookup("hacluster")
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	number := func(id string) uint32 {
		n, _ := strconv.ParseUint(id, 10, 32) // ids are numbers on Linux
		return uint32(n)
	}
	c := &syscall.Credential{Uid: number(u.Uid), Gid: number(u.Gid)}
	groups, _ := u.GroupIds() // without them it may do less
	for _, g := range groups {
		c.Groups = append(c.Groups, number(g))
	}
	return c
}
