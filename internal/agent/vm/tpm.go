package vm

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/digitalocean/go-libvirt"
	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/host/atomicfile"
)

// libvirt deletes the state of an emulated TPM when it forgets the guest, which for a transient one
// is at every stop, unless the TPM has the attribute persistent_state.

const (
	tpmDirectory         = "/var/lib/libvirt/swtpm"
	definitionsDirectory = "/etc/libvirt/qemu"
)

// withPersistentTPM returns a definition whose TPM has that attribute.
func withPersistentTPM(definition string) (string, error) {
	return replaceElements(definition, "domain/devices/tpm/backend", func(e element) string {
		if e.attribute("type") != "emulator" || e.attribute("persistent_state") == "yes" {
			return e.text
		}
		return e.with("persistent_state", "yes")
	})
}

// holdTPM protects the TPM of a guest that was started without the attribute, by hand or by version
// 0.5. It cannot be added while the guest runs, so the guest is defined in libvirt until its stop.
func (s *session) holdTPM(uuid, resource, live string) error {
	if kept, err := withPersistentTPM(live); err != nil || kept == live {
		return err
	}
	if persistent, err := s.DomainIsPersistent(domainOf(uuid)); err != nil || persistent != 0 {
		return err
	}
	definition, err := s.DomainGetXMLDesc(domainOf(uuid), libvirt.DomainXMLSecure)
	if err == nil {
		definition, err = withPersistentTPM(definition)
	}
	if err == nil {
		definition, err = withMark(definition, mark{Resource: resource, HoldsTPM: true})
	}
	if err == nil {
		_, err = s.DomainDefineXML(definition)
	}
	return err
}

// releaseTPM removes the definition that holdTPM has made, once the guest has no process. One that
// stays does no harm, and the next stop or probe tries again.
func (a *Agent) releaseTPM(ctx context.Context, resource string) {
	paths, _ := filepath.Glob(definitionsDirectory + "/*.xml") // the pattern is valid
	for _, path := range paths {
		var defined markedDomain
		text, _ := os.ReadFile(path)
		if m := &defined.Metadata.Mark; xml.Unmarshal(text, &defined) != nil || !m.HoldsTPM || m.Resource != resource {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, stopPatience)
		err := a.ask(limited, func(s *session) error {
			if !s.awaitInactive(defined.UUID) { // it would become transient again
				return errNotResponding
			}
			const asIfTransient = libvirt.DomainUndefineKeepNvram | libvirt.DomainUndefineSnapshotsMetadata | libvirt.DomainUndefineCheckpointsMetadata
			return s.DomainUndefineFlags(domainOf(defined.UUID), asIfTransient)
		})
		if cancel(); err != nil {
			a.host.Log.Warn("a stopped guest stays defined in libvirt", "resource", resource, "error", err)
		}
	}
}

// sharesTPMs reports whether the states are on one of the file systems that libvirt takes for shared.
func sharesTPMs() bool {
	const gfs2, gpfs = 0x01161970, 0x47504653
	var info unix.Statfs_t
	var dir unix.Stat_t
	if unix.Statfs(tpmDirectory, &info) != nil || unix.Stat(tpmDirectory, &dir) != nil {
		return false
	}
	if info.Type == unix.FUSE_SUPER_MAGIC {
		mounts, _ := os.ReadFile("/proc/self/mountinfo")
		return regexp.MustCompile(fmt.Sprintf(`(?m)^\d+ \d+ %d:%d .* - fuse\.(glusterfs|quobyte) `, unix.Major(dir.Dev), unix.Minor(dir.Dev))).Match(mounts)
	}
	return slices.Contains([]uint32{
		unix.NFS_SUPER_MAGIC, unix.OCFS2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, gfs2, gpfs,
	}, uint32(info.Type))
}

// checkTPM remarks on a TPM that another node would not have.
func checkTPM(ctx context.Context, domain *builtin.Domain) []cluster.AgentProblem {
	if domain.TPM.Type != "emulator" || domain.TPM.Source != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storagePatience)
	defer cancel()
	if shared, answered := plugin.Within(ctx, sharesTPMs); shared || !answered {
		return nil
	}
	return []cluster.AgentProblem{{Parameter: "definition", Remark: true,
		Text: "the state of its TPM stays on its node: after a failover the guest lacks the keys that are sealed in it",
		Hint: "mount shared storage on " + tpmDirectory + ", unless a resource that starts earlier does"}}
}

// anyUUID is the pattern that matches the state of every guest, but no copy.
const anyUUID = "????????-????-????-????-????????????"

// saveTPMs copies the state that an arriving guest is about to overwrite. If the guest has left this
// node by a failover, it brings a new TPM, and the one here is the only one with its keys.
func saveTPMs(uuid string) error {
	if sharesTPMs() {
		return nil
	}
	files, _ := filepath.Glob(filepath.Join(tpmDirectory, uuid, "*/*.permall")) // the pattern is valid
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil {
			return err
		}
		state := filepath.Dir(filepath.Dir(file))
		if err := copyOnce(state, state+info.ModTime().UTC().Format(".saved-20060102T150405Z")); err != nil {
			return fmt.Errorf("copy %s: %w", state, err)
		}
	}
	return nil
}

// copyOnce copies a directory unless the copy exists. That gets its name only when it is complete on disk.
func copyOnce(from, to string) error {
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	partial, err := os.MkdirTemp(filepath.Dir(to), ".partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(from)); err != nil {
		return err
	}
	if err := filepath.WalkDir(partial, func(path string, _ fs.DirEntry, err error) error { return errors.Join(err, atomicfile.Sync(path)) }); err != nil {
		return err
	}
	if err := os.Rename(partial, to); err != nil && !errors.Is(err, fs.ErrExist) { // another arrival was faster
		return err
	}
	return atomicfile.Sync(filepath.Dir(to))
}
