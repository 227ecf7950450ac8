package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// This file answers the questions of 'ha protect' and 'ha unprotect' about the project in a directory.

// Finding is what this node knows of such a project.
type Finding struct {
	client.ProjectFacts
	IsActive            bool
	Listens, ListensUDP []netip.AddrPort // its published ports
	HostPIDs            []int            // the processes of its containers that use the host's network
}

// Survey changes nothing. Without inFull, it starts no process for a project of the cluster.
func (a *Agent) Survey(ctx context.Context, directory string, inFull bool) (f Finding) {
	if err := a.survey(ctx, directory, inFull, &f); err != nil {
		f.Problem = err.Error()
	}
	return f
}

func (a *Agent) survey(ctx context.Context, directory string, inFull bool, f *Finding) error {
	sockets, _ := filepath.Glob("/run/user/*/docker.sock") // The pattern is valid.
	f.HasRootless = sockets != nil
	spec, isConfigured, namesakes, err := a.locate(ctx, directory)
	if err != nil {
		return err
	}
	f.Namesakes = namesakes
	var containers []container
	if spec.Project != "" {
		if containers, err = a.engine.containers(ctx, spec.Project); err != nil {
			return err
		}
	}
	containers = slices.DeleteFunc(containers, container.isOneOff)
	f.IsActive = slices.ContainsFunc(containers, isRunning)
	f.addPorts(ctx, containers)
	if r := builtin.ProjectIn(&a.host.State().Config, spec.Directory); r != nil {
		record := cluster.ProjectRecordOf(a.host.State(), r.ID)
		f.Busy = record.Images == nil || a.isPulling(record)
	}
	if !inFull {
		return nil
	}
	if err := a.surveyHost(ctx, f); err != nil || !f.IsActive {
		return err
	}
	return a.surveyProject(ctx, spec, isConfigured, containers, f)
}

// locate returns the project in a directory, whose name is empty if the node knows of none, and the
// directories of the other projects by their names.
func (a *Agent) locate(ctx context.Context, directory string) (spec builtin.ComposeSpec, isConfigured bool, others map[string]string, err error) {
	cfg := &a.host.State().Config
	if r := builtin.ProjectIn(cfg, directory); r != nil {
		return builtin.ComposeSpecOf(cfg, r), true, nil, nil
	}
	all, err := a.engine.list(ctx, "label", projectLabel)
	here, _ := os.Stat(directory) // A spare may lack it.
	others = map[string]string{}
	for _, c := range all {
		name, own := c.Labels[projectLabel], c.Labels[directoryLabel]
		there, _ := os.Stat(own)
		switch isHere := own == directory || here != nil && there != nil && os.SameFile(here, there); {
		case isOneOff(c.Labels):
		case !isHere:
			others[name] = own
		case spec.Project != "" && spec.Project != name:
			return spec, false, nil, fmt.Errorf("the projects %s and %s both run from %s; give each its own directory", spec.Project, name, directory)
		default:
			spec.Project, spec.Directory = name, own
		}
	}
	return spec, false, others, err
}

func (f *Finding) addPorts(ctx context.Context, containers []container) {
	for _, c := range containers {
		for _, port := range c.publishedPorts() {
			switch {
			case !port.isTCP:
				f.ListensUDP = append(f.ListensUDP, port.outside)
			case !port.leadsNowhere(ctx):
				f.Listens = append(f.Listens, port.outside)
			}
		}
		if isRunning(c) && c.HostConfig.NetworkMode == "host" {
			all, _ := containerProcesses() // The ports then count as closed.
			f.HostPIDs = append(f.HostPIDs, all[c.ID]...)
		}
	}
}

func (a *Agent) surveyHost(ctx context.Context, f *Finding) error {
	if err := cmp.Or(a.engine.checkKind(ctx), a.engine.checkCompose(ctx)); err != nil {
		return err
	}
	stored, err := imageEngine{a.engine}.List(ctx)
	for _, image := range stored {
		f.StoredImages = slices.Concat(f.StoredImages, []string{"sha256:" + image.ID}, image.RepoDigests)
	}
	return err
}

