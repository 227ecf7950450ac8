package builtin

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// ContainerMount is a mount that the parameters of a container specify.
type ContainerMount struct {
	Source string // a path on the host, or the name of a volume; "" for any other kind
	Target string
	Keeps  bool // the container can write to it, and the data outlasts the container
}

// Mounts returns those of the parameters volumes and options.
func (c ContainerSpec) Mounts() (mounts []ContainerMount) {
	for _, volume := range c.Volumes {
		source, rest, _ := strings.Cut(volume, ":")
		target, options, _ := strings.Cut(rest, ":")
		discards := slices.ContainsFunc(strings.Split(options, ","), func(o string) bool { return o == "ro" || o == "O" })
		mounts = append(mounts, ContainerMount{Source: source, Target: path.Clean(target), Keeps: !discards})
	}
	for _, arg := range c.Options.Args {
		switch name, value, _ := strings.Cut(arg, "="); name {
		case "--tmpfs":
			target, _, _ := strings.Cut(value, ":")
			mounts = append(mounts, ContainerMount{Target: path.Clean(target)})
		case "--mount":
			mounts = append(mounts, parseMount(value))
		}
	}
	return mounts
}

// parseMount reads the value of --mount. podman checks it.
func parseMount(text string) ContainerMount {
	fields := map[string]string{}
	for field := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(field, "=")
		fields[name] = cmp.Or(value, "true")
	}
	m := ContainerMount{Target: path.Clean(cmp.Or(fields["target"], fields["destination"], fields["dest"], fields["dst"]))}
	if kind := cmp.Or(fields["type"], "volume"); kind == "bind" || kind == "volume" {
		m.Source = cmp.Or(fields["source"], fields["src"])
	}
	m.Keeps = m.Source != "" && cmp.Or(fields["ro"], fields["readonly"]) != "true" && fields["rw"] != "false"
	return m
}
