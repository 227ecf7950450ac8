package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// A host with a kernel of its own is User-Mode Linux inside an ordinary host of the
// lab, its chassis. The chassis gives it power, cables and the files to boot from, so
// that crashes, cuts and pauses work on it as on every other host. This file is the
// chassis; kernel_boot.go is process 1 under that kernel, and kernel_exec.go carries
// commands from the one to the other.

// DefaultKernel is the directory into which scripts/lab-kernel puts a kernel.
const DefaultKernel = "/opt/ha-lab-kernel"

// What a host with a kernel has. Memory and disks take room only as they are written.
const (
	kernelMemory = "768M"
	rootDiskSize = 8 << 30 // /dev/ubda: what the host changes of the machine's files
	dataDiskSize = 1 << 30 // /dev/ubdb: empty
)

// Files of the chassis.
const (
	chassisKernel  = "/run/kernel" // the kernel's directory
	chassisDisks   = "/run/disks"
	chassisSpec    = "/run/host.json"
	chassisBooted  = "/run/booted" // appears when the host takes commands
	chassisConsole = "/var/log/console.log"
)

// The service line joins chassis and kernel. It does not pass the switch, so commands
// and the power control work with all links cut.
const serviceLine = "lab"

var (
	servicePower    = netip.AddrPortFrom(netip.AddrFrom4([4]byte{169, 254, 77, 1}), 77) // the chassis
	serviceCommands = netip.AddrPortFrom(netip.AddrFrom4([4]byte{169, 254, 77, 2}), 77) // the kernel
)

// These times allow for a machine that is busy with much else.
const (
	kernelBootTimeout = 3 * time.Minute
	softdogTimeout    = 15 * time.Second
)

// kernelOf returns the directory of a host's kernel, or "" if it uses the machine's.
// A witness runs no services, and so needs none.
func (s Spec) kernelOf(host string) string {
	if host == Client && !s.KernelClient || s.Witness && host == NodeName(s.Nodes) {
		return ""
	}
	return s.Kernel
}

// CheckKernel tells why hosts cannot boot from the kernel in that directory.
func CheckKernel(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, "linux")); err != nil || !isDir(filepath.Join(dir, "modules")) {
		return fmt.Errorf("no kernel in %s: it must hold User-Mode Linux as 'linux', and 'modules'; 'scripts/lab-kernel %[1]s' of the source tree fetches them", dir)
	}
	if os.Getuid() != 0 {
		return errors.New("hosts with a kernel of their own need root: run 'ha lab' as root")
	}
	return nil
}

// Console is the file that holds what a host's own kernel has printed, in all its boots.
func (l *Lab) Console(host string) string {
	return filepath.Join(l.dir.host(host).layer("disk", filepath.Dir(chassisConsole)), filepath.Base(chassisConsole))
}

// awaitKernels waits until those of the hosts that boot a kernel take commands. The
// supervisor does not wait for that, because a host must be fenced while it boots, too.
func (l *Lab) awaitKernels(ctx context.Context, hosts ...string) error {
	ctx, cancel := context.WithTimeout(ctx, kernelBootTimeout)
	defer cancel()
	for _, host := range hosts {
		if l.Spec.kernelOf(host) == "" {
			continue
		}
		if err := l.Run(ctx, Command{Host: host, Args: []string{"true"}}); errors.Is(err, context.Canceled) {
			return err
		} else if err != nil {
			return fmt.Errorf("the kernel of %s does not boot; its console ends: %s", host, lastLines(l.Console(host), 5))
		}
	}
	return nil
}

// chassisFiles shows a chassis its kernel and its disks, and tells the kernel's first
// process which host it is.
func (m *mounter) chassisFiles(spec initSpec, dir hostDirectory) {
	m.MakeDirs(chassisKernel, chassisDisks, dir.sub("images"))
	m.bindReadOnly(spec.Kernel, chassisKernel)
	m.Bind(dir.sub("images"), chassisDisks)
	m.Link("/run/"+faceKernelInit, "/usr/sbin/ha")
	m.Link("/run/"+faceKernelReset, "/usr/sbin/ha")
	text, err := json.Marshal(spec)
	m.Do("describe the host", err)
	m.Write(chassisSpec, string(text), 0o600)
}

// startKernel boots the host's kernel. Its exit status is sent to the channel.
func (p *initProcess) startKernel(host hostID) (<-chan syscall.WaitStatus, error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return nil, err
	}
	defer null.Close()
	console, err := os.OpenFile(chassisConsole, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer console.Close()
	files := [3]uintptr{null.Fd(), console.Fd(), console.Fd()}
	if err := p.makeDisks(files); err != nil {
		return nil, fmt.Errorf("make its disks: %w", err)
	}
	if err := wireChassis(host); err != nil {
		return nil, fmt.Errorf("make its network cards: %w", err)
	}
	power, err := net.Listen("tcp", servicePower.String())
	if err != nil {
		return nil, err
	}
	go forward(power, "unix", defaultPowerSocket)
	pid, ended, err := p.start(commandRequest{
		Path: chassisKernel + "/linux", Args: kernelArguments(host), Dir: "/",
		Env: []string{"LD_LIBRARY_PATH=" + chassisKernel, "TMPDIR=/dev/shm"},
	}, files)
	if err != nil {
		return nil, err
	}
	pin(pid, host.Number)
	return ended, nil
}

