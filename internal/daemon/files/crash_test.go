package files

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"linuxha/client"
)

// A copy of the host is taken at each step of a push, and of the undo of one, and then booted.
func TestACrashAtEachStep(t *testing.T) {
	t.Parallel()
	for _, last := range []string{"v1", "invalid-on-b"} {
		r, a, b, c := newRig(t)
		c.down = true
		a.sh(oldFiles)
		r.must(a.push())
		a.sh(newFiles + "; echo " + last + " >main")
		listings := map[uint64]string{1: b.listing(), 2: a.listing()}
		images, steps := t.TempDir(), 0
		b.step = func() {
			b.sh(fmt.Sprintf("cp -a ../.. %s/%d", images, steps))
			steps++
		}
		if err := a.push(); (err == nil) != (last == "v1") || steps < 30 {
			t.Fatalf("%d steps: %v", steps, err)
		}
		for step := range steps {
			booted := r.boot("b", fmt.Sprint(images, "/", step))
			release, err := booted.Hold(t.Context(), "web")
			r.must(err)
			release()
			stored, err := booted.set("site").committed()
			r.must(err)
			r.have(listings[stored.Version.Number], booted)
			if last == "v1" && stored.Version.Number == 1 {
				booted.inspect(t.Context(), outlook{block: r.state.Config.Files[0], newest: a.set("site").record.Load().Version, source: "a"})
				r.have(listings[2], booted)
			}
		}
	}
}

func TestTheSenderIsLostAtEachStep(t *testing.T) {
	t.Parallel()
	outcomes := map[bool]int{}
	for limit, steps := 1, 1; limit <= steps; limit++ {
		r, a, b, c := newRig(t)
		want := b.listing()
		a.sh("echo v1 >main; echo 1 >second")
		ctx, cut := context.WithCancel(t.Context())
		image := t.TempDir() + "/a"
		steps = 0
		a.step = func() {
			if steps++; steps == limit {
				a.sh("cp -a ../.. " + image)
				cut()
				r.serving.Wait()
			}
		}
		r.onStep = func(client.FilesUpdate) { a.step() }
		a.request(ctx, client.FilesRequest{Action: client.FilesPush})
		if cut(); steps < limit {
			break
		}
		steps++
		r.hosts["a"] = r.boot("a", image)
		r.watch()
		committed := r.state.Member("a").Files("site").Version.Number == 1
		if outcomes[committed]++; committed {
			want = a.listing()
		}
		r.have(want, b, c)
		r.have(a.listing(), r.hosts["a"])
	}
	if len(outcomes) != 2 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

func TestTheDiskFillsAtEachStep(t *testing.T) {
	t.Parallel()
	if !hasOwnMounts(t) {
		return
	}
	r, a, b, c := newRig(t)
	c.down = true
	r.must(syscall.Mount("tmpfs", b.Root, "tmpfs", 0, "size=64m"))
	defer syscall.Unmount(b.Root, syscall.MNT_DETACH)
	resize := func(bytes int64) {
		if err := syscall.Mount("", b.Root, "", syscall.MS_REMOUNT, fmt.Sprint("size=", bytes)); err != nil {
			t.Error(err)
		}
	}
	r.must(os.Mkdir(b.Root+"/etc", 0o755))
	r.must(a.push())
	outcomes := map[bool]int{}
	for _, text := range []string{"v1", "invalid-on-b"} {
		for limit := range 20 {
			want, steps := b.listing(), 0
			a.sh(fmt.Sprintf("echo %s >main; echo %[1]s %d | tee one >two", text, limit))
			b.step = func() {
				var disk syscall.Statfs_t
				if steps++; steps == limit && syscall.Statfs(b.Root, &disk) == nil {
					resize(int64(disk.Blocks-disk.Bfree) * int64(disk.Bsize))
				}
			}
			err := a.push()
			if err == nil {
				want = a.listing()
			} else if text == "v1" {
				r.fails(err, "no space left")
			}
			if r.have(want, b); text == "v1" {
				outcomes[err == nil]++
			}
			resize(64 << 20)
		}
	}
	if resize(reserve); len(outcomes) != 2 {
		t.Errorf("outcomes: %v", outcomes)
	}
	r.fails(a.push(), "of free space")
}

func TestAnUndoOnAFullDiskLeavesARepairInPlace(t *testing.T) {
	t.Parallel()
	if !hasOwnMounts(t) {
		return
	}
	r, a, b, _ := newRig(t)
	r.deploy("echo old >other")
	r.must(syscall.Mount("tmpfs", b.Dir, "tmpfs", 0, "size=64m"))
	defer syscall.Unmount(b.Dir, syscall.MNT_DETACH)
	a.sh("echo invalid-on-c >main; echo new >other")
	r.onStep = func(u client.FilesUpdate) {
		if u.Node == "c" && u.Step == "staging" {
			b.sh("echo repair >other; mount -o remount,size=1m " + b.Dir)
		}
	}
	r.fails(a.push(), "invalid")
	b.prints("cat main other "+saved+"other", "v0\nrepair\nold")
}

// hasOwnMounts repeats a test in a mount namespace, and is true only there.
func hasOwnMounts(t *testing.T) bool {
	if os.Getenv("OWN_MOUNTS") == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env, cmd.SysProcAttr = append(os.Environ(), "OWN_MOUNTS=1"), &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
		if out, err := cmd.CombinedOutput(); cmd.Process == nil {
			t.Skip("cannot make a mount namespace: ", err)
		} else if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return false
	}
	return true
}
