package files

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"linuxha/client"
)

func needTool(t *testing.T, name string) {
	if _, err := exec.LookPath(name); err != nil {
		t.Skip(name, "is not installed: scripts/test-deps")
	}
}

func aclOf(name string) string { return "getfacl -cE " + name + " | xargs" }

func TestAReplacedFileKeepsItsACL(t *testing.T) {
	t.Parallel()
	needTool(t, "setfacl")
	const grant = "setfacl -m u:nobody:r main"
	const granted = "user::rw- user:nobody:r-- group::--- mask::r-- other::---"
	for name, c := range map[string]struct {
		sender, receiver, want string
		warns                  bool
	}{
		"on both":            {grant, grant, granted, false},
		"on the receiver":    {"true", grant, granted, true},
		"on the sender":      {grant, "true", "user::rw- group::--- other::---", true},
		"on the directory":   {"true", "setfacl -dm u:nobody:r .", "user::rw- group::--- other::---", true},
		"the mask must grow": {"chmod 660 main", "setfacl -m u:nobody:rw,m::r main", "user::rw- user:nobody:r-- group::rw- mask::rw- other::---", true},
		"the group loses":    {grant, "chmod 640 main; " + grant, granted, false},
	} {
		t.Run(name, func(t *testing.T) {
			r, a, b, _ := newRig(t)
			a.sh("echo v1 >main; chmod 600 main; " + c.sender)
			b.sh("chmod 600 main; " + c.receiver)
			plan, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush})
			r.must(err)
			b.prints("cat main; "+aclOf("main"), "v1\n"+c.want)
			if r.watch(); b.reported().Digest != a.reported().Digest || (plan.Nodes[0].Warnings != nil) != c.warns {
				t.Errorf("b reports %+v after %+v", b.reported(), plan)
			}
		})
	}
}

func TestNewFilesGetTheSendersACL(t *testing.T) {
	t.Parallel()
	needTool(t, "setfacl")
	r, a, b, _ := newRig(t)
	b.sh("setfacl -dm u:daemon:rwx .")
	r.watch()
	a.sh("mkdir -m 700 keys; touch plain; setfacl -m u:nobody:x,d:g:daemon:r,d:u:4711:r keys; touch keys/key")
	r.must(a.push())
	all := aclOf("plain keys keys/key")
	b.prints(all, a.sh(all))

	r.deploy("setfacl -x g:daemon keys/key")
	d := r.join("d")
	r.watch()
	d.prints(all, a.sh(all))

	before := b.sh(all)
	a.sh("rm -r keys; echo invalid-on-c >main")
	r.fails(a.push(), "invalid")
	b.prints(all, before)
}

func TestAReplacedFileKeepsItsCapabilitiesAndLabel(t *testing.T) {
	t.Parallel()
	needTool(t, "setcap")
	r, a, b, c := newRig(t)
	const label = "system_u:object_r:cert_t:s0\x00"
	if err := syscall.Setxattr(b.Root+"/etc/site/main", "security.selinux", []byte(label), 0); err != nil || os.Getuid() != 0 {
		t.Skip("needs root, and a file system with labels: ", err)
	}
	b.sh("setcap cap_net_bind_service=ep main")
	a.sh("echo v1 >main; setcap cap_kill=ep main")
	r.must(a.push())
	b.prints("cat main; getcap main", "v1\nmain cap_net_bind_service=ep")
	c.prints("getcap main", "")
	got := make([]byte, len(label))
	if _, err := syscall.Getxattr(b.Root+"/etc/site/main", "security.selinux", got); string(got) != label {
		t.Errorf("the label is %q: %v", got, err)
	}
}

func TestWarningsOfHardLinksAndBindMounts(t *testing.T) {
	t.Parallel()
	if !hasOwnMounts(t) {
		return
	}
	r, a, b, c := newRig(t)
	b.sh("ln main ../other-name")
	c.sh("touch ../mounted; mount --bind main ../mounted")
	defer c.sh("umount ../mounted")
	for round := range 2 { // the first push ends the hard link, but not the mount
		a.sh(fmt.Sprint("echo ", round, " >main"))
		plan, err := a.request(t.Context(), client.FilesRequest{Action: client.FilesPush})
		r.must(err)
		onB, onC := fmt.Sprint(plan.Nodes[0].Warnings), fmt.Sprint(plan.Nodes[1].Warnings)
		if strings.Contains(onB, "hard link") != (round == 0) || strings.Contains(onB, "mount") || !strings.Contains(onC, "main: a bind mount") {
			t.Errorf("push %d: %s, %s", round, onB, onC)
		}
	}
}
