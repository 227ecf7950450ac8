package acceptance

import (
	"testing"
	"time"

	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/tier"
)

func TestVirtualMachine(t *testing.T) {
	tier.CI(t)
	labtest.NeedPrograms(t, append(lab.VMPrograms, "qemu-nbd")...)
	t.Parallel()
	l := labtest.UpWithSystemd(t, lab.Spec{Nodes: 2, Links: 1})
	v, err := l.NewVM(t.Context(), "mail")
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range l.Nodes() {
		if err := l.ConfigureLibvirt(t.Context(), host); err != nil {
			t.Fatal(err)
		}
	}
	// What the reader has beforehand: a guest on host1 whose disk is on the network.
	labtest.Serve(t, l, lab.Client, "qemu-nbd", "--format=raw", "--persistent", "--shared=0", v.Image)
	labtest.Shell(t, l, "host1", `systemctl start libvirtd
sed -i 's|<disk type="file">|<disk type="network">|; /<shareable/d
	s|<source .*|<source protocol="nbd"><host name="10.77.1.254"/></source>|' `+v.XML+`
virsh define `+v.XML+`; rm `+v.XML)

	Follow(t, l, "vm.md")
	writes := func(what string, boots uint32) {
		t.Helper()
		before, _ := v.Disk()
		labtest.Eventually(t, 2*time.Minute, what, func() bool {
			d, err := v.Disk()
			if err != nil || d.Conflict || d.Boots > boots {
				t.Fatalf("the guest's disk: %+v, %v", d, err)
			}
			return d.Boots == boots && d.Ticks > before.Ticks
		})
	}
	writes("the guest has survived its migrations", 1)
	labtest.Shell(t, l, "host1", "virsh domstate mail | grep running; sync")
	if err := l.Crash("host1"); err != nil {
		t.Fatal(err)
	}
	writes("the guest is restarted", 2)
}
