package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Prepare checks the parameters, and that the programs and directories that they name exist.
func (a *Agent) Prepare(_ context.Context, op event.Operation) (problems []cluster.AgentProblem) {
	c, err := parseConfig(op.Params)
	if err != nil {
		return plugin.Invalid(err)
	}
	program := func(parameter, name string) {
		if _, err := findProgram(name, c.directory); err != nil {
			problems = append(problems, cluster.AgentProblem{Parameter: parameter, Text: err.Error(), Remark: true, Lacks: plugin.SourceOf(name),
				Hint: "install it, unless a resource that starts earlier provides it"})
		}
	}
	program("command", c.args[0])
	if c.readyCommand != nil {
		program("ready_command", c.readyCommand[0])
	}
	problems = append(problems, CheckDirectory("directory", c.directory)...)
	if c.log != "" {
		problems = append(problems, CheckDirectory("log", filepath.Dir(c.log))...)
	}
	return problems
}

// CheckDirectory returns what Prepare reports if a parameter needs a directory that is missing.
func CheckDirectory(parameter, path string) []cluster.AgentProblem {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil
	}
	return []cluster.AgentProblem{{Parameter: parameter, Text: fmt.Sprintf("there is no directory %q", path), Remark: true, Lacks: plugin.SourceOf(path),
		Hint: "create it, unless a resource that starts earlier provides it"}}
}
