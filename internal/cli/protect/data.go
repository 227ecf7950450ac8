package protect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
	"linuxha/internal/view/coverage"
)

// MostData bounds the directories of one command.
const MostData = 16

const waysToShare = `  - a mirrored volume, which --disk DEVICE creates from a blank disk on each of two nodes;
  - a shared disk, which is mounted on this node only;
  - a network file system such as NFS, which is mounted on all nodes;
  - a file system that the cluster mounts, for example on DRBD.
The manual's page "Protecting an application with data" shows each.`

// placeData finds out how the data reaches the other nodes, and refuses a service whose data would not.
func (d *draft) placeData() error {
	for _, dir := range d.Data {
		if err := d.checkDeclarable(dir); err != nil {
			return fmt.Errorf("--data: %w", err)
		}
	}
	for _, dir := range d.LeftBehind {
		if err := d.checkDeclarable(dir); err != nil {
			return fmt.Errorf("--leave-behind: %w", err)
		}
	}
	d.convertMounts()
	signs := d.undeclaredSigns()
	onlyWebServers := !slices.ContainsFunc(d.units, func(u Unit) bool { return !u.isWebServer() })
	unseen := d.describeUnseenData()
	switch {
	case d.Disks != nil:
		return d.mirrorData(signs)
	case d.Data != nil:
		return d.shareData(signs)
	case len(signs) == 0 && !unseen && !d.Stateless && !d.NoData && slices.ContainsFunc(d.units, d.isNew):
		d.p.say("No data was found on its node's disks. If it keeps any, name the directories with --data.")
	case len(signs) == 0, d.Stateless && d.p.Repeats:
	case !slices.ContainsFunc(d.units, d.lacksDeclaration):
		d.warnOfUnshared(signs)
	case d.Stateless, d.NoData, onlyWebServers:
		d.p.say("Each node keeps its own %s; a failover does not take along what is written there.", quoted(signs))
	default:
		return fmt.Errorf("%s seems to keep data in %s, which another node must find after a failover.\n"+
			"Those are only signs: it may open other files on request, such as mailboxes.\nName each directory with --data DIRECTORY. It must be on one of these:\n%s\nIf a failover may leave those files behind, add --no-data",
			d.Unit, quoted(signs), waysToShare)
	}
	return nil
}

// quoted lists paths that a service has chosen, and which may contain any character.
func quoted(paths []string) string {
	var all []string
	for _, path := range paths {
		all = append(all, fmt.Sprintf("%q", path))
	}
	return strings.Join(all, ", ")
}

// undeclaredSigns returns the units' signs of data, except in the directories that their service
// shares already or leaves behind.
func (d *draft) undeclaredSigns() (signs []string) {
	for _, u := range d.units {
		needsNone := d.declaresNoData(u) && d.Data == nil
		if !needsNone {
			signs = append(signs, coverage.DataSigns(u.Active()[0].UnitFacts)...)
		}
	}
	signs = append(signs, d.linkTargets()...)
	for _, dir := range d.LeftBehind {
		signs = outside(signs, dir)
	}
	d.cfg.EachPath(func(path []*cluster.Resource) {
		member, own := path[len(path)-1], path[0].ID == d.Service
		isMount := cluster.IsMountAgent(member.Agent) && directoryOf(*member) != ""
		if isMount && (own || dependsOn(d.cfg, d.Service, path[0])) { // a declared directory may be a link into it
			signs = outside(signs, directoryOf(*member))
		}
		if !own {
			return
		}
		for _, dir := range cluster.DataWords(declaredData(member)) {
			signs = outside(signs, strings.TrimPrefix(dir, cluster.LeftBehindPrefix))
		}
	})
	slices.Sort(signs)
	return slices.Compact(signs)
}

// lacksDeclaration reports whether the configuration is silent about a unit's data.
func (d *draft) lacksDeclaration(u Unit) bool {
	return d.isNew(u) || declaredData(d.cfg.FindResource(ResourceOf(d.cfg, u.Name))) == ""
}

func (d *draft) warnOfUnshared(signs []string) {
	d.p.warn("%s also keeps files in %s, which a failover does not take along; if it needs them, share them and add --data", d.Unit, quoted(signs))
}

func declaredData(r *cluster.Resource) string { return cluster.Value(r.Meta, settings.Data.Name) }

// outside deletes the paths within a directory.
func outside(paths []string, dir string) []string {
	return slices.DeleteFunc(paths, func(path string) bool { return cluster.PathWithin(path, dir) })
}

