package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// upping is a run of 'docker compose up'. It waits for migrations and health checks, so the supervision goes on beside it.
type upping struct {
	cancel func()
	done   chan struct{}
}

func (u *upping) isRunning() bool {
	if u == nil {
		return false
	}
	select {
	case <-u.done:
		return false
	default:
		return true
	}
}

// beginUp has Compose start the containers in their order, and create those that are missing.
func (a *Agent) beginUp(p *project) error {
	ctx, cancel := context.WithCancel(a.life)
	u := &upping{cancel, make(chan struct{})}
	var spec builtin.ComposeSpec
	if err := a.change(p, func(r *run) { spec, r.IsAsking = r.spec, true }); err != nil {
		cancel()
		return err
	}
	p.withRun(func(r *run) { r.up = u })
	go func() {
		defer p.poke()
		defer close(u.done)
		defer cancel()
		if err := a.up(ctx, p, spec); err != nil && ctx.Err() == nil {
			a.host.Log.Warn("'docker compose up' has failed", "resource", p.id, "error", err)
		}
	}()
	return nil
}

// up reads the definition first, because only the message about an invalid one may quote .env.
func (a *Agent) up(ctx context.Context, p *project, spec builtin.ComposeSpec) error {
	d, err := a.awaitReading(ctx, p, spec, routineReading)
	if err != nil {
		return err
	}
	return a.composeUp(ctx, p, spec, d, "--detach")
}

// endUp interrupts a run of 'up', and waits for its end.
func (p *project) endUp() {
	var u *upping
	if p.withRun(func(r *run) { u = r.up }); u != nil {
		u.cancel()
		<-u.done
	}
}

// composeUp gives each new container the image with which its service last served. A name that only the files have
// may stand for a release of any age, or for none. It never waits for a registry or a build.
func (a *Agent) composeUp(ctx context.Context, p *project, spec builtin.ComposeSpec, d *definition, mode string) error {
	var input io.Reader
	if renamed := renamedImages(spec.Project, d, cluster.ProjectRecordOf(a.host.State(), p.id)); renamed != nil {
		text, err := d.withImages(renamed)
		if err != nil {
			return err
		}
		isFile := func(option string) bool { return strings.HasPrefix(option, "--file=") }
		spec.Options = append(slices.DeleteFunc(slices.Clone(spec.Options), isFile), "--file=-")
		input = bytes.NewReader(text)
	}
	args := composeArgs(spec, "up", "--pull=never", "--no-build", "--no-recreate", mode)
	if _, err := a.engine.docker(ctx, spec.Directory, input, args...); err != nil {
		return errors.New(p.hider(d.environment()).Replace(err.Error()))
	}
	return nil
}

// renamedImages returns the recorded images of the services for which the files name another one.
func renamedImages(project string, d *definition, record cluster.ProjectRecord) (renamed []cluster.ProjectImage) {
	if record.Accepted {
		return nil
	}
	for _, image := range record.Images {
		if _, isDefined := d.Services[image.Service]; isDefined && d.imageOf(project, image.Service) != image.Name {
			renamed = append(renamed, image)
		}
	}
	return renamed
}

// withImages returns the definition as a Compose file in which some services have other images.
func (d *definition) withImages(images []cluster.ProjectImage) ([]byte, error) {
	var file map[string]json.RawMessage
	var services map[string]map[string]json.RawMessage
	if json.Unmarshal(d.text, &file) != nil || json.Unmarshal(file["services"], &services) != nil {
		return nil, errUnknownFormat
	}
	for _, image := range images {
		services[image.Service]["image"], _ = json.Marshal(image.Name) // A string always encodes.
	}
	file["services"], _ = json.Marshal(services) // It was decoded from JSON.
	return json.Marshal(file)
}
