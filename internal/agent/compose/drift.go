package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"linuxha/internal/cluster/builtin"
)

// This file compares the containers with the project's files, from which every start creates new ones. They differ
// after a command with other files or with variables of a shell, and after an edit that was not followed by 'up'.

// checkDrift fails if the files give a member another image, other variables, other data or other siblings.
func checkDrift(spec builtin.ComposeSpec, d *definition, members []member) error {
	for _, m := range members {
		if m.ID == "" {
			continue
		}
		if count := countOf(members, m.service); count != d.Services[m.service].replicas() {
			return fmt.Errorf("the service %s has %d containers, but the project's files give it another number; set 'scale' there", m.service, count)
		}
		drift := cmp.Or(d.imageDrift(spec.Project, m), d.environmentDrift(m), d.mountDrift(m))
		if drift != "" {
			return fmt.Errorf("the container %s %s; put the variables of your shell into .env, and run 'docker compose up -d' as root", m.Name, drift)
		}
	}
	return nil
}

func countOf(members []member, service string) (count int) {
	for _, m := range members {
		if m.service == service {
			count++
		}
	}
	return count
}

func (d *definition) imageDrift(project string, m member) string {
	if defined := d.imageOf(project, m.service); m.Config.Image != defined {
		return fmt.Sprintf("has the image %s, but the project's files name %s", m.Config.Image, defined)
	}
	return ""
}

func (d *definition) environmentDrift(m member) string {
	environment := d.Services[m.service].Environment
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		if value := environment[name]; value != nil && !slices.Contains(m.Config.Env, name+"="+*value) {
			return fmt.Sprintf("has another value of %s than the project's files give it", name)
		}
	}
	return ""
}

// mountDrift ignores the mounts that no service lists: anonymous volumes, secrets, and those of volumes_from.
func (d *definition) mountDrift(m member) string {
	s := d.Services[m.service]
	sources := map[string]string{} // by the path in the container
	for _, v := range s.Volumes {
		switch target := filepath.Clean(v.Target); {
		case v.Type == "bind":
			sources[target] = filepath.Clean(v.Source)
		case v.Type == "volume" && v.Source != "":
			sources[target] = d.Volumes[v.Source].Name
		}
	}
	for _, x := range m.Mounts {
		source := cmp.Or(x.Name, x.Source)
		isData := x.RW && (x.Type == "bind" || x.Type == "volume" && !isAnonymous(x.Name))
		defined, isDefined := sources[filepath.Clean(x.Destination)]
		switch {
		case isDefined && defined != filepath.Clean(source):
			return fmt.Sprintf("has %q on %q, but the project's files name %q", source, x.Destination, defined)
		case !isDefined && isData && s.VolumesFrom == nil:
			return fmt.Sprintf("has %q on %q, but the project's files do not", source, x.Destination)
		}
	}
	return ""
}
