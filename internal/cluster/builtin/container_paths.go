package builtin

import (
	"path"
	"strings"
)

// HostPath is a file, directory or device of the host without which a container cannot start.
type HostPath struct {
	Parameter string // that names it
	Path      string
	Writable  bool // the container can keep data there
}

// HostPaths returns those that the parameters volumes and options name by an absolute path.
func (c ContainerSpec) HostPaths() (paths []HostPath) {
	add := func(parameter, name string, writable bool) {
		if path.IsAbs(name) {
			paths = append(paths, HostPath{parameter, path.Clean(name), writable})
		}
	}
	for i, m := range c.Mounts() {
		parameter := "options"
		if i < len(c.Volumes) {
			parameter = "volumes"
		}
		add(parameter, m.Source, m.Keeps)
	}
	for _, arg := range c.Options.Args {
		option, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		add("options", pathInOption(option, value), false)
	}
	return paths
}

// pathInOption follows podman-run(1). It returns "" for an option that names nothing on the host.
func pathInOption(option, value string) string {
	after := func(prefix string) string {
		if rest, has := strings.CutPrefix(value, prefix); has {
			return rest
		}
		return ""
	}
	switch option {
	case "env-file", "label-file", "hosts-file", "init-path", "cert-dir", "signature-policy":
		return value
	case "cidfile", "conmon-pidfile": // podman creates the file, but not its directory.
		return path.Dir(value)
	case "device", "decryption-key": // A name in the container, or a passphrase, may follow.
		name, _, _ := strings.Cut(value, ":")
		return name
	case "security-opt":
		return after("seccomp=")
	case "network", "ipc", "pid", "uts", "userns", "cgroupns":
		return after("ns:")
	}
	return ""
}
