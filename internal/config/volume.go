package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/settings"
)

// A volume block is short for a promotable clone of ha:volume, a group of mounts on its primary, and
// their constraints. Like a postgres block, it is not stored. The primitive has the block's name,
// because the volume's record and its events use that.

// volumeMountRoot contains the mount point of each volume. It is outside the cluster's own
// directories, which an administrator may delete.
const volumeMountRoot = "/var/lib/ha-volumes"

// What follows the name of a block in the names of its parts.
const (
	volumeCloneSuffix  = "-clone"
	volumeMountsSuffix = "-mounts"
	volumeMountSuffix  = "-mount"
)

// volumeOptions are the attributes that become parameters of ha:volume as they are.
var volumeOptions = []string{"link", "port", "resync_rate", cluster.EncryptionParam, cluster.PromoteAfterParam, cluster.RehearseParam, cluster.CompareParam}

// volumeBlock is the content of a block.
type volumeBlock struct {
	name         string
	directories  []string
	disks        []cluster.NVPair // by node
	options      []cluster.NVPair
	mountOptions string
}

func (b *volumeBlock) mountPoint() string { return path.Join(volumeMountRoot, b.name) }

// expand returns the resources and constraints that the block stands for.
func (b *volumeBlock) expand() *cluster.Config {
	clone, mounts := b.clone(), b.mounts()
	var nodes []string
	for _, disk := range b.disks {
		nodes = append(nodes, disk.Name)
	}
	return &cluster.Config{
		Resources: []cluster.Resource{clone, mounts},
		Locations: []cluster.Location{confine(clone.ID, nodes), confine(mounts.ID, nodes)},
		Colocations: []cluster.Colocation{
			{ID: mounts.ID + "-with-primary", Resource: mounts.ID, With: clone.ID, WithRole: settings.RolePromoted.String(), Score: cluster.Infinity},
		},
		Orders: []cluster.Order{
			{ID: mounts.ID + "-after-promotion", First: clone.ID, FirstAction: "promote", Then: mounts.ID, ThenAction: "start"},
		},
	}
}

func (b *volumeBlock) clone() cluster.Resource {
	params := append([]cluster.NVPair{{Name: "disks", Value: disksParam(b.disks)}}, b.options...)
	return cluster.Resource{
		ID: b.name + volumeCloneSuffix, Kind: cluster.Clone,
		Meta:     plainSet([]cluster.NVPair{{Name: settings.Promotable.Name, Value: "true"}, {Name: settings.CloneMax.Name, Value: "2"}}),
		Children: []cluster.Resource{volumePart(b.name, builtin.Volume, params)},
	}
}

// disksParam returns the parameter disks of ha:volume.
func disksParam(disks []cluster.NVPair) string {
	var entries []string
	for _, disk := range disks {
		entries = append(entries, disk.Name+"="+disk.Value)
	}
	return strings.Join(entries, " ")
}

// disksOf returns the disks of a primitive of ha:volume, by node.
func disksOf(r *cluster.Resource) (disks []cluster.NVPair) {
	for entry := range strings.FieldsSeq(cluster.Value(r.Params, "disks")) {
		node, device, _ := strings.Cut(entry, "=")
		disks = append(disks, cluster.NVPair{Name: node, Value: device})
	}
	return disks
}

func (b *volumeBlock) mounts() cluster.Resource {
	params := []cluster.NVPair{
		{Name: "device", Value: cluster.VolumeDevice(b.name)}, {Name: "directory", Value: b.mountPoint()}, {Name: "fstype", Value: "ext4"},
	}
	if b.mountOptions != "" {
		params = append(params, cluster.NVPair{Name: "options", Value: b.mountOptions})
	}
	mount := volumePart(b.name+volumeMountSuffix, builtin.Mount, params)
	mount.Checks = []cluster.Check{{Path: b.mountPoint()}}

	group := cluster.Resource{ID: b.name + volumeMountsSuffix, Kind: cluster.Group, Children: []cluster.Resource{mount}}
	b.addBinds(&group)
	return group
}