func (d *draft) shareData(signs []string) error {
	for i, data := range d.holder().Data {
		if err := d.shareDirectory(i); err != nil {
			if d.units[0].IsProject() {
				return fmt.Errorf("the data in %s: %w\nIf each node can have its own, add --leave-behind PATH, or --no-data", data.Path, err)
			}
			return fmt.Errorf("--data %s: %w", data.Path, err)
		}
		d.warnOfHostNames(data)
		signs = outside(signs, data.MountPoint)
		d.p.sharedMounts = append(d.p.sharedMounts, data.MountPoint)
	}
	if err := d.leaveBehind(signs); err != nil {
		return err
	}
	// An outer mount comes first.
	slices.SortFunc(d.mounts, func(a, b cluster.Resource) int { return cmp.Compare(directoryOf(a), directoryOf(b)) })
	return d.compareAccounts()
}

// leaveBehind accepts the signs outside the shared directories, unless a link shows that one is data.
func (d *draft) leaveBehind(signs []string) error {
	if err := d.checkLinks(signs); err != nil {
		return err
	}
	if len(signs) > 0 {
		d.warnOfUnshared(signs)
		d.unsharedSigns = signs
	}
	return nil
}

func directoryOf(mount cluster.Resource) string { return cluster.Value(mount.Params, "directory") }

// shareDirectory handles the directory of the request with that index.
func (d *draft) shareDirectory(i int) error {
	holder := d.holder()
	data := holder.Data[i]
	switch {
	case data.Problem != "":
		return fmt.Errorf("on %s: %s", holder.Name, data.Problem)
	case data.Resource == "" && !data.Network && !data.Disk:
		return fmt.Errorf("it is on the local file system %s of %s, which the other nodes cannot use. Move it to one of these:\n%s", data.MountPoint, holder.Name, waysToShare)
	case data.Obstacles != nil && data.SharedWith == nil:
		return fmt.Errorf("the disk at %s is not shown to be shared:\n  %s\nIf it is local, move the data to one of these:\n%s", data.MountPoint, strings.Join(data.Obstacles, "\n  "), waysToShare)
	case data.Obstacles != nil:
		return fmt.Errorf("the cluster cannot take over %s:\n  %s", data.Source, strings.Join(data.Obstacles, "\n  "))
	}
	for _, h := range d.units[0].Hosts {
		if h.Name == holder.Name {
			continue
		}
		if err := reaches(h.Name, h.Data[i], data); err != nil {
			return err
		}
	}
	switch {
	case data.Resource != "":
		return d.followMount(data)
	case data.Network:
		d.p.say("%s is on %s on every node. The cluster does not mount that, so each node must do so at boot.", data.Path, data.Source)
	default:
		d.adoptDisk(data)
	}
	return nil
}

// reaches tests that a spare would find the holder's data at the same path.
func reaches(spare string, there, data client.DataPath) error {
	linked := !cluster.PathWithin(data.Path, data.MountPoint)
	switch {
	case linked && there.Resolved != data.Resolved:
		return fmt.Errorf("it leads to %s, but not on %s; create the same symbolic link there", data.Resolved, spare)
	case data.Resource != "":
	case data.Network && there.Problem != "":
		return fmt.Errorf("on %s: %s; mount %s at %s on every node", spare, there.Problem, data.Source, data.MountPoint)
	case data.Network && (there.Source != data.Source || there.MountPoint != data.MountPoint):
		return fmt.Errorf("on %s it is not on %s; mount that at %s on every node", spare, data.Source, data.MountPoint)
	case !data.Network && !slices.Contains(data.SharedWith, spare):
		return fmt.Errorf("%s has not shown that it sees the disk %s; attach it to every node", spare, data.Source)
	}
	return nil
}

// followMount makes the service depend on the resource that mounts its data.
func (d *draft) followMount(data client.DataPath) (err error) {
	switch top := topOf(d.cfg, data.Resource); {
	case top == nil:
		return fmt.Errorf("the resource %s was removed meanwhile; try again", data.Resource)
	case top.ID == d.Service, slices.Contains(d.providers, top.ID), slices.Contains(d.providers, data.Resource), dependsOn(d.cfg, d.Service, top):
	case top.Kind == cluster.Clone:
		d.providers = append(d.providers, top.ID)
	case d.Service == "" && d.Address != "" && cluster.VirtualIPsOf(d.cfg, top) != nil:
		// In that group, it would stop whenever the other service does.
		d.providers = append(d.providers, data.Resource)
	case d.Service != "":
		return fmt.Errorf("%s mounts it, and can move without %s; put both into one group with 'ha config edit'", data.Resource, d.Service)
	default:
		d.Request, err = d.extending(top, d.cfg)
	}
	if !d.p.Repeats {
		d.p.say("%s is on the resource %s. The service will run where that is mounted.", data.Path, data.Resource)
	}
	return err
}

