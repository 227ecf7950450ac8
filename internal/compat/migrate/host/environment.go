package host

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// internalVariables are set by systemd for each process, or tune Pacemaker's own daemons.
var internalVariables = []string{
	"INVOCATION_ID", "JOURNAL_STREAM", "NOTIFY_SOCKET", "SYSTEMD_*", "MEMORY_PRESSURE_*", "WATCHDOG_PID", "WATCHDOG_USEC",
	"PCMK_*", "SBD_*", "VALGRIND_OPTS", "G_SLICE",
}

// policyVariables are those of Pacemaker's that change what the cluster does, unless they are off.
var policyVariables = map[string]string{
	"PCMK_node_start_state":  "a node rejoins ha in the mode that it had before",
	"PCMK_node_action_limit": "set node_action_limit after the migration",
	"PCMK_fail_fast":         "systemd restarts a failed daemon",
	"PCMK_panic_action":      "a node that fences itself always reboots",
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches
	})
}

// compareEnvironments reads the processes and not their files, since agents inherit from those.
func compareEnvironments(pacemaker, ha *service) []string {
	theirs, err1 := pacemaker.environment()
	ours, err2 := ha.environment()
	if err := cmp.Or(err1, err2); err != nil {
		return []string{notCompared("the agents' variables", err)}
	}
	return compareVariables(theirs, ours, strings.Join(append(pacemaker.environmentFiles(), "its unit"), " or "))
}

// compareVariables shows no values, which may be passwords.
func compareVariables(theirs, ours map[string]string, source string) (out []string) {
	var lacking []string
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		own, isSet := ours[name]
		off := slices.Contains([]string{"", "default", "no", "false", "0", "reboot"}, theirs[name])
		switch {
		case policyVariables[name] != "" && !off:
			out = append(out, name+" has no effect on ha: "+policyVariables[name])
		case matchesAny(internalVariables, name):
		case !isSet || own != theirs[name]:
			lacking = append(lacking, name)
		}
	}
	if lacking != nil {
		out = append(out, fmt.Sprintf("agents would lose Pacemaker's value of %s (from %s); add Environment= %s", strings.Join(lacking, ", "), source, byDropIn))
	}
	return out
}

func (s *service) environment() (map[string]string, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%v/environ", s.properties["MainPID"]))
	variables := map[string]string{}
	for pair := range strings.SplitSeq(string(data), "\x00") {
		if name, value, found := strings.Cut(pair, "="); found {
			variables[name] = value
		}
	}
	return variables, err
}

// environmentFiles returns those that exist.
func (s *service) environmentFiles() (files []string) {
	entries, _ := s.properties["EnvironmentFiles"].([][]any)
	for _, entry := range entries {
		file, _ := entry[0].(string)
		if _, err := os.Stat(file); err == nil {
			files = append(files, file)
		}
	}
	return files
}