// addBinds adds a resource for each directory to the group of mounts.
func (b *volumeBlock) addBinds(group *cluster.Resource) {
	for _, directory := range b.directories {
		group.Children = append(group.Children, volumePart(b.bindName(group, directory), builtin.Mount, []cluster.NVPair{
			{Name: "device", Value: b.mountPoint() + directory}, {Name: "directory", Value: directory},
			{Name: "fstype", Value: "none"}, {Name: "options", Value: "bind"},
		}))
	}
}

// bindName returns a name that the group lacks. Stored volumes have the plain name, and another one would
// restart their services. So a directory gets a number only if its plain name is taken or too long.
func (b *volumeBlock) bindName(group *cluster.Resource, directory string) string {
	plain := b.name + "-at" + strings.Map(idCharacter, directory)
	name := plain
	for n := 2; group.Contains(name) || len(name) > maxNameLength; n++ {
		name = fmt.Sprintf("%.200s.%d", plain, n) // idCharacter leaves no dot in a plain name.
	}
	return name
}

// idCharacter replaces what the name of a resource cannot contain.
func idCharacter(r rune) rune {
	isLetter := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	isDigit := '0' <= r && r <= '9'
	if isLetter || isDigit || r == '_' {
		return r
	}
	return '-'
}

// volumePart returns a primitive with the monitors that its agent advises.
func volumePart(id string, agent *builtin.Description, params []cluster.NVPair) cluster.Resource {
	r := cluster.Resource{ID: id, Kind: cluster.Primitive, Agent: agent.Agent, Params: plainSet(params)}
	// Without a timeout, a failed start would never be retried.
	r.Meta = plainSet([]cluster.NVPair{{Name: settings.FailureTimeout.Name, Value: "1m"}})
	r.Operations = advisedMonitors(agent)
	return r
}

func (r *reader) volume(block *hcl.Block) {
	name := block.Labels[0]
	c := r.open("volume "+name, block.DefRange, block.Body, slices.Concat([]string{"directories", "disks", "mount_options"}, volumeOptions))
	b := &volumeBlock{name: name, directories: c.volumeDirectories(), mountOptions: c.text("mount_options")}
	for _, e := range c.entries("disks") {
		if e.file != "" || strings.ContainsAny(e.name+e.value, " \t\n") {
			c.errorf(e.rng, `write for example alpha = "/dev/vg0/db"`, "%s: disks: %q needs the path of a device, without spaces", c.at, e.name)
		}
		b.disks = append(b.disks, cluster.NVPair{Name: e.name, Value: e.value})
	}
	for _, option := range volumeOptions {
		if value := c.text(option); value != "" {
			b.options = append(b.options, cluster.NVPair{Name: option, Value: value})
		}
	}
	if !c.has("disks") {
		c.errorf(c.rng, `add disks = { NODE = "/dev/...", NODE = "/dev/..." }`, "%s: disks is missing", c.at)
	}
	c.checkVolumeMountOptions(b.mountOptions)

	members := map[string]string{ParamMember("disks"): "disks", ParamMember("options"): "mount_options", "rule": "disks", "directories": "directories"}
	for _, option := range volumeOptions {
		members[ParamMember(option)] = option
	}
	c.addParts(b.expand(), members)
}

// hostDirectories are needed on a node that does not have the volume mounted.
var hostDirectories = []string{"/boot", "/dev", "/etc/ha", "/proc", "/run", "/sys", "/usr/sbin", "/var/lib/drbd", "/var/lib/ha", volumeMountRoot}

// volumeDirectories returns the valid directories of a block, and reports the others.
func (c *body) volumeDirectories() (directories []string) {
	refuse := func(problem any, hint string) {
		c.errorf(c.where[c.at+".directories"], hint, "%s: directories: %v", c.at, problem)
	}
	for _, name := range c.list("directories") {
		directory, err := cluster.CleanDirectory(name)
		if err != nil {
			refuse(err, `write for example "/var/lib/mysql"`)
			continue
		}
		if problem, hint := VolumeDirectoryProblem(directory, directories); problem != "" {
			refuse(problem, hint)
			continue
		}
		directories = append(directories, directory)
	}
	return directories
}

