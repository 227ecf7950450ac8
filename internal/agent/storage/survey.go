package storage

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"linuxha/client"
	"linuxha/internal/cluster"
)

var surveyJob = newJob("survey", survey)

// Survey adds to facts where a unit seems to keep data, and what the given directories lie on.
func (i *Inspector) Survey(ctx context.Context, unit string, directories []string, facts *client.UnitFacts) (err error) {
	t := task{subject: subject{Data: directories}, Mounts: i.layoutOf(ctx, i.host.State()).mounts}
	if !cluster.NamesProject(unit) { // Docker names the data of a project.
		if t.Unit, err = i.host.Footprint(ctx, unit); err != nil {
			return err
		}
	}
	found, err := surveyJob.run(ctx, &i.workers, unit, t)
	facts.DataSigns, facts.Data, facts.Accounts = found.DataSigns, found.Data, found.Accounts
	return err
}

func survey(t task) (client.UnitFacts, error) {
	facts := client.UnitFacts{Accounts: map[string]string{}}
	for _, sign := range signsOf(t.Unit, append([]string{webRoot}, dataRoots...)...) {
		facts.DataSigns = append(facts.DataSigns, printable(sign))
	}
	for _, u := range usersOfUnit(t.Unit) {
		facts.Accounts[u.Username] = u.Uid + ":" + u.Gid
	}
	table, err := readMounts()
	if err != nil {
		return facts, err
	}
	staysBehind := func(path string) bool { return !isNetwork(table.holding(path).FSType) }
	for _, path := range t.Data {
		p := locate(path, t.Mounts)
		if p.Problem == "" && t.Unit.PIDs != nil {
			p.HostNamed = hostNamed([]string{path}, t.Unit.PIDs)
		}
		if p.Problem == "" {
			p.Links = leavingLinks(context.Background(), path, linkSearchOfSurvey, staysBehind)
		}
		facts.Data = append(facts.Data, p)
	}
	return facts, nil
}

func locate(path string, mounts []Mount) client.DataPath {
	if !filepath.IsAbs(path) {
		return client.DataPath{Path: path, Problem: "it is not an absolute path"}
	}
	p := client.DataPath{Path: path, Resolved: resolve(path)}
	_ = unix.Statfs(path, new(unix.Statfs_t)) // triggers an automount
	switch info, err := os.Stat(path); {
	case os.IsNotExist(err):
		p.Problem = "it does not exist"
	case os.IsPermission(err): // NFS squashes root
	case err != nil:
		p.Problem = err.Error()
	case !info.IsDir():
		p.Problem = "it is not a directory"
	}
	table, err := readMounts()
	if err != nil {
		p.Problem = err.Error()
	}
	m := table.holding(p.Resolved)
	p.MountPoint, p.Source, p.FSType, p.Network = m.Mountpoint, m.Source, m.FSType, isNetwork(m.FSType)
	if manager, found := managerOf(mounts, p.Resolved); found && cluster.PathWithin(manager.Directory, m.Mountpoint) {
		p.Resource = manager.Resource
	}
	disk := deviceOf(m.Source)
	onDataDisk := disk.backs(m) && !p.Network && !disk.backs(table.holding("/"))
	switch {
	case onDataDisk && m.Root == "/":
		p.Disk, p.Source, p.Options = true, stableName(m.Source), chosenOptions(m)
	case onDataDisk && p.Resource == "" && p.Problem == "":
		p.Problem = fmt.Sprintf("it is a bind mount or subvolume of %s; mount the whole file system, and make this a symbolic link into it", m.Source)
	}
	return p
}

// chosenOptions leaves out those that the kernel shows by default, which another version may refuse.
func chosenOptions(m *mountinfo.Info) string {
	defaults := []string{"rw", "relatime", "seclabel", "data=ordered", "attr2", "inode64", "logbufs=8", "logbsize=32k", "noquota"}
	options := slices.DeleteFunc(strings.Split(m.Options+","+m.VFSOptions, ","), func(option string) bool {
		return slices.Contains(defaults, option) || cluster.HasMountOption(option, "stripe", "sunit", "swidth")
	})
	return strings.Join(options, ",")
}
