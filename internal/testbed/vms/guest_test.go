package vms

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"

	"linuxha/internal/testbed/lab"
)

const (
	image      = "/opt/ha-lab-image"
	sharedDisk = "/tmp/shared.disk" // on the client; /dev/vdb in both guests
	blankDisk  = "/dev/vdc"         // each guest has its own
)

// prepareHypervisor bridges the guests to the lab's network.
const prepareHypervisor = `
ip link add guests address 52:54:00:00:00:fe up type bridge mcast_snooping 0
ip address flush link1
ip link set link1 master guests
ip address add 10.77.1.254/24 dev guests
for guest in vm1 vm2; do
	ip tuntap add $guest mode tap
	ip link set $guest master guests up
	qemu-img create -q -f qcow2 -F raw -b ` + image + `/disk /tmp/$guest.disk
	truncate -s 128M /tmp/$guest.blank
done
truncate -s 256M ` + sharedDisk + `
install -D -m 600 /dev/stdin /root/.ssh/config <<END
IdentityFile ` + image + `/key
IdentitiesOnly yes
BatchMode yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel error
KexAlgorithms curve25519-sha256
ConnectTimeout 30
ServerAliveInterval 10
ServerAliveCountMax 9
ControlMaster auto
ControlPath /run/%n.ssh
ControlPersist yes
Host vm1
	HostName 10.77.1.11
Host vm2
	HostName 10.77.1.12
END`

// guests are the names of the virtual machines, and of their nodes.
var guests = []string{"vm1", "vm2"}

func peerOf(guest string) string {
	if guest == guests[0] {
		return guests[1]
	}
	return guests[0]
}

// hasKVM also asks the CPU: without its support, a /dev/kvm may open and yet boot no ordinary kernel.
func hasKVM() bool {
	cpus, _ := os.ReadFile("/proc/cpuinfo")
	if !regexp.MustCompile(`\b(vmx|svm)\b`).Match(cpus) {
		return false
	}
	device, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	device.Close()
	return true
}

// emulationOptions spare the kernel work that is slow without KVM. They also state the frequency of
// the TSC: its calibration fails on a busy machine, and the other clocks are slow to read.
func emulationOptions() string {
	options := " mitigations=off init_on_alloc=0 cryptomgr.notests no_timer_check norandmaps highres=off i8042.nokbd i8042.noaux"
	cpus, _ := os.ReadFile("/proc/cpuinfo")
	varies, _ := os.Stat("/sys/devices/system/cpu/cpu0/cpufreq")
	if mhz := regexp.MustCompile(`cpu MHz\s*: (\d+)\.(\d{3})`).FindSubmatch(cpus); mhz != nil && varies == nil {
		options += fmt.Sprintf(" tsc=reliable tsc_early_khz=%s%s", mhz[1], mhz[2])
	}
	return options
}

func (c *cluster) qemuCommand(guest string) []string {
	cpu := "-accel kvm -cpu host"
	kernel := "root=/dev/vda console=ttyS0 quiet net.ifnames=0 systemd.hostname=" + guest + " " + c.kernelOptions
	if !hasKVM() {
		cpu = "-accel tcg"
		kernel += emulationOptions()
	}
	// The guests agree on the shared disk, because both use the machine's page cache.
	args := strings.Fields(fmt.Sprintf(`qemu-system-x86_64 -nodefaults -display none -m 1024 %[1]s
		-kernel %[2]s/vmlinux -initrd %[2]s/initrd -pidfile /run/%[3]s.pid -serial file:/tmp/%[3]s.console
		-drive if=virtio,file=/tmp/%[3]s.disk
		-drive if=virtio,file=%[4]s,format=raw,file.locking=off
		-drive if=virtio,file=/tmp/%[3]s.blank,format=raw
		-netdev tap,id=net,ifname=%[3]s,script=no,downscript=no
		-device virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:0%[5]s -device virtio-rng-pci`,
		cpu, image, guest, sharedDisk, strings.TrimPrefix(guest, "vm")))
	if !c.reboots {
		args = append(args, "-no-reboot")
	}
	return append(args, "-append", kernel)
}

// powerOn returns when the guests have booted.
func (c *cluster) powerOn(names ...string) {
	c.t.Helper()
	c.logf("power on %v", names)
	for _, guest := range names {
		c.try(lab.Client, "ssh -O exit "+guest) // the connection to its previous boot, if any
		power, off := context.WithCancelCause(context.Background())
		c.power[guest] = power
		go func() {
			_, stderr, err := c.lab.Output(power, lab.Client, c.qemuCommand(guest)...)
			off(fmt.Errorf("QEMU has exited: %v %s", err, stderr))
		}()
	}
	for _, guest := range names {
		c.until(guest, "systemctl is-system-running --wait | grep -E 'running|degraded'")
	}
}

// cutPower loses all that the guests have not written to their disks.
func (c *cluster) cutPower(names ...string) {
	c.t.Helper()
	command := "kill -KILL"
	for _, guest := range names {
		command += " $(cat /run/" + guest + ".pid)"
	}
	c.run(lab.Client, command)
	for _, guest := range names {
		<-c.power[guest].Done()
		delete(c.power, guest)
	}
}

// console returns what a guest has printed since it was powered on.
func (c *cluster) console(guest string) string {
	text, _ := os.ReadFile(c.lab.HostDir(lab.Client, "tmp", guest+".console")) // empty until QEMU runs
	return string(text)
}