// endWithKernel ends the chassis when its kernel exits.
func endWithKernel(ended <-chan syscall.WaitStatus) {
	how, status := unix.LINUX_REBOOT_CMD_POWER_OFF, <-ended
	if _, err := os.Stat(chassisBooted); err == nil && status != 0 {
		how = unix.LINUX_REBOOT_CMD_RESTART // It was reset, or has panicked.
	}
	_ = unix.Reboot(how) // This ends the process namespace of the chassis, and does not return.
}

// kernelResetMain is what a kernel becomes at a reset, when it runs its argv[0] again. A
// new kernel would find the network cards taken; this exit code reboots the chassis.
func kernelResetMain([]string) int { return 1 }

// pin keeps a kernel on the nth of the processors that it may use, counted in a circle.
// It takes turns with its processes at each system call, which costs more across processors.
func pin(pid, n int) {
	var allowed, one unix.CPUSet
	if unix.SchedGetaffinity(0, &allowed) != nil {
		return
	}
	var cpus []int
	for cpu := 0; len(cpus) < allowed.Count(); cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	one.Set(cpus[n%len(cpus)])
	_ = unix.SchedSetaffinity(pid, &one) // Without it the host is only slower.
}

func kernelArguments(host hostID) []string {
	args := []string{
		"/run/" + faceKernelReset,
		"mem=" + kernelMemory, "seccomp=auto", "uml_dir=/run/", "umid=uml",
		"rootfstype=hostfs", "rw", "init=/run/" + faceKernelInit,
		"ubd0=" + chassisDisks + "/root", "ubd1=" + chassisDisks + "/data",
		"con=null", "con0=null,fd:1", "ssl=null",
	}
	for link := range host.Links + 1 { // Card 0 is on the service line.
		mac := host.mac(link)
		// Without gro the card drops the large segments that other hosts send.
		args = append(args, fmt.Sprintf("vec%d:transport=tap,ifname=tap%[1]d,gro=1,mac=%s", link, net.HardwareAddr(mac[:])))
	}
	return args
}

// makeDisks makes the host's disks at its first boot.
func (p *initProcess) makeDisks(files [3]uintptr) error {
	const root, unformatted = chassisDisks + "/root", chassisDisks + "/new"
	if _, err := os.Stat(root); err == nil {
		return nil
	}
	for path, size := range map[string]int64{unformatted: rootDiskSize, chassisDisks + "/data": dataDiskSize} {
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, size)); err != nil {
			return err
		}
	}
	_, ended, err := p.start(commandRequest{Args: []string{"mkfs.ext4", "-qF", "-E", "lazy_journal_init=1", unformatted}}, files)
	if err != nil {
		return err
	}
	if status := <-ended; status != 0 {
		return fmt.Errorf("mkfs.ext4: %s", lastLines(chassisConsole, 2))
	}
	return os.Rename(unformatted, root)
}

// wireChassis makes a tap device for each card of the kernel.
func wireChassis(host hostID) error {
	if err := disableIPv6(); err != nil {
		return err
	}
	for link := range host.Links + 1 {
		tap := &netlink.Tuntap{LinkAttrs: netlink.NewLinkAttrs(), Mode: netlink.TUNTAP_MODE_TAP}
		tap.Name = fmt.Sprintf("tap%d", link)
		err := netlink.LinkAdd(tap)
		switch {
		case err != nil:
		case link == 0:
			err = configureCard(tap, netip.PrefixFrom(servicePower.Addr(), 30))
		default:
			err = passThrough(host, link, tap)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", tap.Name, err)
		}
	}
	return nil
}

// passThrough bridges a link of the chassis to a tap device. The chassis gives up its
// addresses there, which are the kernel's from now on.
func passThrough(host hostID, link int, tap netlink.Link) error {
	card, err := netlink.LinkByName(LinkInterface(link))
	if err != nil {
		return err
	}
	bridge, err := addBridge(fmt.Sprintf("bridge%d", link))
	if err != nil {
		return err
	}
	other := host.mac(link)
	other[2] = 1
	return errors.Join(
		netlink.AddrDel(card, interfaceAddress(host.prefix4(link))),
		netlink.LinkSetHardwareAddr(card, other[:]),
		netlink.LinkSetMaster(card, bridge),
		netlink.LinkSetMaster(tap, bridge),
		netlink.LinkSetUp(tap),
	)
}

// configureCard gives an interface of the caller its addresses, and sets it up.
func configureCard(card netlink.Link, prefixes ...netip.Prefix) error {
	for _, prefix := range prefixes {
		err := netlink.AddrAdd(card, interfaceAddress(prefix))
		if err != nil && !errors.Is(err, syscall.EOPNOTSUPP) { // A kernel may lack IPv6.
			return fmt.Errorf("add %s: %w", prefix, err)
		}
	}
	return netlink.LinkSetUp(card)
}
