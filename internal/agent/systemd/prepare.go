package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/host/spawn"
)

var _ plugin.Finder = (*Agent)(nil)

// Prepare checks that systemd can load the unit and those that it requires, that none of those has
// failed, and that its programs, environment files and working directory exist. It runs none of the unit's commands.
func (a *Agent) Prepare(ctx context.Context, op event.Operation) (problems []cluster.AgentProblem) {
	s, err := a.withParts(ctx, Unit(op.Agent.Type))
	if err != nil {
		return []cluster.AgentProblem{{Text: err.Error(), Remark: !errors.Is(err, errNoSystemd)}}
	}
	for i, m := range s {
		if isOptional := i > 0 && (m.isTask() || len(m.ownConditions()) > 0); !isOptional {
			problems = append(problems, a.prepareUnit(ctx, m.name, m.properties)...)
		}
	}
	return append(problems, a.failedRequirements(ctx, s)...)
}

// failedRequirements reports the failed units that systemd would have to start for a service. It leaves
// out those that the cluster resets and starts itself.
func (a *Agent) failedRequirements(ctx context.Context, s service) (problems []cluster.AgentProblem) {
	seen := slices.Concat(namesOf(s), names(s[0].properties, "TriggeredBy"))
	for toStart := slices.Clone(s); len(toStart) > 0; toStart = toStart[1:] {
		dependent := toStart[0]
		for _, name := range names(dependent.properties, "Requires", "Requisite", "BindsTo") {
			if slices.Contains(seen, name) {
				continue
			}
			seen = append(seen, name)
			if a.Active(ctx, name) { // Most are, and one property costs systemd much less than all.
				continue
			}
			properties, err := a.properties(ctx, name)
			switch required := (member{name, properties}); {
			case err != nil, a.isResource(required):
			case required.state() == "failed":
				problems = append(problems, cluster.AgentProblem{
					Text: fmt.Sprintf("%s requires %s, which has failed", dependent.name, name), Remark: true, Lacks: cluster.FromAdministrator,
					Hint: fmt.Sprintf("repair and start it, or run 'systemctl reset-failed %s'", name),
				})
			default:
				toStart = append(toStart, required)
			}
		}
	}
	return problems
}

func (a *Agent) prepareUnit(ctx context.Context, unit string, properties map[string]any) (problems []cluster.AgentProblem) {
	if state := properties["LoadState"]; state != "loaded" {
		return []cluster.AgentProblem{{Text: fmt.Sprintf("unit %s is %s", unit, state)}}
	}
	for _, other := range names(properties, "Requires", "BindsTo") {
		if state, err := a.loadState(ctx, other); err == nil && state != "loaded" {
			problems = append(problems, cluster.AgentProblem{Text: fmt.Sprintf("%s requires %s, which is %s", unit, other, state), Remark: true, Lacks: cluster.FromAdministrator})
		}
	}
	missing := missingFiles(properties)
	// A unit that systemd starts first may mount or write files.
	mayProvide := len(missing) > 0 && slices.ContainsFunc(names(properties, "Requires", "BindsTo", "Wants"), func(other string) bool {
		state, _ := a.property(ctx, other, "ActiveState")
		return state != "active" && other != "network-online.target"
	})
	for _, m := range missing {
		if source := plugin.SourceOf(m.path); source == cluster.FromAdministrator || !mayProvide && !m.late {
			problems = append(problems, cluster.AgentProblem{Text: fmt.Sprintf("%s of %s: %v", m.setting, unit, m.err), Remark: true, Lacks: source})
		}
	}
	return problems
}

// missingFile is a file that a unit's start needs.
type missingFile struct {
	setting, path string
	err           error
	late          bool // one of the unit's own commands runs first, and may create it
}

// hasOwnFiles tells whether a unit sees other files than the daemon.
func hasOwnFiles(properties map[string]any) bool {
	return slices.ContainsFunc([]string{"RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages", "ExtensionImages", "ExtensionDirectories", "ExecSearchPath"}, func(setting string) bool {
		if binds, is := properties[setting].([][]any); is { // Debian's HAProxy binds only the socket of syslog
			return slices.ContainsFunc(binds, func(bind []any) bool { return len(bind) > 0 && bind[0] != "/dev/log" })
		}
		value := fmt.Sprint(properties[setting])
		return properties[setting] != nil && value != "" && value != "[]"
	})
}

// missingFiles returns the files that a unit names and that cannot be used, except optional ones.
func missingFiles(properties map[string]any) (missing []missingFile) {
	if hasOwnFiles(properties) {
		return nil
	}
	commands := 0
	add := func(setting, path string, err error) {
		if err != nil && !slices.ContainsFunc(missing, func(m missingFile) bool { return m.path == path }) {
			missing = append(missing, missingFile{setting, path, err, commands > 0})
		}
	}
	// An optional directory begins with "!", and systemd itself creates those of StateDirectory and the like.
	if dir, _ := properties["WorkingDirectory"].(string); filepath.IsAbs(dir) && len(names(properties, "RuntimeDirectory", "StateDirectory", "CacheDirectory", "LogsDirectory", "ConfigurationDirectory")) == 0 {
		add("WorkingDirectory", dir, checkExists(dir))
	}
	for _, setting := range []string{"ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost"} {
		for path, optional := range entries(properties[setting], 2) {
			if !optional {
				add(setting, path, checkProgram(path))
			}
			commands++
		}
	}
	commands = 0 // every command needs the environment files
	for path, optional := range entries(properties["EnvironmentFiles"], 1) {
		if !optional && !strings.ContainsAny(path, "*?[") {
			add("EnvironmentFile", path, checkExists(path))
		}
	}
	return missing
}

// entries iterates over a list of D-Bus structures that begin with a path, and have the flag
// "ignore errors" at the given position.
func entries(property any, flag int) func(yield func(path string, optional bool) bool) {
	list, _ := property.([][]any)
	return func(yield func(string, bool) bool) {
		for _, entry := range list {
			if len(entry) <= flag {
				continue
			}
			path, _ := entry[0].(string)
			if optional, _ := entry[flag].(bool); !yield(path, optional) {
				return
			}
		}
	}
}

// names joins properties that are lists of names, in a stable order.
func names(properties map[string]any, settings ...string) (all []string) {
	for _, setting := range settings {
		list, _ := properties[setting].([]string)
		all = append(all, list...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func checkExists(path string) error {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("there is no %s", path)
	}
	return nil
}

// checkProgram looks a bare name up in systemd's fixed search path.
func checkProgram(path string) error {
	if filepath.IsAbs(path) {
		return spawn.CheckProgram(path)
	}
	for _, dir := range []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"} {
		if spawn.CheckProgram(filepath.Join(dir, path)) == nil {
			return nil
		}
	}
	return fmt.Errorf("there is no program %s", path)
}

// Find reports whether the unit or one of its parts is active.
func (a *Agent) Find(ctx context.Context, op event.Operation) (string, error) {
	s, err := a.withParts(ctx, Unit(op.Agent.Type))
	if i := slices.IndexFunc(s, member.runs); i >= 0 {
		return "systemctl stop " + s[i].name, nil
	}
	return "", err
}
