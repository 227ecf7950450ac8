package guests

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// container is what the replicas of a bundle have in common.
type container struct {
	bundle           *cluster.Resource
	network, user    string
	volumes, options []string
}

// isFlag does not match a negative number.
var isFlag = regexp.MustCompile(`^--?[A-Za-z]`)

// attachedValue matches the beginning of -v/data:/data.
var attachedValue = regexp.MustCompile(`^(-[epuv])([^=])`)

// userOptions returns a bundle's options, each joined to its value with "=".
func userOptions(b *cluster.BundleSpec) (options []string, err error) {
	words, err := settings.Words(*cmp.Or(b.Options, new(string)))
	for _, word := range words {
		if last := len(options) - 1; last >= 0 && !isFlag.MatchString(word) && !strings.Contains(options[last], "=") {
			options[last] += "=" + word
		} else {
			options = append(options, attachedValue.ReplaceAllString(word, "$1=$2"))
		}
	}
	return options, err
}

// readContainer reports what ha:container does differently from the bundle.
func (c *converter) readContainer(r *cluster.Resource) container {
	at, b := "bundle "+r.ID, r.Bundle
	k := container{bundle: r, network: cmp.Or(b.Network, "bridge")} // the engines' default
	if b.Engine != "podman" {
		c.remark(config.Differs, at, "podman replaces %s, and does not see its images, networks or volumes; install podman and crun on every node", b.Engine)
	}
	if len(r.Params) > 0 {
		c.remark(config.LeftOut, at, "its instance attributes")
	}
	for _, m := range b.Storage {
		if m.SourceRoot != "" {
			c.remark(config.Differs, at, "ha does not create the replicas' directories, such as %s; create them on every node", path.Join(m.SourceRoot, replicaName(r, 0)))
		}
	}
	options, _ := userOptions(b) // an error is an obstacle
	for _, option := range options {
		switch flag, value, _ := strings.Cut(option, "="); flag {
		case "-u", "--user":
			k.user = value
		case "-v", "--volume":
			k.volumes = append(k.volumes, value)
		case "--net", "--network":
			k.network = value
		default:
			// With a network, the option is judged by itself.
			if _, bad := builtin.ParseContainer(map[string]string{"options": settings.Quote("--network=bridge", option)}); bad["options"] != nil {
				c.remark(config.LeftOut, at, "options: %v", bad["options"])
			} else {
				k.options = append(k.options, option)
			}
		}
	}
	return k
}

// replica returns the resource for replica i, whose address may be "".
func (k container) replica(id string, i int, address string) cluster.Resource {
	b := k.bundle.Bundle
	var volumes []string
	for _, m := range b.Storage {
		if m.SourceRoot != "" {
			m.Source = path.Join(m.SourceRoot, replicaName(k.bundle, i))
		}
		volumes = append(volumes, strings.TrimSuffix(m.Source+":"+m.Target+":"+m.Options, ":"))
	}
	params := with(nil, cluster.ImageParam, b.Image)
	params = with(params, "command", b.RunCommand)
	params = with(params, "user", k.user)
	params = with(params, "volumes", settings.QuoteIfNeeded(slices.Concat(volumes, k.volumes)...))
	params = with(params, "options", settings.QuoteIfNeeded(slices.Concat(k.networkOptions(i, address), k.options)...))
	return primitive(id, cluster.ContainerAgent, params)
}

func (k container) networkOptions(i int, address string) (options []string) {
	b := k.bundle.Bundle
	if k.network != "host" {
		options = append(options, "--network="+k.network)
		for _, p := range b.PublishedPorts() {
			options = append(options, "--publish="+strings.TrimPrefix(address+":"+p.Port+":"+p.InternalPort, ":"))
		}
	}
	if address == "" {
		return options
	}
	options = append(options, "--hostname="+replicaName(k.bundle, i))
	if settings.TrueOr(b.AddHost, true) {
		for j, other := range b.Addresses() {
			options = append(options, "--add-host="+replicaName(k.bundle, j)+":"+other)
		}
	}
	return options
}