// VolumeDirectoryProblem returns why a clean directory cannot be mirrored beside the others, or nothing.
func VolumeDirectoryProblem(directory string, others []string) (problem, hint string) {
	overlaps := func(other string) bool { return cluster.PathsOverlap(directory, other) }
	if n := slices.IndexFunc(hostDirectories, overlaps); n >= 0 {
		return fmt.Sprintf("%s overlaps %s, which each host needs for itself", directory, hostDirectories[n]), "name the directory of the service"
	}
	if n := slices.IndexFunc(others, overlaps); n >= 0 {
		return fmt.Sprintf("%s overlaps %s", directory, others[n]), "keep only the outer one"
	}
	return "", ""
}

// checkVolumeMountOptions refuses the options with which a synced write may not have reached the disks.
func (c *body) checkVolumeMountOptions(options string) {
	for option := range strings.SplitSeq(options, ",") {
		if slices.Contains([]string{"nobarrier", "barrier=0", "noload", "norecovery"}, option) {
			c.errorf(c.where[c.at+".mount_options"], "remove it", "%s: mount_options: %s can lose synced writes", c.at, option)
		}
	}
}

// checkVolume checks the parameters of ha:volume.
func checkVolume(r *cluster.Resource, params []cluster.NVPair) []Problem {
	isDisks := func(p cluster.NVPair) bool { return p.Name == "disks" }
	if !slices.ContainsFunc(params, isDisks) { // The caller reports that.
		return nil
	}
	if _, name, err := builtin.ParseVolume(params); err != nil {
		return []Problem{{At: title(r), Member: ParamMember(name), Text: name + ": " + err.Error()}}
	}
	return nil
}

// volumeBlockOf returns the block that a clone may have come from, or nil if it is no clone of ha:volume.
func volumeBlockOf(cfg *cluster.Config, clone *cluster.Resource) *volumeBlock {
	if clone.Kind != cluster.Clone || len(clone.Children) != 1 || clone.Children[0].Agent != cluster.VolumeAgent {
		return nil
	}
	primitive := &clone.Children[0]
	group := cfg.FindResource(primitive.ID + volumeMountsSuffix)
	if group == nil || len(group.Children) == 0 {
		return nil
	}
	b := &volumeBlock{name: primitive.ID, mountOptions: cluster.Value(group.Children[0].Params, "options")}
	for _, bind := range group.Children[1:] {
		b.directories = append(b.directories, cluster.Value(bind.Params, "directory"))
	}
	b.disks = disksOf(primitive)
	for _, option := range volumeOptions {
		if value := cluster.Value(primitive.Params, option); value != "" {
			b.options = append(b.options, cluster.NVPair{Name: option, Value: value})
		}
	}
	return b
}

// VolumeDirectories returns the directories of a volume's block.
func VolumeDirectories(cfg *cluster.Config, id string) []string {
	if clone := cfg.FindResource(id + volumeCloneSuffix); clone != nil {
		if b := volumeBlockOf(cfg, clone); b != nil {
			return b.directories
		}
	}
	return nil
}

// object returns the canonical text of the block.
func (b *volumeBlock) object() Object {
	p := &printer{}
	p.begin("volume", b.name)
	if len(b.directories) > 0 {
		p.attr("directories", list(b.directories))
	}
	p.object("disks", b.disks, freeKeys)
	for _, option := range b.options {
		p.str(option.Name, option.Value)
	}
	p.str("mount_options", b.mountOptions)
	p.end()
	return p.objects[0]
}

// foldVolumes replaces the objects that a volume block would expand to by that block.
func foldVolumes(cfg *cluster.Config, objects []Object) []Object {
	for i := range cfg.Resources {
		if b := volumeBlockOf(cfg, &cfg.Resources[i]); b != nil {
			objects = fold(objects, printed(b.expand()), b.object())
		}
	}
	return objects
}

// volumes refuses ha:volume where it could never be promoted, or would share a clone with other resources.
func (v *validator) volumes() {
	v.cfg.EachPath(func(path []*cluster.Resource) {
		r := path[len(path)-1]
		isPromotableClone := len(path) == 2 && path[0].Kind == cluster.Clone && isPromotable(path[0])
		if agent, _ := v.cfg.ParamsOf(r); agent == cluster.VolumeAgent && !isPromotableClone {
			v.add(title(r), "agent", "use a volume block", "ha:volume works only in a promotable clone of its own")
		}
	})
}
