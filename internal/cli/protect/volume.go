package protect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
	"linuxha/internal/view/readiness"
)

// AssignDisks returns the disk of each of two nodes, for the values of --disk.
func AssignDisks(values []string, hosts []Host) (disks []client.VolumeDisk, err error) {
	paths := map[string]string{} // by node, and by "" for all others
	for _, value := range values {
		node, path, _ := strings.Cut(value, "=")
		if strings.HasPrefix(value, "/") {
			node, path = "", value
		}
		isHost := slices.ContainsFunc(hosts, func(h Host) bool { return h.Name == node })
		switch {
		case builtin.CheckVolumeDisk(path) != nil:
			return nil, fmt.Errorf("--disk needs a device such as /dev/sdb, or a node and its device such as %s=/dev/sdc, not %q", hosts[0].Name, value)
		case node != "" && !isHost:
			return nil, fmt.Errorf("--disk %s: there is no node %q that runs services", value, node)
		case paths[node] != "":
			return nil, fmt.Errorf("--disk %s: a node has only one disk of a volume; to use several, join them with LVM", value)
		}
		paths[node] = path
	}
	for _, h := range hosts {
		if path := cmp.Or(paths[h.Name], paths[""]); path != "" {
			disks = append(disks, client.VolumeDisk{Node: h.Name, Path: path})
		}
	}
	switch {
	case len(hosts) < 2:
		return nil, errors.New("a volume needs two nodes that run services; add one with 'ha token' and 'ha join'")
	case len(disks) != 2:
		return nil, fmt.Errorf("a volume has disks on exactly two nodes; name them, as in --disk %s=/dev/sdb --disk %s=/dev/sdb", hosts[0].Name, hosts[1].Name)
	}
	return disks, nil
}

// ChooseLink returns the first cluster link of two nodes that does not share an interface with the clients, or
// else the first one. If one cable carried both, its loss would also outdate the copy that has to take over.
func ChooseLink(state *cluster.State, disks []client.VolumeDisk, hosts []Host) int {
	isSeparate := func(h Host, link int) bool {
		own, err := cluster.ReplicationAddress(state, h.Name, link)
		return err == nil && h.Beside != nil && !slices.Contains(h.Beside, own)
	}
	var links int
	for _, m := range state.Members {
		links = max(links, len(m.Links))
	}
	for link := 1; link <= links; link++ {
		isUnfit := func(h Host) bool { return hasDiskOn(disks, h.Name) && !isSeparate(h, link) }
		if !slices.ContainsFunc(hosts, isUnfit) {
			return link
		}
	}
	return 1
}

func hasDiskOn(disks []client.VolumeDisk, node string) bool {
	return slices.ContainsFunc(disks, func(disk client.VolumeDisk) bool { return disk.Node == node })
}

// mirrorData plans the move of the directories that are not yet on the service's volume.
func (d *draft) mirrorData(signs []string) error {
	holder := d.holder()
	if !hasDiskOn(d.Disks, holder.Name) {
		return fmt.Errorf("%s runs on %s, so --disk must name a disk there", d.Unit, holder.Name)
	}
	volume, err := d.chooseVolume()
	if err != nil {
		return err
	}
	if options := d.volumeOptions(); options != nil && d.cfg.FindResource(volume) != nil {
		config.SetVolumeOptions(d.cfg, volume, options)
	}
	if err := d.describeSealing(volume); err != nil {
		return err
	}
	var taken []string
	for _, disk := range d.Disks {
		taken = append(taken, config.MirroredDirectories(d.cfg, disk.Node)...)
	}
	move := &Move{Unit: d.Unit, Volume: volume, Node: holder.Name}
	for _, data := range holder.Data {
		isMirrored := slices.ContainsFunc(config.VolumeBinds(d.cfg, volume), func(bind cluster.Resource) bool { return bind.ID == data.Resource })
		switch {
		case isMirrored:
		case data.Problem != "":
			return fmt.Errorf("--data %s: on %s: %s", data.Path, holder.Name, data.Problem)
		case data.Resource != "" || data.Network:
			return fmt.Errorf("--data %s: it is on %s, which is shared already; omit --disk", data.Path, cmp.Or(data.Resource, data.Source))
		default:
			if problem, hint := config.VolumeDirectoryProblem(data.Path, slices.Concat(taken, move.Directories)); problem != "" {
				return fmt.Errorf("--data %s; %s", problem, hint)
			}
			move.Directories = append(move.Directories, data.Path)
		}
		d.warnOfHostNames(data)
		signs = outside(signs, data.Path)
	}
	if err := d.leaveBehind(signs); err != nil {
		return err
	}
	d.p.Volume = volume
	if move.Directories != nil {
		d.p.Move = move
	} else { // An interrupted 'ha unprotect' may have left its pins.
		move.unpin(d.cfg)
	}
	if !d.HasThirdVote && !d.p.Repeats {
		d.p.warn("if a node fails together with its fence device, the other's writes wait until 'ha quorum force'; a witness avoids that")
	}
	return d.compareAccounts()
}

