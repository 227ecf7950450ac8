package lab

import (
	"context"
	_ "embed"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
)

// VMPrograms are what the machine needs for guests on its hosts.
var VMPrograms = []string{"/usr/sbin/libvirtd", "/usr/bin/virsh", "/usr/bin/qemu-system-x86_64", "/usr/bin/nasm"}

// ConfigureLibvirt adapts a host's libvirt to the lab, and does not start it. Hosts have no KVM,
// cannot delegate all cgroup controllers, and share their machine's hardware UUID.
func (l *Lab) ConfigureLibvirt(ctx context.Context, host string) error {
	_, err := l.Shell(ctx, host, `mkdir -p /etc/libvirt /var/log/libvirt
rm -f /etc/libvirt/qemu/networks/autostart/*
cat >/etc/libvirt/libvirtd.conf <<END
auth_unix_rw = "none"
auth_unix_ro = "none"
host_uuid = "$(cat /proc/sys/kernel/random/uuid)"
END
cat >/etc/libvirt/qemu.conf <<END
user = "root"
group = "root"
swtpm_user = "root"
swtpm_group = "root"
security_driver = "none"
dynamic_ownership = 0
remember_owner = 0
namespaces = []
cgroup_controllers = []
stdio_handler = "file"
END`)
	return err
}

//go:embed vm_guest.asm
var vmProgram string

// VM is a test guest whose disk and definition are on the shared disk. It writes to its disk a
// hundred times a second, and notices any other writer. QEMU's image lock is off, because it would
// hide a double start that a SAN would allow.
type VM struct {
	Name  string
	Image string // its disk, as hosts see it
	XML   string // its definition, as hosts see it
	image string // its disk on the machine
}

// The sectors of a VM's disk.
const (
	vmCounters = 512 * (iota + 1)
	vmConflict
	vmCommand
)

// NewVM creates a guest's disk and definition.
func (l *Lab) NewVM(ctx context.Context, name string) (*VM, error) {
	v := &VM{Name: name, Image: filepath.Join(SharedDisk, name+".img"), XML: filepath.Join(SharedDisk, name+".xml"), image: filepath.Join(l.SharedDir(), name+".img")}
	if err := l.WriteFile(ctx, Client, v.Image+".asm", vmProgram); err != nil {
		return nil, err
	}
	if _, err := l.Shell(ctx, Client, fmt.Sprintf("nasm -o %[1]s %[1]s.asm; truncate -s 1M %[1]s", v.Image)); err != nil {
		return nil, fmt.Errorf("assemble the guest: %w", err)
	}
	return v, l.WriteFile(ctx, Client, v.XML, fmt.Sprintf(`<domain type="qemu">
  <name>%s</name>
  <uuid>%08x-0000-4000-8000-000000000000</uuid>
  <memory unit="MiB">32</memory>
  <os><type arch="x86_64" machine="pc">hvm</type></os>
  <features><acpi/></features>
  <on_crash>preserve</on_crash>
  <devices>
    <disk type="file">
      <driver type="raw" cache="writeback" error_policy="stop"/>
      <source file="%s"/>
      <target dev="vda" bus="virtio"/>
      <shareable/>
    </disk>
    <controller type="usb" model="none"/>
    <memballoon model="none"/>
    <panic model="isa"/>
    <watchdog model="ib700" action="reset"/>
  </devices>
</domain>
`, name, crc32.ChecksumIEEE([]byte(name)), v.Image))
}

// Resource returns the guest's block for the configuration, with more parameters if given.
// libvirt takes the lab's shared disk for a local one.
func (v *VM) Resource(params ...string) string {
	return fmt.Sprintf("resource %q {\n  agent = \"ha:vm\"\n  params = {\n    definition = file(%q)\n    migration_unsafe = true\n    %s\n  }\n}\n", v.Name, v.XML, strings.Join(params, "\n    "))
}

// VMDisk is what a guest has written.
type VMDisk struct {
	Ticks, Boots uint32
	Shutdowns    uint32 // in answer to the power button
	// Conflict: two instances have run at once, or one from memory that was older than the disk.
	Conflict bool
}

// Disk reads the guest's disk.
func (v *VM) Disk() (VMDisk, error) {
	file, err := os.Open(v.image)
	if err != nil {
		return VMDisk{}, err
	}
	defer file.Close()
	var data [vmCommand]byte
	_, err = file.ReadAt(data[:], 0)
	word := func(at int) uint32 { return binary.LittleEndian.Uint32(data[at:]) }
	return VMDisk{Ticks: word(vmCounters), Boots: word(vmCounters + 4), Shutdowns: word(vmCounters + 8), Conflict: word(vmConflict) != 0}, err
}

// VMCommand changes a guest's behaviour.
type VMCommand byte

const (
	VMIgnorePowerButton VMCommand = 'i' // from now on, also after a boot
	VMPanic             VMCommand = 'p'
	VMHang              VMCommand = 'w' // until its watchdog resets it
)

// Tell gives the guest a command.
func (v *VM) Tell(c VMCommand) error {
	file, err := os.OpenFile(v.image, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteAt([]byte{byte(c)}, vmCommand)
	return err
}
