package container

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"linuxha/internal/agent/images"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Wanted is a container of the running configuration.
type Wanted struct {
	event.Operation
	Unreadable error  // of a parameter's file
	InUse      string // its image on this node, which is the former one during a rollout
	Pull       bool   // this node may run it
	Proven     bool   // the configured image has served for a while
}

// keep starts the pulls that are due, ends those that are no longer wanted, and reports on the
// images. It does not wait for a pull. keepImages calls it every few seconds, from one goroutine.
func (a *Agent) keep(ctx context.Context, containers []Wanted) (reports []cluster.ImageReport) {
	wanted := wantsOf(containers)
	if len(wanted) > 0 {
		if err := a.podman.usable(); err != nil {
			for _, w := range wanted {
				reports = append(reports, cluster.ImageReport{Resource: w.Resource, Image: w.Image.String(), Problem: err.Error()})
			}
			return reports
		}
		a.followHolders()
	}
	reports = a.images.Keep(ctx, wanted)
	for _, w := range wanted { // so that a start need not ask
		if id := a.images.KnownID(w.Image); id != "" {
			a.imageConfig(ctx, id)
		}
	}
	return reports
}

func wantsOf(containers []Wanted) (wanted []images.Want) {
	for _, c := range containers {
		spec, err := parse(c.Params)
		if err != nil { // it may quote a secret
			err = errors.New(plugin.Invalid(err)[0].Public())
		}
		w := images.Want{Source: sourceOf(spec), Resource: c.Resource, Pull: c.Pull, Proven: c.Proven}
		w.Tag = strings.TrimPrefix(nameOf(c.Resource), "ha-")
		if err = cmp.Or(c.Unreadable, err); err != nil {
			w.Pull, w.Obstacle = false, err.Error()
		}
		wanted = append(wanted, w)
		if former, err := cluster.ParseImage(c.InUse); err == nil && former != spec.Image {
			w.Image, w.Former = former, true
			wanted = append(wanted, w)
		}
	}
	return wanted
}

// imageConfig returns that of a stored image. It asks podman once.
func (a *Agent) imageConfig(ctx context.Context, id string) (imageConfig, error) {
	if config, known := a.configs.Load(id); known {
		return config.(imageConfig), nil
	}
	d, err := a.podman.inspect(ctx, id)
	if err == nil {
		a.configs.Store(id, d.Config)
	}
	return d.Config, err
}
