package config

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
)

// checkContainers checks the values that are known here. The nodes check those from files.
func checkContainers(cfg *cluster.Config) (out []Problem) {
	// Images are pinned and pulled by the resource's own parameters.
	for at, r := range primitives(cfg) {
		if r.Agent == cluster.ContainerAgent && (r.Template != "" || cfg.FindResource(r.ID) == nil) {
			out = append(out, Problem{At: at, Member: "agent", Text: "ha:container cannot be used with a template", Hint: "set the agent and its parameters in each resource"})
		}
	}
	for _, r := range cfg.Containers() {
		add := func(parameter, text, hint string) {
			out = append(out, Problem{At: title(r), Member: ParamMember(parameter), Text: text, Hint: hint})
		}
		_, params := cfg.ParamsOf(r)
		values, given := map[string]string{}, map[string]bool{}
		for _, p := range params {
			if given[p.Name] = true; p.File == "" {
				values[p.Name] = p.Value
			}
		}
		spec, bad := builtin.ParseContainer(values)
		for _, name := range slices.Sorted(maps.Keys(bad)) {
			add(name, name+": "+bad[name].Error(), "")
		}
		if _, plain := values[cluster.ImageParam]; given[cluster.ImageParam] && !plain || setByRule(r, cluster.ImageParam) {
			add(cluster.ImageParam, "image must be one plain value for all nodes, without file(...) or a rule", "")
		}
		switch {
		case spec.RegistryPassword != "":
			add("registry_password", "registry_password must not be written into the configuration", `put it into a file on every node, and write registry_password = file("PATH")`)
		case given["registry_user"] != given["registry_password"]:
			add("registry_user", "registry_user and registry_password must be set together", "")
		case given["registry_user"] && given["auth_file"]:
			add("auth_file", "auth_file cannot be combined with registry_user", "")
		}
	}
	return out
}

// CheckStopTimeouts warns of the containers whose stop times out before their stop_timeout has passed.
func CheckStopTimeouts(cfg *cluster.Config) (out []Problem) {
	options := cfg.At(time.Time{})
	for _, r := range cfg.Containers() {
		grace, err := settings.ParseSeconds(cfg.Param(r, "stop_timeout"))
		if limit, _ := options.Timeout(r, "stop"); err == nil && grace >= limit {
			out = append(out, Problem{At: title(r), Member: ParamMember("stop_timeout"), Remark: true, Hint: `set a longer timeout in op "stop"`,
				Text: "the container is killed before its stop_timeout, because the stop times out after " + settings.DurationText(limit)})
		}
	}
	return out
}

func setByRule(r *cluster.Resource, name string) bool {
	return slices.ContainsFunc(r.Params, func(set cluster.AttrSet) bool {
		return set.Rule != nil && slices.ContainsFunc(set.Pairs, func(p cluster.NVPair) bool { return p.Name == name })
	})
}

// ImageOf returns the image of a container, and false if there is no such container or its image is invalid.
func ImageOf(cfg *cluster.Config, id string) (cluster.Image, bool) {
	r := cfg.FindResource(id)
	if r == nil {
		return cluster.Image{}, false
	}
	image, err := cluster.ParseImage(r.Image())
	return image, err == nil && r.Agent == cluster.ContainerAgent
}

// WithDigestsOf returns cfg with the digests that another configuration has for the same tags, so
// that a file equals what 'ha apply' has made of it.
func WithDigestsOf(cfg, other *cluster.Config) *cluster.Config {
	images := map[string]string{}
	for _, r := range cfg.Containers() {
		if pinned, ok := ImageOf(other, r.ID); ok && pinned.Name() == r.Image() {
			images[r.ID] = pinned.String()
		}
	}
	return cfg.WithImages(images)
}

// ImageProblem returns a problem with a container's image.
func ImageProblem(cfg *cluster.Config, id, format string, args ...any) Problem {
	return Problem{At: title(cfg.FindResource(id)), Member: ParamMember(cluster.ImageParam), Text: fmt.Sprintf(format, args...)}
}
