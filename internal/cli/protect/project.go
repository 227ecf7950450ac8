package protect

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/view/readiness"
)

// A Compose project takes the place of a unit, and its directory that of the unit's name.

// IsProject reports whether the unit stands for a Compose project.
func (u Unit) IsProject() bool { return cluster.NamesProject(u.Name) }

// project returns what the node that runs a project has found.
func (u Unit) project() *client.ProjectFacts { return u.Active()[0].Project }

// FindProject names a project as Compose does, or returns why the cluster cannot run it.
func FindProject(u Unit, cfg *cluster.Config) (Unit, error) {
	for _, h := range u.Hosts {
		if h.Project.Problem != "" {
			return u, fmt.Errorf("on %s: %s", h.Name, h.Project.Problem)
		}
	}
	active, id := names(u.Hosts, isActive), ResourceOf(cfg, u.Name)
	switch {
	case active == nil && id != "":
		return u, fmt.Errorf("%s runs on no node, so it cannot be inspected; to see why: ha explain %[1]s", id)
	case active == nil && slices.ContainsFunc(u.Hosts, func(h Host) bool { return h.Project.HasRootless }):
		return u, fmt.Errorf("the system's Docker runs no Compose project in %s, and rootless Docker is not supported; run 'docker compose up -d' there as root", u.Name)
	case active == nil:
		return u, fmt.Errorf("no node runs a Compose project in %s; run 'docker compose up -d' there on one node", u.Name)
	case len(active) > 1:
		return u, fmt.Errorf("the project in %s runs on %s; run 'docker compose down' on all but the node that has its data", u.Name, readiness.List(active))
	}
	facts := u.project()
	u.Name, u.Alias = facts.Directory, facts.Name
	if _, err := cluster.CleanDirectory(u.Name); err != nil {
		return u, err
	}
	for _, h := range u.Hosts {
		if other, exists := h.Project.Namesakes[facts.Name]; exists {
			return u, fmt.Errorf("%s has another project called %s, in %q, whose containers the cluster would remove; rename one of the two", h.Name, facts.Name, other)
		}
		if err := checkImages(facts, active[0], h); err != nil {
			return u, err
		}
	}
	return u, nil
}

// Title returns the name of a unit, or that of a project's resource, as other commands accept it.
func (u Unit) Title(cfg *cluster.Config) string {
	if u.IsProject() && ResourceOf(cfg, u.Name) == "" {
		return u.id()
	}
	return titleOf(cfg, u.Name)
}

func titleOf(cfg *cluster.Config, unit string) string {
	if cluster.NamesProject(unit) {
		return ResourceOf(cfg, unit)
	}
	return unit
}

// checkImages refuses a spare that could not pull an image.
func checkImages(facts *client.ProjectFacts, holder string, spare Host) error {
	var missing []string
	for _, image := range facts.Images {
		isLocal := image.Digest == "" && !slices.Contains(spare.Project.StoredImages, image.ID)
		if isLocal && spare.Name != holder && !slices.Contains(missing, image.Name) {
			missing = append(missing, image.Name)
		}
	}
	if missing == nil {
		return nil
	}
	return fmt.Errorf("%s lacks the images that %s runs as %s, and they are in no registry; copy them on %[2]s:\n  docker save %[4]s | ssh %[1]s docker load",
		spare.Name, holder, readiness.List(missing), settings.QuoteIfNeeded(missing...))
}

// checkProject refuses a project whose unit is a resource, which would stop it.
func (d *draft) checkProject(u Unit) error {
	if d.Stateless {
		return errors.New("a Compose project runs on one node at a time; omit --stateless, and add --no-data if it keeps none")
	}
	for _, unit := range unitsOf(u) {
		if id := ResourceOf(d.cfg, unit); id != "" {
			return fmt.Errorf("the resource %s runs this project through its unit; first run: ha unprotect %s", id, ShortName(unit))
		}
	}
	return nil
}

// unitsOf returns the systemd units that start a project on any node.
func unitsOf(u Unit) (units []string) {
	for _, h := range u.Hosts {
		units = append(units, h.Project.Units...)
	}
	slices.Sort(units)
	return slices.Compact(units)
}

// describeProject shows what happens to the containers and the images.
func (d *draft) describeProject(u Unit) {
	say, facts := d.p.say, u.project()
	if !d.isNew(u) {
		return
	}
	undisturbed := ", and is not restarted there"
	if d.Disks != nil || d.volumeMove != nil || d.bindsVirtualIP(u) {
		undisturbed = ""
	}
	say("The Compose project %s runs on %s%s. The cluster will run it on one node at a time.", facts.Name, d.holder().Name, undisturbed)
	say("It restarts a dead container itself, in place of Docker's restart policy, and removes the containers from all other nodes.")
	say("Those get these images:")
	for _, image := range facts.Images {
		source := "from its registry"
		if image.Digest == "" {
			source = "in no registry; copy each new version with 'docker save'"
		}
		say("  %-12s %s, %s", image.Service, cluster.ShortImage(image.Name+"@"+image.ID), source)
	}
	if units := unitsOf(u); units != nil {
		say("%s will be disabled, and cannot be started any more.", readiness.List(units))
	}
	if d.bindsVirtualIP(u) {
		say("A port is published on the virtual IP, so that starts first, and the project is restarted once.")
	}
}

// bindsVirtualIP reports whether a project publishes a port on the new address.
func (r Request) bindsVirtualIP(u Unit) bool {
	tcp, udp := listeners([]Unit{u})
	isAtAddress := func(l netip.AddrPort) bool { return l.Addr() == r.virtual() }
	return u.IsProject() && r.Address != "" && r.AddsAddress() && slices.ContainsFunc(slices.Concat(tcp, udp), isAtAddress)
}

// newProject returns the resource of a project. The agent restarts containers by itself, so its first failure
// is the one that has to move the project.
func (d *draft) newProject(u Unit) cluster.Resource {
	facts := u.project()
	return cluster.Resource{
		ID: u.id(), Kind: cluster.Primitive, Agent: cluster.ComposeAgent,
		Params: attributes([]cluster.NVPair{
			{Name: "directory", Value: facts.Directory},
			{Name: "project", Value: facts.Name},
			{Name: "options", Value: settings.QuoteIfNeeded(facts.Options...)},
			{Name: "units", Value: strings.Join(unitsOf(u), " ")},
		}...),
		Meta: attributes(retry, cluster.NVPair{Name: settings.MigrationThreshold.Name, Value: "1"}),
	}
}

// declareVolumes adds the links that a project's resource lacks.
func (d *draft) declareVolumes(resource *cluster.Resource) {
	declared := builtin.ComposeSpecOf(d.cfg, resource).Volumes
	words, _ := settings.Words(cluster.Value(resource.Params, "volumes")) // The configuration's check has passed.
	before := len(words)
	for _, v := range d.volumes {
		if declared[v.name] == "" {
			words = append(words, v.name+"="+v.target)
		}
	}
	if len(words) == before {
		return
	}
	for i := range resource.Params {
		resource.Params[i].Pairs = slices.DeleteFunc(resource.Params[i].Pairs, func(p cluster.NVPair) bool { return p.Name == "volumes" })
	}
	setParam(resource, "volumes", settings.QuoteIfNeeded(words...))
}
