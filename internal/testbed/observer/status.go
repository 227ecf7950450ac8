package observer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab"
)

// This package declares the JSON that it reads, as a user's script would. The product's own types
// would follow a change that breaks such scripts.

const (
	statusInterval = time.Second
	statusTimeout  = 5 * time.Second
	commandTimeout = time.Minute
)

// readJSON decodes the output of a command, and returns its exit code.
func (o *Observer) readJSON(ctx context.Context, node string, into any, args ...string) (code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	stdout, stderr, err := o.lab.Output(ctx, node, args...)
	if exit, ok := errors.AsType[*lab.ExitError](err); ok {
		code = exit.Code
	}
	if invalid := json.Unmarshal([]byte(stdout), into); invalid != nil {
		return code, fmt.Errorf("%q on %s: %w: %s", args, node, errors.Join(err, invalid), stderr)
	}
	return code, nil
}

type statusOutput struct {
	Quorate  bool   `json:"quorate"`
	Headline string `json:"headline"`
	Nodes    []struct {
		Name  string `json:"name"`
		State string `json:"state"`
	} `json:"nodes"`
	Services []struct {
		Name        string      `json:"name"`
		Resources   []string    `json:"resources"`
		State       judge.State `json:"state"`
		On          []string    `json:"on"`
		NeedsAction bool        `json:"needs_action"`
		Partial     bool        `json:"partial"`
	} `json:"named_services"`
}

func (o *Observer) readStatus(ctx context.Context, node string) (out statusOutput, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	_, err = o.readJSON(ctx, node, &out, "ha", "status", "--json")
	return out, err
}

func (o *Observer) pollStatus(ctx context.Context, node string) {
	for tick := time.Tick(statusInterval); ctx.Err() == nil; <-tick {
		status := judge.Status{At: o.Now(), Node: node, Services: map[string]judge.Service{}}
		out, _ := o.readStatus(ctx, node) // a node that does not answer says nothing
		status.Done, status.Quorate, status.Headline = o.Now(), out.Quorate, out.Headline
		for _, n := range out.Nodes {
			if n.State != "online" {
				status.Absent = append(status.Absent, n.Name)
			}
		}
		for _, x := range out.Services {
			status.Services[x.Name] = judge.Service{State: x.State, On: x.On, NeedsAction: x.NeedsAction, Partial: x.Partial}
		}
		o.note(func(arrived *judge.Record) { arrived.Statuses = append(arrived.Statuses, status) })
	}
}

// serviceNames maps each service, and each of its resources, to the service's name.
func (s statusOutput) serviceNames() map[string]string {
	names := map[string]string{}
	for _, x := range s.Services {
		names[x.Name] = x.Name
		for _, id := range x.Resources {
			names[id] = x.Name
		}
	}
	return names
}
