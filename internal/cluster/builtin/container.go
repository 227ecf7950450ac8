package builtin

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Container describes ha:container.
var Container = declare(Description{
	Capabilities: Capabilities{IgnoresState: true, ReportsFailure: true, ProvidesNothing: true, Logs: true, StartFile: "registry_password", Takes: 500 * time.Millisecond},
	AgentMetadata: cluster.AgentMetadata{
		Agent:   cluster.ContainerAgent,
		Version: "1.1",
		Short:   "A container, run by podman",
		Long: "Runs 'podman run' in the foreground on the host's network, and reports the container's exit at once. 'ha apply' pins the image to a digest, " +
			"and every node that may run the container pulls it beforehand. A stop ends when the resource's cgroup is empty. It needs podman, crun and cgroup version 2.",
		Parameters: reloadable(cluster.ContainerReloads, []cluster.AgentParameter{
			{Name: cluster.ImageParam, Type: "string", Required: true, Short: "REGISTRY/NAME:TAG, or localhost/NAME:TAG for an image that is in no registry",
				Long: "'ha apply' appends @sha256:DIGEST. A reference that has a digest is not looked up again."},
			{Name: "command", Type: "string", Short: "Command line; default the image's own", Long: "Words separated by blanks; quotes and backslashes work as in a shell."},
			{Name: "volumes", Type: "string", Short: "Words of the form /HOST/PATH:/CONTAINER/PATH[:OPTIONS]"},
			{Name: "environment", Type: "string", Short: "Words of the form NAME=value, quoted as command"},
			{Name: "user", Type: "string", Short: "USER[:GROUP] inside the container; default the image's own"},
			{Name: "options", Type: "string", Short: "Further options of 'podman run', quoted as command",
				Long: "Options that detach, restart, pull or use another cgroup are refused, and so are resource limits."},
			{Name: "auth_file", Type: "string", Short: "File written by 'podman login --authfile'; default podman's own"},
			{Name: "registry_user", Type: "string", Short: "User name for the registry, instead of auth_file"},
			{Name: "registry_password", Type: "string", Private: true, Short: `Its password, as file("PATH")`},
			{Name: "stop_signal", Type: "string", Short: "Signal that asks the container to exit; default the image's own, or TERM"},
			{Name: "stop_timeout", Type: "second", Default: "10s", Short: "Time after which it is killed"},
			{Name: "log", Type: "string", Short: "File for its output; default a bounded file in the daemon's run directory"},
		}),
		Actions: processActions,
	},
})

func reloadable(names []string, parameters []cluster.AgentParameter) []cluster.AgentParameter {
	for i := range parameters {
		parameters[i].Reloadable = slices.Contains(names, parameters[i].Name)
	}
	return parameters
}

// ContainerSpec is what the parameters of ha:container specify.
type ContainerSpec struct {
	Image       cluster.Image
	Command     []string
	Volumes     []string
	Environment []string
	User        string
	Options     ContainerOptions

	AuthFile         string
	RegistryUser     string
	RegistryPassword string
}

// ParseContainer reads the parameters that are given, and returns the errors by parameter.
func ParseContainer(values map[string]string) (c ContainerSpec, bad map[string]error) {
	c = ContainerSpec{User: values["user"], AuthFile: values["auth_file"], RegistryUser: values["registry_user"], RegistryPassword: values["registry_password"]}
	bad = map[string]error{}
	note := func(name string, err error) {
		if err != nil && bad[name] == nil {
			bad[name] = err
		}
	}
	words := func(name string, check func(string) error) []string {
		words, err := settings.Words(values[name])
		note(name, err)
		for i := 0; check != nil && i < len(words); i++ {
			note(name, check(words[i]))
		}
		return words
	}
	var err error
	if text, given := values[cluster.ImageParam]; given {
		c.Image, err = cluster.ParseImage(text)
		note(cluster.ImageParam, err)
	}
	c.Command, c.Volumes, c.Environment = words("command", nil), words("volumes", checkVolume), words("environment", checkVariable)
	c.Options, err = parseContainerOptions(words("options", nil))
	note("options", err)
	if c.AuthFile != "" && !path.IsAbs(c.AuthFile) {
		note("auth_file", fmt.Errorf("%q is not an absolute path", c.AuthFile))
	}
	return c, bad
}

func checkVolume(volume string) error {
	parts := strings.Split(volume, ":")
	switch source := parts[0]; {
	case len(parts) < 2 || len(parts) > 3 || source == "" || !path.IsAbs(parts[1]):
		return fmt.Errorf("%q is not of the form /HOST/PATH:/CONTAINER/PATH[:OPTIONS]", volume)
	case !path.IsAbs(source) && (strings.Contains(source, "/") || source[0] == '.'):
		return fmt.Errorf("%q is not an absolute path", source)
	}
	return nil
}

// checkVariable quotes no value, which may be a secret.
func checkVariable(pair string) error {
	switch name, value, found := strings.Cut(pair, "="); {
	case !found || name == "" || name[0] == '#' || strings.ContainsAny(name, " \t\r\n"):
		return errors.New("each word must be of the form NAME=value; quote a value that has blanks")
	case strings.ContainsAny(value, "\r\n"):
		return fmt.Errorf("the value of %s has a line break; put it into a file, and add that to volumes", name)
	}
	return nil
}

// NamedVolumes returns the volumes that podman keeps on the node itself.
func (c ContainerSpec) NamedVolumes() []string {
	names := slices.Clone(c.Options.volumes)
	for _, volume := range c.Volumes {
		if source, _, _ := strings.Cut(volume, ":"); !path.IsAbs(source) {
			names = append(names, source)
		}
	}
	return names
}
