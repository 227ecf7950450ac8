package protect

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/config/prune"
)

// Move takes a service's directories to a mirrored volume, or back. Each step is one change of the
// configuration, so an interruption leaves a state that the cluster shows and keeps safe:
//
//  1. Pin keeps the service and the volume on the node that has the data.
//  2. Stop stops the service. The node then copies the directories.
//  3. Enter or Leave puts the copy in force. Resume starts the service on whatever is in force.
type Move struct {
	Unit                  string // names the service in messages
	Volume, Service, Node string
	Directories           []string // that have yet to be copied
	IsProject             bool     // the service is a Compose project

	units []string // the resources that declare them as data
}

// pinSuffix follows the name of the volume, and that of its mounts, in the locations that Pin adds.
const pinSuffix = "-until-copied"

const stopped = "stopped"

// Pin returns the locations that cfg lacks.
func (m *Move) Pin(cfg *cluster.Config) (added []cluster.Location) {
	mounts := config.VolumeMounts(m.Volume)
	elsewhere := cluster.Condition{Attribute: &cluster.AttrExpr{Attribute: "#uname", Operation: "ne", Value: m.Node}}
	rules := []cluster.Rule{{Score: "-" + cluster.Infinity, Conditions: []cluster.Condition{elsewhere}}}
	for _, pin := range []cluster.Location{{ID: m.Volume + pinSuffix, Resource: m.Service}, {ID: mounts + pinSuffix, Resource: mounts}} {
		if !slices.ContainsFunc(cfg.Locations, func(l cluster.Location) bool { return l.ID == pin.ID }) {
			pin.Rules = rules
			added = append(added, pin)
		}
	}
	return added
}

// PinsVolume reports whether the volume can be mounted only on the node of the move.
func (m *Move) PinsVolume(cfg *cluster.Config) bool {
	return slices.ContainsFunc(cfg.Locations, func(l cluster.Location) bool { return l.ID == config.VolumeMounts(m.Volume)+pinSuffix })
}

func (m *Move) unpin(cfg *cluster.Config) {
	cfg.Locations = slices.DeleteFunc(cfg.Locations, func(l cluster.Location) bool {
		return l.ID == m.Volume+pinSuffix || l.ID == config.VolumeMounts(m.Volume)+pinSuffix
	})
}

// InterruptedMove returns the unfinished move of the service that has a unit, without its directories, or nil.
func InterruptedMove(cfg *cluster.Config, unit string) *Move {
	service := topOf(cfg, ResourceOf(cfg, unit))
	for _, l := range cfg.Locations {
		volume, isPin := strings.CutSuffix(l.ID, pinSuffix)
		if !isPin || service == nil || !service.Contains(l.Resource) || len(l.Rules) != 1 || len(l.Rules[0].Conditions) != 1 {
			continue
		}
		if elsewhere := l.Rules[0].Conditions[0].Attribute; elsewhere != nil {
			return &Move{Unit: titleOf(cfg, unit), Volume: volume, Service: service.ID, Node: elsewhere.Value}
		}
	}
	return nil
}

// Stop stops the service.
func (m *Move) Stop(cfg *cluster.Config) { setRole(cfg, m.Service, stopped) }

// Unmount frees the mount points of the volume's directories, for the copy back.
func (m *Move) Unmount(cfg *cluster.Config) {
	for _, bind := range config.VolumeBinds(cfg, m.Volume) {
		setRole(cfg, bind.ID, stopped)
	}
}

// IsStopped reports whether Stop is in force.
func (m *Move) IsStopped(cfg *cluster.Config) bool {
	service := cfg.FindResource(m.Service)
	return service != nil && strings.EqualFold(cluster.Value(service.Meta, config.TargetRole), stopped)
}

// Resume undoes Stop and Unmount.
func (m *Move) Resume(cfg *cluster.Config) {
	setRole(cfg, m.Service, "")
	for _, bind := range config.VolumeBinds(cfg, m.Volume) {
		setRole(cfg, bind.ID, "")
	}
}

func setRole(cfg *cluster.Config, id, role string) {
	if r := cfg.FindResource(id); r != nil {
		config.SetMeta(r, config.TargetRole, cluster.NVPair{Value: role})
	}
}

