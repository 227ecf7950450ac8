package container

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/spawn"
)

// provideDirectory prepares that of a VOLUME inside a host's directory as podman does a new volume.
// An empty one that belongs to root is the mount point of an earlier anonymous volume.
// It blocks on storage that hangs, even after ctx has ended.
func (p podman) provideDirectory(ctx context.Context, id, user string, v imageVolume) error {
	if !path.IsAbs(v.inside.Source) {
		return nil // podman fills a named volume from the image
	}
	host, err := os.OpenRoot(v.inside.Source) // the container may have planted links in it
	if err != nil {
		return err
	}
	defer host.Close()
	name := strings.TrimPrefix(v.path, v.inside.Target+"/")
	if !isVacant(host, name) || ctx.Err() != nil {
		return ctx.Err()
	}
	if err := host.MkdirAll(name, 0o755); err != nil {
		return err
	}
	out, err := p.local(ctx, "image", "mount", id)
	if err != nil {
		return err
	}
	defer p.local(context.WithoutCancel(ctx), "image", "unmount", id)
	image, err := os.OpenRoot(strings.TrimSpace(string(out)))
	if err != nil {
		return err
	}
	defer image.Close()
	model, err := image.Stat("." + v.path)
	if errors.Is(err, os.ErrNotExist) {
		uid, gid, err := resolveUser(image, user)
		if err != nil {
			return err
		}
		return host.Lchown(name, uid, gid)
	} else if err != nil {
		return err
	}
	if err = seed(ctx, image, "."+v.path, host, name); ctx.Err() != nil {
		return err // the next start must find it vacant
	}
	owner := model.Sys().(*syscall.Stat_t)
	return errors.Join(err, host.Lchown(name, int(owner.Uid), int(owner.Gid)), host.Chmod(name, model.Mode()))
}

// seed replaces an empty directory with a complete copy of the image's, if that has any files.
func seed(ctx context.Context, image *os.Root, source string, host *os.Root, name string) error {
	from, err := openDirectory(image, source)
	if err != nil {
		return err
	}
	defer from.Close()
	if names, _ := from.Readdirnames(1); len(names) == 0 {
		return nil
	}
	if err := fs.WalkDir(image.FS(), path.Clean(source), refusePrivileged); err != nil {
		return err
	}
	partial := path.Join(path.Dir(name), ".ha-partial-"+rand.Text())
	if err := host.Mkdir(partial, 0o700); err != nil {
		return err
	}
	defer host.RemoveAll(partial)
	to, err := openDirectory(host, partial)
	if err != nil {
		return err
	}
	defer to.Close()
	cp := spawn.Command(ctx, "cp", "-dR", "--preserve=mode,ownership,timestamps", "/proc/self/fd/3/.", "/proc/self/fd/4/") // no file capabilities
	cp.ExtraFiles = []*os.File{from, to}
	if out, err := cp.CombinedOutput(); err != nil {
		return fmt.Errorf("copy the image's files: %w: %s", err, lastLine(string(out)))
	}
	if err := cmp.Or(unix.Syncfs(int(to.Fd())), ctx.Err()); err != nil {
		return err
	}
	if err := host.Remove(name); err != nil { // it fails unless it is still empty
		return err
	}
	return host.Rename(partial, name)
}

// refusePrivileged fails for a file that would give privileges to the host's users. Unlike podman's own
// volumes, a host's directory may be open to them.
func refusePrivileged(name string, entry fs.DirEntry, err error) error {
	if err != nil || entry.IsDir() {
		return err
	}
	info, err := entry.Info()
	if err == nil && info.Mode()&(fs.ModeDevice|fs.ModeSetuid|fs.ModeSetgid) != 0 {
		return fmt.Errorf("the image's %q is a device, setuid or setgid, so nothing is copied to the host: fill the directory yourself", "/"+name)
	}
	return err
}

func openDirectory(root *os.Root, name string) (*os.File, error) {
	return root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

// isVacant reports whether a directory is missing, or is empty and as a container runtime makes it.
func isVacant(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	if err != nil {
		return errors.Is(err, os.ErrNotExist)
	}
	if info.Sys().(*syscall.Stat_t).Uid != 0 || info.Mode().Perm() != 0o755 {
		return false
	}
	dir, err := openDirectory(root, name)
	if err != nil {
		return false
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(1)
	return len(names) == 0
}

// userOf returns the USER[:GROUP] as which a container runs.
func userOf(spec builtin.ContainerSpec, image imageConfig) string {
	return cmp.Or(spec.User, image.User, "0")
}

// resolveUser returns the numbers that USER[:GROUP] has in an image.
func resolveUser(image *os.Root, spec string) (uid, gid int, err error) {
	user, group, _ := strings.Cut(spec, ":")
	if entry := lookUpAccount(image, "etc/passwd", user); entry != nil {
		user, group = entry[2], cmp.Or(group, entry[3])
	}
	if entry := lookUpAccount(image, "etc/group", group); entry != nil {
		group = entry[2]
	}
	uid, badUser := strconv.Atoi(user)
	gid, badGroup := strconv.Atoi(cmp.Or(group, "0"))
	if badUser != nil || badGroup != nil {
		return 0, 0, fmt.Errorf("the image has no user %q", spec)
	}
	return uid, gid, nil
}

// lookUpAccount returns the fields of the line with a name or number, or nil.
func lookUpAccount(image *os.Root, file, key string) []string {
	if info, err := image.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > 1<<24 {
		return nil
	}
	text, _ := image.ReadFile(file)
	for line := range strings.SplitSeq(string(text), "\n") {
		if fields := strings.Split(line, ":"); len(fields) >= 4 && (fields[0] == key || fields[2] == key) {
			return fields
		}
	}
	return nil
}