// surveyProject describes a project that runs here.
func (a *Agent) surveyProject(ctx context.Context, spec builtin.ComposeSpec, isConfigured bool, containers []container, f *Finding) (err error) {
	for _, c := range containers {
		if version := c.Config.Labels[versionLabel]; strings.HasPrefix(version, "1.") {
			return fmt.Errorf("the container %s was created by Compose 1 (%s), which is not supported; run 'docker compose up -d --force-recreate' with Compose 2", c.Name, version)
		}
		f.Containers = append(f.Containers, c.ID)
	}
	if !isConfigured {
		if spec.Options, err = a.optionsOf(ctx, spec, containers); err != nil {
			return err
		}
	}
	d, err := a.engine.define(ctx, spec)
	if err != nil {
		return err
	}
	f.Name, f.Directory, f.Options = spec.Project, spec.Directory, spec.Options
	for _, c := range containers {
		if c.hasPolicy() != (d.Services[c.service()].policy() != noRestart) {
			f.Unrestarted = append(f.Unrestarted, c.Name)
		}
	}
	rules := d.rules()
	isOrphan := func(c container) bool {
		_, isDefined := rules[c.service()]
		return !isDefined
	}
	if f.Mounts, err = a.surveyMounts(ctx, spec, slices.DeleteFunc(slices.Clone(containers), isOrphan)); err != nil {
		return err
	}
	if f.Files, err = a.filesOf(ctx, spec, d, containers); err != nil || isConfigured {
		return err
	}
	s := newSupervision(memory{Rules: rules})
	for name, r := range s.Rules {
		s.Deployed[name], s.Finished[name] = true, r.Awaited
	}
	if slices.ContainsFunc(containers, func(c container) bool { return c.State.Error != "" }) {
		p := newProject(spec.Project)
		p.addSecrets(a.engine.variables(ctx, spec))
		p.hideInErrors(containers)
	}
	members := s.assess(containers)
	if err := checkMembers(spec, d, members); err != nil {
		return err
	}
	f.Images, err = a.imagesOf(ctx, nil, members, member.works)
	return err
}

// optionsOf returns those with which the newest container was created. It omits the files that Compose finds
// by itself, so that it would also find an override that is added later.
func (a *Agent) optionsOf(ctx context.Context, spec builtin.ComposeSpec, containers []container) ([]string, error) {
	found, _ := a.engine.define(ctx, spec) // Without the options, Compose may find no project.
	newest := slices.MaxFunc(containers, func(a, b container) int { return a.Created.Compare(b.Created) })
	for _, path := range listIn(newest, filesLabel) {
		spec.Options = append(spec.Options, "--file="+path)
	}
	for _, path := range listIn(newest, envFilesLabel) {
		spec.Options = append(spec.Options, "--env-file="+path)
	}
	d, err := a.engine.define(ctx, spec)
	if err != nil {
		return nil, err
	}
	if found != nil && found.digest == d.digest {
		spec.Options = nil
	}
	options := spec.Options
	for _, c := range containers {
		if _, isDefined := d.Services[c.service()]; isDefined || !isRunning(c) {
			continue
		}
		spec.Options = append(slices.Clone(options), "--profile=*")
		all, err := a.engine.define(ctx, spec)
		if err != nil {
			return nil, err
		}
		profiles := all.Services[c.service()].Profiles
		if profiles == nil {
			return nil, fmt.Errorf("the container %s belongs to no service of the project, so another node would not start it; run 'docker compose up -d --remove-orphans'", c.Name)
		}
		if option := "--profile=" + profiles[0]; !slices.Contains(options, option) {
			options = append(options, option)
		}
	}
	return options, nil
}

func listIn(c container, label string) []string {
	return strings.FieldsFunc(c.Config.Labels[label], func(r rune) bool { return r == ',' })
}

// checkMembers fails unless the project works, and runs as its files define it.
func checkMembers(spec builtin.ComposeSpec, d *definition, members []member) error {
	for _, m := range members {
		if !slices.Contains([]condition{well, finished, changing}, m.condition) {
			return errors.New(m.fault() + "; repair that, and run 'docker compose up -d'")
		}
	}
	return checkDrift(spec, d, members)
}

// surveyMounts also finds the volumes that containers of other projects use.
func (a *Agent) surveyMounts(ctx context.Context, spec builtin.ComposeSpec, containers []container) ([]client.ProjectMount, error) {
	mounts, err := a.engine.mountsOf(ctx, containers)
	for i := range mounts {
		m := &mounts[i]
		if m.Problem != "" || m.Name == m.Path {
			continue
		}
		users, err := a.engine.list(ctx, "volume", m.Name)
		if err != nil {
			return nil, err
		}
		for _, c := range users {
			if c.Labels[projectLabel] != spec.Project {
				name := strings.TrimPrefix(strings.Join(c.Names, " "), "/")
				m.Problem = fmt.Sprintf("it is shared with the container %s, which is not part of the project, and would lose it in a failover", name)
			}
		}
	}
	return mounts, err
}

// filesOf returns those that define the project, and those in its directory that the containers read.
func (a *Agent) filesOf(ctx context.Context, spec builtin.ComposeSpec, d *definition, containers []container) ([]string, error) {
	files := []string{filepath.Join(spec.Directory, ".env")}
	for _, c := range containers {
		files = slices.Concat(files, listIn(c, filesLabel), listIn(c, envFilesLabel))
	}
	unresolved, err := a.engine.define(ctx, spec, "--no-interpolate") // Only this still names the files of env_file.
	if err != nil && !errors.Is(err, errInvalid) {
		return nil, err
	}
	for _, s := range cmp.Or(unresolved, d).Services {
		for _, file := range s.EnvFile {
			files = append(files, file.Path)
		}
	}
	for _, path := range d.readOnlyPaths() {
		if cluster.PathWithin(path, spec.Directory) {
			files = append(files, path)
		}
	}
	files = slices.DeleteFunc(files, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil || !filepath.IsAbs(path)
	})
	slices.Sort(files)
	return slices.Compact(files), nil
}
