package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// chassisRun is where a host with a kernel of its own sees /run of its chassis.
const chassisRun = "/run/lab/chassis"

// kernelInitMain is process 1 under a host's own kernel. What it prints goes to the
// console.
func kernelInitMain([]string) int {
	text, err := os.ReadFile(chassisSpec)
	var spec initSpec
	if os.Getpid() != 1 || err != nil || json.Unmarshal(text, &spec) != nil {
		fmt.Fprintln(os.Stderr, faceKernelInit+" is started by 'ha lab up --kernel'")
		return 2
	}
	// They are caught and dropped, since programs would inherit that they are ignored.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	fmt.Fprintln(os.Stderr, runKernelHost(spec))
	_ = unix.Reboot(unix.LINUX_REBOOT_CMD_POWER_OFF) // If it fails, the kernel panics at our end.
	return 1
}

// runKernelHost boots the host and runs commands; it returns only when that fails.
func runKernelHost(spec initSpec) error {
	os.Clearenv() // It holds the kernel's command line.
	for name, value := range map[string]string{"PATH": hostPath, "HOME": "/root", "LANG": "C.UTF-8"} {
		os.Setenv(name, value)
	}
	if err := mountKernelRoot(spec); err != nil {
		return err
	}
	if err := configureCards(spec.hostID); err != nil {
		return fmt.Errorf("configure the network: %w", err)
	}
	if err := loadSoftdog(); err != nil {
		return err
	}
	if spec.Systemd {
		return bootSystemd(spec.Name)
	}
	// Services expect their directories in /run. Where the machine has no systemd, or
	// one of its rules fails, the host is still of use.
	_ = exec.Command("systemd-tmpfiles", "--create", "--prefix=/run").Run()
	return serveKernelHost(spec.Name, (*initProcess).startDaemon)
}

// serveKernelHost runs the commands that the chassis passes on, once boot has succeeded.
// It returns only when that fails.
func serveKernelHost(name string, boot func(*initProcess) error) error {
	power, err := net.Listen("unix", defaultPowerSocket)
	if err != nil {
		return err
	}
	go forward(power, "tcp", servicePower.String())
	commands, err := net.Listen("tcp", serviceCommands.String())
	if err != nil {
		return err
	}
	host := &initProcess{name: name, children: map[int]chan syscall.WaitStatus{}}
	go host.reap()
	if err := boot(host); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(chassisRun, filepath.Base(chassisBooted)), nil, 0o644); err != nil {
		return err
	}
	for {
		conn, err := commands.Accept()
		if err != nil {
			return err
		}
		go host.serveRemote(conn)
	}
}

// mountKernelRoot lays the host's first disk over the files of the chassis, from which
// the kernel has booted. So a power cut loses what was not synced, as on a real host.
func mountKernelRoot(spec initSpec) error {
	const disk, root, log = "/tmp/disk", "/tmp/root", "/var/log/ha.log"
	m := &mounter{}
	m.Do("set the host name", unix.Sethostname([]byte(spec.Name)))
	m.Do("load the overlay file system", loadOverlay())
	m.Mount("tmpfs", "/tmp", "tmpfs", 0, "")
	m.MakeDirs(disk, root, "/tmp/dev")
	m.Mount("devtmpfs", "/tmp/dev", "devtmpfs", 0, "")
	m.Mount("/tmp/dev/ubda", disk, "ext4", unix.MS_NOATIME, "noinit_itable")
	m.MakeDirs(disk+"/upper", disk+"/work")
	m.Mount("overlay", root, "overlay", unix.MS_NOATIME, "lowerdir=/,upperdir="+disk+"/upper,workdir="+disk+"/work")
	for _, fs := range []struct{ path, kind, options string }{
		{"/proc", "proc", ""}, {"/sys", "sysfs", ""}, {"/sys/fs/cgroup", "cgroup2", ""},
		{"/dev", "devtmpfs", ""}, {"/dev/pts", "devpts", "gid=5,mode=620"}, {"/dev/shm", "tmpfs", ""},
		{"/run", "tmpfs", "mode=755"}, {"/run/lock", "tmpfs", ""}, {"/tmp", "tmpfs", ""},
	} {
		m.MakeDirs(root + fs.path)
		m.Mount(fs.kind, root+fs.path, fs.kind, 0, fs.options)
	}
	for source, target := range map[string]string{chassisKernel + "/modules": "/lib/modules", "/run": chassisRun, SharedDisk: SharedDisk} {
		m.MakeDirs(root + target)
		m.Bind(source, root+target)
	}
	// The daemon's log stays outside, where it can be read after a crash.
	if _, err := os.Stat(log); err != nil {
		m.Write(log, "", 0o644)
	}
	m.Bind(log, root+log)
	m.Do("enter the root", os.Chdir(root))
	m.Mount(".", "/", "", unix.MS_MOVE, "")
	m.Do("change the root", unix.Chroot("."))
	for name, target := range map[string]string{"fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"} {
		m.Link("/dev/"+name, target)
	}
	m.bootID(spec.BootID)
	return m.Err
}

// loadOverlay loads the one module that is needed before modprobe can find any.
func loadOverlay() error {
	found, err := filepath.Glob(chassisKernel + "/modules/*/kernel/fs/overlayfs/overlay.ko")
	if err != nil || len(found) == 0 {
		return err // It may be built in.
	}
	module, err := os.ReadFile(found[0])
	if err != nil {
		return err
	}
	return unix.InitModule(module, "")
}

// loadSoftdog makes the kernel's softdog the host's watchdog, in place of a device of
// User-Mode Linux that needs a helper outside.
func loadSoftdog() error {
	if said, err := exec.Command("modprobe", "softdog", "nowayout=0").CombinedOutput(); err != nil {
		return fmt.Errorf("load softdog: %w: %s", err, said)
	}
	found, err := filepath.Glob(hostWatchdog + "[0-9]")
	if err != nil || len(found) == 0 {
		return errors.New("load softdog: it has made no device")
	}
	m := &mounter{}
	m.Link(hostWatchdog, found[len(found)-1])
	return m.Err
}

// configureCards gives the kernel's cards the names and addresses that every host of a
// lab has.
func configureCards(host hostID) error {
	configure := func(old, name string, prefixes ...netip.Prefix) error {
		card, err := netlink.LinkByName(old)
		if err != nil {
			return fmt.Errorf("%s: %w", old, err)
		}
		return errors.Join(netlink.LinkSetName(card, name), configureCard(card, prefixes...))
	}
	err := errors.Join(configure("lo", "lo"), configure("vec0", serviceLine, netip.PrefixFrom(serviceCommands.Addr(), 30)))
	for link := 1; link <= host.Links && err == nil; link++ {
		err = configure(fmt.Sprintf("vec%d", link), LinkInterface(link), host.prefix4(link), host.prefix6(link))
	}
	return err
}
