package systemd

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Command is how systemd starts a service.
type Command struct {
	Words []string // ExecStart, with its variables expanded
	// Prefix runs another command with the unit's user, directory and environment. It is empty if
	// the unit sets none that the program could depend on.
	Prefix []string
	// Omitted names a setting that Prefix does not reproduce, so that the other command may fail.
	Omitted string
}

var variable = regexp.MustCompile(`^\$\w+$|\$\{\w+\}`)

// commandOf returns no words for a unit that sees other files than the daemon.
func commandOf(properties map[string]any) (c Command) {
	starts, _ := properties["ExecStart"].([][]any)
	if len(starts) != 1 || len(starts[0]) < 2 || hasOwnFiles(properties) {
		return c
	}
	program, _ := starts[0][0].(string)
	argv, _ := starts[0][1].([]string)
	environment, options, secret := environmentOf(properties)
	harmless := []string{"LANG", "APACHE_STARTED_BY_SYSTEMD"}
	c.Words = []string{program}
	for _, word := range argv[min(1, len(argv)):] {
		expanded := variable.ReplaceAllStringFunc(word, func(reference string) string {
			name := strings.Trim(reference, "${}")
			harmless = append(harmless, name)
			return environment[name]
		})
		words := []string{expanded}
		if expanded != word && !strings.Contains(word, "${") { // systemd splits $NAME, but not ${NAME}
			words, _ = settings.Words(expanded)
		}
		c.Words = append(c.Words, words...)
	}
	for _, name := range harmless {
		delete(environment, name)
	}
	if len(environment) == 0 {
		options = nil
	} else if secret != "" {
		c.Omitted = "Environment=" + secret
	}
	// These exist only while the unit runs, and a second unit with its RuntimeDirectory would delete that.
	for _, setting := range []string{"RuntimeDirectory", "LoadCredential", "LoadCredentialEncrypted", "SetCredential", "SetCredentialEncrypted", "ImportCredential"} {
		if list, _ := properties[setting].([][]any); len(list)+len(names(properties, setting)) > 0 {
			c.Omitted = setting
		}
	}
	for _, group := range names(properties, "SupplementaryGroups") {
		options = append(options, "-p", "SupplementaryGroups="+group)
	}
	for _, setting := range []string{"User", "Group", "WorkingDirectory"} {
		if value, _ := properties[setting].(string); value != "" {
			if optional, is := strings.CutPrefix(value, "!"); is {
				value = "-" + optional
			}
			options = append(options, "-p", setting+"="+value)
		}
	}
	const bindService = 1 << 10 // nginx binds its ports also to test its configuration
	if capabilities, _ := properties["AmbientCapabilities"].(uint64); capabilities&bindService != 0 {
		options = append(options, "-p", "AmbientCapabilities=CAP_NET_BIND_SERVICE")
	}
	if options != nil {
		c.Prefix = slices.Concat([]string{"systemd-run", "--quiet", "--pipe", "--wait", "--collect"}, options)
	}
	return c
}

// environmentOf returns a unit's variables, and the options of systemd-run that set them. Those
// name the files and not their contents, which may be secret. They also omit the unit's own secret
// variables, of which it returns one name.
func environmentOf(properties map[string]any) (environment map[string]string, options []string, secret string) {
	environment = map[string]string{}
	assignments, _ := properties["Environment"].([]string)
	for _, assignment := range assignments {
		name, value, _ := strings.Cut(assignment, "=")
		if environment[name] = value; cluster.SecretName(name) {
			secret = name
		} else {
			options = append(options, "-E", assignment)
		}
	}
	for pattern := range entries(properties["EnvironmentFiles"], 1) {
		options = append(options, "-p", "EnvironmentFile=-"+pattern)
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, _ := os.ReadFile(file) // Prepare reports one that is missing
			for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", "")) {
				if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && !strings.ContainsAny(name, "#;") {
					words, _ := settings.Words(value)
					environment[strings.TrimSpace(name)] = strings.Join(words, " ")
				}
			}
		}
	}
	return environment, options, secret
}
