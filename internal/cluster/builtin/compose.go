package builtin

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Compose describes ha:compose.
var Compose = declare(Description{
	Capabilities: Capabilities{ReportsFailure: true, ProvidesNothing: true, Logs: true, Takes: 5 * time.Second},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.ComposeAgent,
		Version: "1.1",
		Short:   "A Docker Compose project that runs on one node at a time (experimental)",
		Long: "Creates the project's containers with the images that last served, turns off their restart policy, and restarts a dead one alone. " +
			"It removes the project's containers from all other nodes. 'ha protect DIRECTORY' writes this resource. It needs Docker and Compose 2.",
		Parameters: []cluster.AgentParameter{
			{Name: "directory", Type: "string", Required: true, Short: "Directory of the project, the same on all nodes"},
			{Name: "project", Type: "string", Required: true, Short: "Name of the project, as 'docker compose ls' shows it",
				Long: "A stop finds the containers by this name, and so works with an invalid Compose file."},
			{Name: "options", Type: "string", Short: "Options of 'docker compose': --file, --env-file and --profile, each as --NAME=VALUE"},
			{Name: "volumes", Type: "string", Short: "Words of the form VOLUME=/DIRECTORY, for named volumes whose files are elsewhere",
				Long: "Each start makes the volume's _data a symbolic link to that directory, which must exist."},
			{Name: "units", Type: "string", Short: "Systemd units that used to run the project, and that must not start"},
		},
		Actions: []cluster.AdvisedAction{
			{Name: "start"},
			{Name: "stop"},
			{Name: "monitor", Interval: 10 * time.Second},
			{Name: "validate-all"},
			{Name: "meta-data"},
		},
	},
})

// ComposeSpec is what the parameters of ha:compose specify.
type ComposeSpec struct {
	Directory string
	Project   string
	Options   []string
	Volumes   map[string]string // the directory of each, by Docker's name
	Units     []string
}

// These are the names that Compose and Docker accept.
var (
	isProjectName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`).MatchString
	isVolumeName  = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]*$`).MatchString
)

// ParseCompose returns the first parameter that is invalid, with its error. A valid name of the project is
// set even then, because a stop needs nothing else.
func ParseCompose(params []cluster.NVPair) (spec ComposeSpec, name string, err error) {
	value := func(name string) string { return cluster.Value([]cluster.AttrSet{{Pairs: params}}, name) }
	if !isProjectName(value("project")) {
		return spec, "project", errors.New("it needs the name of the project: lower-case letters, digits, '-' and '_'")
	}
	spec.Project = value("project")
	if spec.Directory, err = cluster.CleanDirectory(value("directory")); err != nil {
		return spec, "directory", err
	}
	if spec.Options, err = parseComposeOptions(value("options")); err != nil {
		return spec, "options", err
	}
	if spec.Volumes, err = parseComposeVolumes(value("volumes")); err != nil {
		return spec, "volumes", err
	}
	spec.Units = strings.Fields(value("units"))
	return spec, "", nil
}

func parseComposeOptions(text string) ([]string, error) {
	words, err := settings.Words(text)
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		if value == "" || !slices.Contains([]string{"--file", "--env-file", "--profile"}, name) {
			return nil, fmt.Errorf("%q is not --file=PATH, --env-file=PATH or --profile=NAME", word)
		}
	}
	return words, err
}

func parseComposeVolumes(text string) (map[string]string, error) {
	words, err := settings.Words(text)
	if err != nil {
		return nil, err
	}
	volumes := map[string]string{}
	for _, word := range words {
		name, directory, _ := strings.Cut(word, "=")
		if volumes[name], err = cluster.CleanDirectory(directory); err != nil || !isVolumeName(name) {
			return nil, fmt.Errorf("%q is not of the form VOLUME=/DIRECTORY", word)
		}
	}
	return volumes, nil
}

// ComposeSpecOf returns that of a configured resource. The configuration's check has reported any error.
func ComposeSpecOf(cfg *cluster.Config, r *cluster.Resource) ComposeSpec {
	_, params := cfg.ParamsOf(r)
	spec, _, _ := ParseCompose(params)
	return spec
}

// ProjectIn returns the resource that runs the project in a directory, or nil.
func ProjectIn(cfg *cluster.Config, directory string) *cluster.Resource {
	for _, r := range cfg.Projects() {
		if ComposeSpecOf(cfg, r).Directory == directory {
			return r
		}
	}
	return nil
}