// dependsOn reports whether constraints keep a service with another resource, and start it after that.
func dependsOn(cfg *cluster.Config, id string, other *cluster.Resource) bool {
	service := topOf(cfg, id)
	with := func(c cluster.Colocation) bool {
		return service.Contains(c.Resource) && other.Contains(c.With) && c.Score == cluster.Infinity
	}
	after := func(o cluster.Order) bool { return other.Contains(o.First) && service.Contains(o.Then) }
	return service != nil && slices.ContainsFunc(cfg.Colocations, with) && slices.ContainsFunc(cfg.Orders, after)
}

// warnOfHostNames names the paths that another node would spell differently, and so not find.
func (d *draft) warnOfHostNames(data client.DataPath) {
	if data.HostNamed == nil {
		return
	}
	d.p.warn("the name of the host %s is part of %s; after a failover, %s may look under the other host's name, and start without its data. Give it a name that is the same on all nodes",
		d.holder().Name, quoted(data.HostNamed), d.Unit)
}

// compareAccounts refuses nodes on which the files would belong to another user.
func (d *draft) compareAccounts() error {
	for _, u := range d.units {
		holder := u.Active()[0]
		for _, user := range slices.Sorted(maps.Keys(holder.Accounts)) {
			for _, h := range u.Hosts {
				if ids, known := h.Accounts[user]; known && ids != holder.Accounts[user] {
					return fmt.Errorf("the user %s has the IDs %s on %s, but %s on %s, and could not use its data there; make them equal with usermod and groupmod",
						user, holder.Accounts[user], holder.Name, cmp.Or(ids, "none"), h.Name)
				}
			}
		}
	}
	return nil
}

// declareData records the request's directories in a unit's resource, in addition to those that it has.
func (d *draft) declareData(unit *cluster.Resource) {
	if d.Data == nil && d.LeftBehind == nil && !d.NoData {
		return
	}
	dirs := cluster.DataWords(declaredData(unit))
	dirs = slices.DeleteFunc(dirs, func(dir string) bool { return dir == cluster.NoData })
	if d.NoData && len(dirs) > 0 {
		d.p.warn("--no-data does not apply to %s, which declares the directories %s; to change that: ha config edit", unit.ID, quoted(dirs))
	}
	first := len(dirs) == 0
	if d.p.Move == nil { // Otherwise the end of the move declares them.
		dirs = withDirectories(dirs, d.Data)
	}
	for _, dir := range d.unsharedSigns {
		// A repeated command accepts no directory that has appeared since.
		if first && d.checkDeclarable(dir) == nil {
			dirs = append(dirs, cluster.LeftBehindPrefix+dir)
		}
	}
	for _, dir := range d.LeftBehind {
		if word := cluster.LeftBehindPrefix + dir; !slices.Contains(dirs, word) {
			dirs = append(dirs, word)
		}
	}
	if len(dirs) == 0 && d.NoData {
		dirs = []string{cluster.NoData}
	}
	setData(unit, dirs)
}

// checkDeclarable fails unless all nodes would understand a directory in the meta attribute data.
func (d *draft) checkDeclarable(dir string) error {
	if cluster.HasQuotedData(cluster.DataValue(dir)) && d.Format < cluster.FormatQuotedData {
		return fmt.Errorf("%q has a space, which a node with an older version would misread; upgrade all nodes first", dir)
	}
	_, err := cluster.CleanDirectory(dir)
	return err
}

// withDirectories returns the words of a declaration of data, with further shared directories.
func withDirectories(words, directories []string) []string {
	for _, dir := range directories {
		words = slices.DeleteFunc(words, func(word string) bool { return word == cluster.LeftBehindPrefix+dir })
		if !slices.Contains(words, dir) {
			words = append(words, dir)
		}
	}
	return words
}

func setData(unit *cluster.Resource, words []string) {
	config.SetMeta(unit, settings.Data.Name, cluster.NVPair{Value: cluster.DataValue(words...)})
}
