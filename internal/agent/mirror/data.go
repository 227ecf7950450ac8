package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/storage"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/host/dircopy"
)

// transfer moves a service's directories between this host's own disks and a volume. It changes nothing
// that the configuration has in force: the commit of the next configuration makes the copy the data.
type transfer struct {
	client.VolumeData
	host   plugin.Host
	id     string
	inward bool
	copies []dircopy.Copy
}

func newTransfer(host plugin.Host, r client.VolumeRequest) (*transfer, error) {
	if r.Data == nil || len(r.Data.Directories) == 0 {
		return nil, event.Refuse(cluster.RefusedInvalid, "the request names no directory")
	}
	t := &transfer{VolumeData: *r.Data, host: host, id: r.ID, inward: r.Do == client.VolumeCopyIn}
	mirrored := config.VolumeDirectories(&host.State().Config, t.id)
	isLeftBehind := func(directory string) bool { return !slices.Contains(t.Directories, directory) }
	if i := slices.IndexFunc(mirrored, isLeftBehind); i >= 0 && !t.inward {
		return nil, fmt.Errorf("%s was added to the volume %s meanwhile", mirrored[i], t.id)
	}
	for _, directory := range t.Directories {
		if !filepath.IsAbs(directory) || filepath.Clean(directory) != directory {
			return nil, event.Refuse(cluster.RefusedInvalid, "%.200q is not a plain absolute path", directory)
		}
		isOnVolume := slices.Contains(mirrored, directory)
		c := dircopy.Copy{Source: directory, Target: config.VolumeMountPoint(t.id) + directory}
		switch {
		case t.inward && isOnVolume:
			return nil, fmt.Errorf("%s is on the volume %s already", directory, t.id)
		case !t.inward && !isOnVolume:
			return nil, fmt.Errorf("%s is not on the volume %s", directory, t.id)
		case !t.inward:
			c.Source, c.Target = c.Target, c.Source
		}
		t.copies = append(t.copies, c)
	}
	return t, nil
}

// check returns what there is to copy, or why that cannot succeed. Only the processes of units may be writing.
func (t *transfer) check(ctx context.Context, units []string) (usage dircopy.Usage, err error) {
	if err := t.checkMounted(); err != nil && t.Size == 0 {
		return usage, err
	}
	needs := map[string]dircopy.Room{} // by a directory of each file system that is written
	for _, c := range t.copies {
		if err := t.checkSource(c, units); err != nil {
			return usage, err
		}
		before := usage.Room
		if err := usage.Add(ctx, c.Source); err != nil {
			return usage, err
		}
		place := t.placeOf(c)
		needs[place] = dircopy.Room{Bytes: needs[place].Bytes + usage.Bytes - before.Bytes, Files: needs[place].Files + usage.Files - before.Files}
	}
	for place, need := range needs {
		if err := t.checkRoom(place, need); err != nil {
			return usage, err
		}
	}
	return usage, nil
}

// checkSource also looks ahead, because the volume is mounted on the source of an inward copy.
func (t *transfer) checkSource(c dircopy.Copy, units []string) error {
	if err := storage.CheckCopyable(c.Source, units); err != nil || !t.inward {
		return err
	}
	return storage.CheckMountable(c.Source, units)
}

func (t *transfer) checkMounted() error {
	if mounted, _ := mountinfo.Mounted(config.VolumeMountPoint(t.id)); !mounted {
		return fmt.Errorf("the volume %s is not mounted here; 'ha explain %[1]s' shows why", t.id)
	}
	return nil
}

// placeOf returns the mount point of the file system to which a copy writes.
func (t *transfer) placeOf(c dircopy.Copy) string {
	if t.inward {
		return config.VolumeMountPoint(t.id)
	}
	place := filepath.Dir(c.Target)
	for mounted, _ := mountinfo.Mounted(place); !mounted && place != "/"; mounted, _ = mountinfo.Mounted(place) {
		place = filepath.Dir(place)
	}
	return place
}