// Enter has the volume mount the directories, and the service follow the volume.
func (m *Move) Enter(cfg *cluster.Config) {
	m.Resume(cfg)
	m.unpin(cfg)
	mounts := config.VolumeMounts(m.Volume)
	config.AddVolumeDirectories(cfg, m.Volume, m.Directories)
	if !dependsOn(cfg, m.Service, cfg.FindResource(mounts)) {
		follow(cfg, m.Service, mounts)
	}
	for _, id := range m.units {
		unit := cfg.FindResource(id)
		setData(unit, withDirectories(cluster.DataWords(declaredData(unit)), m.Directories))
	}
}

// Leave removes the volume. The service stays pinned, because only that node has its data. It also stays
// stopped, because the cluster refuses to remove the volume of a service that may run.
func (m *Move) Leave(cfg *cluster.Config) {
	parts := volumeParts(cfg, m.Volume)
	prune.Resources(cfg, func(r *cluster.Resource) bool { return slices.Contains(parts, r.ID) }, m.Volume)
	for _, unit := range cfg.FindResource(m.Service).Primitives() {
		words := cluster.DataWords(declaredData(unit))
		for _, directory := range m.Directories {
			words = outside(words, directory)
			if unit.Agent == cluster.ComposeAgent { // Its mounts count as data without a declaration too.
				words = append(words, cluster.LeftBehindPrefix+directory)
			}
		}
		setData(unit, words)
	}
}

func volumeParts(cfg *cluster.Config, volume string) []string {
	parts := []string{volume}
	for _, mount := range cfg.FindResource(config.VolumeMounts(volume)).Children {
		parts = append(parts, mount.ID)
	}
	return parts
}

// volumesOf returns the volumes that a service follows, or to which it is being moved.
func volumesOf(cfg *cluster.Config, service string) (volumes []string) {
	cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		mounts := cfg.FindResource(config.VolumeMounts(r.ID))
		if r.Agent != cluster.VolumeAgent || mounts == nil {
			return
		}
		isPin := func(l cluster.Location) bool {
			return l.ID == r.ID+pinSuffix && topOf(cfg, l.Resource) == topOf(cfg, service)
		}
		if dependsOn(cfg, service, mounts) || slices.ContainsFunc(cfg.Locations, isPin) {
			volumes = append(volumes, r.ID)
		}
	})
	return volumes
}

// MovesBack returns a move for each volume of the services that have some units. Node is set only in an
// interrupted one. It refuses a volume whose data has other users, or is not in its directories.
func MovesBack(cfg *cluster.Config, units []string) (moves []*Move, err error) {
	for _, unit := range units {
		service := topOf(cfg, ResourceOf(cfg, unit))
		if service == nil || slices.ContainsFunc(moves, func(m *Move) bool { return m.Service == service.ID }) {
			continue
		}
		for _, volume := range volumesOf(cfg, service.ID) {
			m := &Move{Unit: titleOf(cfg, unit), Volume: volume, Service: service.ID, Directories: config.VolumeDirectories(cfg, volume)}
			m.IsProject = cluster.NamesProject(unit)
			if interrupted := InterruptedMove(cfg, unit); interrupted != nil {
				m.Node = interrupted.Node
			}
			if err := m.checkUsers(cfg); err != nil {
				return nil, err
			}
			moves = append(moves, m)
		}
	}
	return moves, nil
}

func (m *Move) checkUsers(cfg *cluster.Config) error {
	service, parts := cfg.FindResource(m.Service), volumeParts(cfg, m.Volume)
	isPart := func(id string) bool { return slices.Contains(parts, id) }
	for _, t := range ties(cfg) {
		other := slices.IndexFunc(t.primitives, func(id string) bool { return !isPart(id) && !service.Contains(id) })
		if other >= 0 && slices.ContainsFunc(t.primitives, isPart) {
			return fmt.Errorf("%s ties the volume %s to %s, which would lose its data; first separate them with 'ha config edit'", t.name, m.Volume, t.primitives[other])
		}
	}
	mountPoint := config.VolumeMountPoint(m.Volume)
	usesMountPoint := slices.ContainsFunc(service.Primitives(), func(unit *cluster.Resource) bool {
		return strings.Contains(cluster.Value(unit.Meta, settings.Data.Name), mountPoint)
	})
	if usesMountPoint || m.Directories == nil && dependsOn(cfg, m.Service, cfg.FindResource(config.VolumeMounts(m.Volume))) {
		return fmt.Errorf("%s uses %s, and only the directories of a volume can be copied back; move that data yourself, and then separate the two with 'ha config edit'", m.Service, mountPoint)
	}
	return nil
}
