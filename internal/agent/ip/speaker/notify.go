package speaker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/vrrp"
)

const (
	// stopped is the state that notify commands get when a speaker stops.
	stopped vrrp.State = "STOP"

	notifyTimeout = time.Minute
	notifyBacklog = 64
)

// notifyParameters are those that hold commands.
var notifyParameters = []string{"vrrp_notify_master", "vrrp_notify_backup", "vrrp_notify_fault", "vrrp_notify_stop", "vrrp_notify", "vrrp_notify_group"}

// notifications are the commands to run at changes of state.
type notifications struct {
	commands    map[string][][]string // by parameter
	name, group string
	user        string
}

func parseNotifications(resource string, values map[string]string) (notifications, error) {
	n := notifications{commands: map[string][][]string{}, name: cmp.Or(values["vrrp_name"], resource), group: values["vrrp_group"], user: values["vrrp_notify_user"]}
	for _, parameter := range notifyParameters {
		for line := range strings.Lines(values[parameter]) {
			words, err := settings.Words(strings.TrimSpace(line))
			if err != nil {
				return n, plugin.BadParam(parameter, "%w", err)
			}
			if len(words) > 0 {
				n.commands[parameter] = append(n.commands[parameter], words)
			}
		}
	}
	if n.commands["vrrp_notify_group"] != nil && n.group == "" {
		return n, plugin.BadParam("vrrp_notify_group", "it needs vrrp_group")
	}
	return n, nil
}

// notification is one command to run.
type notification struct {
	parameter string
	words     []string
	user      string
	state     vrrp.State
	line      int // of the parameter
}

// at returns the commands for a state, in keepalived's order and with its arguments.
func (n notifications) at(state vrrp.State, priority uint8) (due []notification) {
	add := func(parameter string, arguments ...string) {
		for line, words := range n.commands[parameter] {
			due = append(due, notification{parameter, slices.Concat(words, arguments), n.user, state, line})
		}
	}
	add("vrrp_notify_" + strings.ToLower(string(state)))
	add("vrrp_notify", "INSTANCE", n.name, string(state), strconv.Itoa(int(priority)))
	add("vrrp_notify_group", "GROUP", n.group, string(state), "0")
	return due
}

// account finds "USER" or "USER:GROUP".
func account(user string) (spawn.Account, error) {
	name, group, _ := strings.Cut(user, ":")
	return spawn.LookUpAccount(name, group)
}

func (n notification) run() error {
	ctx, cancel := context.WithTimeout(context.Background(), notifyTimeout)
	defer cancel()
	as, err := account(n.user)
	if err != nil {
		return err
	}
	env := append(as.Environment, "PATH="+os.Getenv("PATH"))
	err = spawn.Run(ctx, spawn.Job{Args: n.words, Env: env, Dir: "/", Credential: as.Credential})
	return errors.Join(err, ctx.Err())
}

// notifier runs commands in order, apart from the election.
type notifier struct {
	queue chan notification
	done  chan struct{}
	log   *slog.Logger
}

func newNotifier(log *slog.Logger, ended func(notification, error)) *notifier {
	n := &notifier{queue: make(chan notification, notifyBacklog), done: make(chan struct{}), log: log}
	go func() {
		defer close(n.done)
		for command := range n.queue {
			err := command.run()
			if ended(command, err); err != nil {
				log.Warn("a VRRP notify command failed", "parameter", command.parameter, "error", err)
			}
		}
	}()
	return n
}

// add never waits. When the queue is full it drops the oldest command, so that the last one to
// run is that of the current state.
func (n *notifier) add(commands []notification) {
	for _, command := range commands {
		if len(n.queue) == cap(n.queue) {
			select {
			case skipped := <-n.queue:
				n.log.Warn("a VRRP notify command was skipped because earlier ones are too slow", "parameter", skipped.parameter)
			default:
			}
		}
		n.queue <- command
	}
}

// finish waits for the queued commands until ctx ends. After that they run in the background.
func (n *notifier) finish(ctx context.Context) {
	close(n.queue)
	select {
	case <-n.done:
	case <-ctx.Done():
	}
}
