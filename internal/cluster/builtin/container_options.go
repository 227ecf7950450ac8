package builtin

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ContainerOptions are the user's options of 'podman run'.
type ContainerOptions struct {
	Args    []string // each of the form --name or --name=value
	volumes []string // named volumes among the mounts
}

// Has reports whether an option is set, by its long name.
func (o ContainerOptions) Has(name string) bool {
	return slices.ContainsFunc(o.Args, func(arg string) bool { return arg == "--"+name || strings.HasPrefix(arg, "--"+name+"=") })
}

// refusedOptions are long names, or their beginnings if they end in "*".
var refusedOptions = []struct{ names, why string }{
	{"detach detach-keys sig-proxy attach interactive tty help", "the container must stay in the foreground, without a terminal"},
	{"restart", "only the cluster may restart the container"},
	{"cgroups cgroup-parent cgroup-conf cgroup-manager pod pod-id-file requires", "the container must stay in the resource's cgroup"},
	{"memory* kernel-memory cpu* blkio-* device-read-* device-write-* pids-limit oom-kill-disable", "resource limits are not supported: the container has no cgroup controllers of its own"},
	{"pull rmi rootfs arch os platform variant tls-verify", "the cluster pulls the image beforehand"},
	{"authfile creds", "use the parameter auth_file, or registry_user and registry_password"},
	{"name replace rm sdnotify pidfile runtime root runroot storage-driver remote url connection", "the agent decides that"},
	{"log-driver log-opt", "use the parameter log"},
	{"health* no-healthcheck", "use a check block"},
	{"stop-signal stop-timeout", "use the parameters stop_signal and stop_timeout"},
	{"volume", "use the parameter volumes"},
	{"user", "use the parameter user"},
}

// switches take no value. Any other option does, unless it is written --name=true.
var switches = strings.Fields("disable-content-trust env-host http-proxy init no-hostname no-hosts passwd privileged publish-all quiet read-only read-only-tmpfs unsetenv-all")

var longNames = map[string]string{
	"-a": "attach", "-c": "cpu-shares", "-d": "detach", "-e": "env", "-h": "hostname", "-i": "interactive", "-l": "label", "-m": "memory",
	"-p": "publish", "-P": "publish-all", "-q": "quiet", "-t": "tty", "-u": "user", "-v": "volume", "-w": "workdir", "--net": "network",
}

// parseContainerOptions joins each option with its value, so that podman cannot read a word
// differently, or take it for the image.
func parseContainerOptions(words []string) (o ContainerOptions, err error) {
	for i := 0; i < len(words); i++ {
		flag, value, hasValue := strings.Cut(words[i], "=")
		name, err := optionName(flag)
		if err != nil {
			return o, err
		}
		if !hasValue && slices.Contains(switches, name) {
			o.Args = append(o.Args, "--"+name)
			continue
		}
		if !hasValue {
			if i++; i == len(words) || strings.HasPrefix(words[i], "--") {
				return o, fmt.Errorf("%s has no value: write %[1]s=VALUE, or %[1]s=true for a switch", flag)
			}
			value = words[i]
		}
		if o.Args = append(o.Args, "--"+name+"="+value); name == "mount" && slices.Contains(strings.Split(value, ","), "type=volume") {
			o.volumes = append(o.volumes, value)
		}
	}
	if (o.Has("publish") || o.Has("publish-all")) && (!o.Has("network") || slices.Contains(o.Args, "--network=host")) {
		return o, errors.New("--publish has no effect on the host's network: leave it out, or add --network=bridge")
	}
	return o, nil
}

// optionName returns the long name of an option that is allowed.
func optionName(flag string) (string, error) {
	name, known := longNames[flag]
	if !known {
		if name, known = strings.CutPrefix(flag, "--"); !known || name == "" {
			return "", fmt.Errorf("%q is not a single option: write each as --name=value, and the container's arguments in the parameter command", flag)
		}
	}
	for _, refused := range refusedOptions {
		for pattern := range strings.FieldsSeq(refused.names) {
			if prefix, open := strings.CutSuffix(pattern, "*"); name == pattern || open && strings.HasPrefix(name, prefix) {
				return "", fmt.Errorf("%s is not allowed: %s", flag, refused.why)
			}
		}
	}
	return name, nil
}
