package web

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"strconv"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/process"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

// subcommand makes this binary the server.
const subcommand = "agent-web"

// agent translates the operations of ha:web into those of ha:process, which keeps all state.
type agent struct {
	program string
	process plugin.Agent
}

// Open returns the agent of a daemon.
func Open(host plugin.Host) (plugin.Agent, error) {
	return agent{program: host.Program, process: host.Agent(builtin.Process.Agent)}, nil
}

func (a agent) Run(ctx context.Context, op event.Operation) event.Result {
	params, err := a.translate(op.Params)
	adopted := op.Action == "monitor" && op.Interval == 0 && len(op.Params) == 0
	if err != nil && op.Action != "stop" && !adopted {
		return event.Result{Code: cluster.CodeNotConfigured, Reason: err.Error()}
	}
	op.Params = params
	return a.process.Run(ctx, op)
}

func (a agent) Prepare(ctx context.Context, op event.Operation) (problems []cluster.AgentProblem) {
	params, err := a.translate(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	if directory := cluster.Value([]cluster.AttrSet{{Pairs: op.Params}}, "directory"); directory != "" {
		problems = process.CheckDirectory("directory", directory)
	}
	op.Params = params
	return append(a.process.Prepare(ctx, op), problems...)
}

func (a agent) Adopt(l spawn.Left) (bool, error) {
	if len(l.Args) < 2 || l.Args[1] != subcommand {
		return false, nil
	}
	return a.process.(plugin.Adopter).Adopt(l)
}

func (agent) Repair() (int, error) { return 0, nil }

func (agent) Close() {}

// translate returns the parameters of the ha:process that runs the server.
func (a agent) translate(params []cluster.NVPair) (out []cluster.NVPair, err error) {
	values := map[string]string{"port": "80"}
	for _, p := range params {
		switch p.Name {
		case "directory", "content", "port", "address":
			values[p.Name] = p.Value
		default:
			if builtin.Web.Parameter(p.Name) != nil {
				out = append(out, p)
			}
		}
	}
	directory, hasDirectory := values["directory"]
	content, hasContent := values["content"]
	address, port := values["address"], values["port"]
	number, err := strconv.ParseUint(port, 10, 16)
	switch {
	case hasDirectory == hasContent:
		return nil, errors.New("exactly one of the parameters directory and content is needed")
	case hasDirectory && !filepath.IsAbs(directory):
		return nil, plugin.BadParam("directory", "%q is not an absolute path", directory)
	case err != nil || number == 0:
		return nil, plugin.BadParam("port", "%q is not a port from 1 to 65535", port)
	case address != "" && net.ParseIP(address) == nil:
		return nil, plugin.BadParam("address", "%q is not an address", address)
	}
	source := "--content=" + content
	if hasDirectory {
		source = "--directory=" + directory
	}
	command := settings.Quote(a.program, subcommand, "--listen", net.JoinHostPort(address, port), source)
	return append(out, cluster.NVPair{Name: "command", Value: command}, cluster.NVPair{Name: "ready_notify", Value: "true"}), nil
}