// volumeOptions returns the options of the volume that the request specifies.
func (d *draft) volumeOptions() (options []cluster.NVPair) {
	if d.Encryption != "" {
		options = append(options, cluster.NVPair{Name: cluster.EncryptionParam, Value: d.Encryption})
	}
	if d.PromoteAfter != "" {
		options = append(options, cluster.NVPair{Name: cluster.PromoteAfterParam, Value: d.PromoteAfter})
	}
	return options
}

// describeSealing states the consequences of --promote-after sealing, or offers it for a new volume.
func (d *draft) describeSealing(volume string) error {
	hasWatchdog := d.cfg.Watchdog != nil || d.Softdog
	dead := d.cfg.Detection.Resolve().DeadTime
	switch {
	case d.PromoteAfter == string(cluster.AfterSealing) && !hasWatchdog:
		return errors.New("--promote-after sealing needs a watchdog, which resets the former host; add --softdog, or configure one first")
	case d.PromoteAfter == string(cluster.AfterSealing):
		d.p.say("A failover begins %s after the serving host is lost, and loses no synced write. A host that is silent for so long is reset.", dead)
		d.p.say("If that host is only cut off, %s runs there until its watchdog resets it. It cannot sync, but it can answer from memory and reach other systems.", d.Unit)
	case d.PromoteAfter == "" && hasWatchdog && d.HasThirdVote && d.cfg.FindResource(volume) == nil:
		d.p.say("With --promote-after sealing, a failover would not wait for the watchdog, but %s could run twice until that resets the lost host.", d.Unit)
	}
	return nil
}

// chooseVolume returns the service's volume if it has these disks, or else a name for a new one.
func (d *draft) chooseVolume() (string, error) {
	volumes := volumesOf(d.cfg, d.Service)
	for _, volume := range volumes {
		configured := strings.Fields(d.cfg.Param(d.cfg.FindResource(volume), "disks"))
		isOther := func(disk client.VolumeDisk) bool { return !slices.Contains(configured, disk.Node+"="+disk.Path) }
		if !slices.ContainsFunc(d.Disks, isOther) {
			return volume, nil
		}
	}
	if volumes != nil {
		disks := d.cfg.Param(d.cfg.FindResource(volumes[0]), "disks")
		return "", fmt.Errorf("%s has the volume %s on other disks (%s); name those, or replace one with 'ha volume rebuild'", d.Unit, volumes[0], disks)
	}
	return d.freeID("-data"), nil
}

// addVolume adds the volume without its directories, and pins the service until those are copied.
func (d *draft) addVolume(service *cluster.Resource, added *cluster.Config) {
	move := d.p.Move
	move.Service = service.ID
	for _, u := range d.units {
		move.units = append(move.units, cmp.Or(ResourceOf(d.cfg, u.Name), u.id()))
	}
	if d.cfg.FindResource(move.Volume) == nil {
		var disks []cluster.NVPair
		for _, disk := range d.Disks {
			disks = append(disks, cluster.NVPair{Name: disk.Node, Value: disk.Path})
		}
		volume := config.NewVolume(move.Volume, disks, d.Link, d.volumeOptions())
		added.Resources = append(added.Resources, volume.Resources...)
		added.Locations = append(added.Locations, volume.Locations...)
		added.Colocations = append(added.Colocations, volume.Colocations...)
		added.Orders = append(added.Orders, volume.Orders...)
	}
	added.Locations = append(added.Locations, move.Pin(d.cfg)...)
}

// Result returns the blocks of Text as they will be when the data has been moved, for a new service.
func (p *Proposal) Result() string {
	if p.Move == nil {
		return p.Text
	}
	cfg, err := config.Parse(config.Source{Text: []byte(p.Text)})
	if err != nil { // The plan reports that.
		return p.Text
	}
	p.Move.Enter(cfg)
	return string(config.Format(cfg))
}

// DescribeMove adds what happens to the disks, which are nil if the volume exists, and to size bytes of data.
func (p *Proposal) DescribeMove(blank []client.VolumeDisk, size int64) {
	if blank != nil {
		p.say("These blank disks will be formatted and mirrored.")
	}
	for _, disk := range blank {
		p.say("%s", strings.TrimRight(fmt.Sprintf("  %s  %s  %s  %s", disk.Node, disk.Path, DiskSize(disk.Size), disk.Model), " "))
		if disk.Thin {
			p.warn("%s on %s is a thin volume; if its pool runs full, that copy fails", disk.Path, disk.Node)
		}
	}
	var originals []string
	for _, directory := range p.Move.Directories {
		originals = append(originals, directory+".before-ha")
	}
	p.say("%s", p.Move.Describe(size))
	p.say("The original stays in %s on %s.", readiness.List(originals), p.Move.Node)
}

// Describe announces the outage for a size of the data.
func (m *Move) Describe(size int64) string {
	const perSecond = 50 << 20 // It is written once, and read twice.
	return fmt.Sprintf("%s stops while %s is copied and compared: about %d s, besides its own stop and start.", m.Unit, DiskSize(size), 5+size/perSecond)
}

// DiskSize formats a number of bytes.
func DiskSize(bytes int64) string {
	switch {
	case bytes < 1<<20:
		return fmt.Sprintf("%d KiB", bytes>>10)
	case bytes < 1<<30:
		return fmt.Sprintf("%d MiB", bytes>>20)
	}
	return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
}