func (t *transfer) checkRoom(place string, need dircopy.Room) (err error) {
	name, advice := "the file system "+place, "make room there"
	if t.inward {
		name, advice = "the volume", "use larger disks"
		for _, c := range t.copies {
			if entries, _ := os.ReadDir(c.Target); len(entries) > 0 {
				advice = fmt.Sprintf("delete the earlier copy in %s, or use larger disks", c.Target)
			}
		}
	}
	free := roomOfNewVolume(t.Size)
	if t.Size == 0 {
		if free, err = dircopy.Free(place); err != nil {
			return err
		}
	}
	switch {
	case need.Bytes > free.Bytes:
		return fmt.Errorf("the data needs %d MiB, and %s has room for %d MiB; %s", need.Bytes>>20+1, name, free.Bytes>>20, advice)
	case need.Files > free.Files:
		return fmt.Errorf("the data has %d files, and %s has room for %d; %s", need.Files, name, free.Files, advice)
	}
	return nil
}

// roomOfNewVolume returns a little less than ext4 leaves to users beside its tables, its journal and root's reserve.
func roomOfNewVolume(size int64) dircopy.Room {
	return dircopy.Room{Bytes: size/100*89 - 16<<20, Files: size / bytesPerInode}
}

// dryRun also compares the owners of the files with the accounts of the volume's other node.
func (t *transfer) dryRun(ctx context.Context, disks []client.VolumeDisk) (*client.VolumeProgress, error) {
	for _, c := range t.copies {
		// An interrupted copy would count against the room.
		if err := c.Discard(); err != nil {
			return nil, err
		}
	}
	usage, err := t.check(ctx, t.Units)
	if err != nil {
		return nil, err
	}
	for _, disk := range disks {
		if disk.Node == t.host.Node {
			continue
		}
		q := question{Volume: t.id, About: aboutAccounts, Accounts: storage.NameAccounts(usage.UIDs, usage.GIDs)}
		if _, err := ask(ctx, t.host, disk.Node, q); err != nil {
			return nil, err
		}
	}
	return &client.VolumeProgress{Total: usage.Bytes}, nil
}

// run gives no copy its name before all are complete, and equal to originals that nothing writes to.
func (t *transfer) run(ctx context.Context, progress *transferProgress) (err error) {
	defer func() {
		for _, c := range t.copies {
			err = errors.Join(err, c.Discard())
		}
	}()
	usage, err := t.check(ctx, nil)
	if err != nil {
		return err
	}
	if err := t.checkVolumeUnwritten(); err != nil {
		return err
	}
	progress.total.Store(usage.Bytes)
	for _, c := range t.copies {
		if err := progress.whileWriting(t.placeOf(c), func() error { return c.Write(ctx) }); err != nil {
			return err
		}
	}
	if err := dircopy.Complete(ctx, t.copies...); err != nil {
		return err
	}
	for _, c := range t.copies {
		if err := t.compare(ctx, c, progress); err != nil {
			return err
		}
	}
	if err := t.checkUnchanged(ctx, usage); err != nil {
		return err
	}
	// A volume that was unmounted meanwhile has let the copy go to the disk below its mount point.
	if err := t.checkMounted(); err != nil {
		return err
	}
	for _, c := range t.copies {
		if err := c.Finish(); err != nil {
			return err
		}
	}
	if t.inward {
		return t.freeFormerNames()
	}
	return removeMountConditions(ctx, t.id)
}

// checkVolumeUnwritten finds the writers on the way back. They have opened their files through mounts that
// are gone, so only the disk identifies those.
func (t *transfer) checkVolumeUnwritten() error {
	if t.inward {
		return nil
	}
	return storage.CheckUnwritten(config.VolumeMountPoint(t.id))
}

// checkUnchanged fails if an original was changed after its measurement, or can still be.
func (t *transfer) checkUnchanged(ctx context.Context, before dircopy.Usage) error {
	if err := t.checkVolumeUnwritten(); err != nil {
		return err
	}
	var after dircopy.Usage
	for _, c := range t.copies {
		if err := errors.Join(t.checkSource(c, nil), after.Add(ctx, c.Source)); err != nil {
			return err
		}
	}
	if after.Stamp != before.Stamp {
		return fmt.Errorf("something has written to %s during the copy; stop that, or name its unit too", strings.Join(t.Directories, " or "))
	}
	return nil
}

// freeFormerNames lets the first mount keep each original under the usual name, even if an earlier one has that.
func (t *transfer) freeFormerNames() error {
	for _, directory := range t.Directories {
		err := os.Rename(directory+dircopy.FormerSuffix, dircopy.FormerName(directory))
		if err != nil && !os.IsNotExist(err) {
			return err
		}
	}
	return nil
}
