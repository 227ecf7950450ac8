package lab

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// host is one host as its power supply sees it.
type host struct {
	hostID
	lab *supervisor
	dir hostDirectory

	mu      sync.Mutex     // one change of power or wiring at a time
	cables  map[int]*cable // by link
	running *machine       // nil while the power is off
	paused  bool
	boots   int
	lastErr error       // of the last power-on
	restart *time.Timer // powers it on again after a reboot; nil: none is due
	resets  int         // by its watchdog
	loads   []load

	fenced       atomic.Int32 // how often the fence device has switched it off or reset it
	claimFault   atomic.Pointer[Fault]
	deviceFailed atomic.Bool // see Lab.FailFence
	blackout     atomic.Bool // see Lab.Blackout
	io           ioFaults
}

// machine is a host that is on.
type machine struct {
	init    *exec.Cmd
	pidfd   int
	control *net.UnixConn // to the init process
	replies *bufio.Reader
	wiring  *wiring
	bootID  string
	dog     *watchdog
	bitten  bool          // the watchdog has run out; written before ended is closed
	ended   chan struct{} // closed when the init process, and so every process, has ended
}

// bootTimeout bounds the time from power-on to a host that takes commands.
const bootTimeout = 20 * time.Second

func newHost(lab *supervisor, id hostID) *host {
	h := &host{hostID: id, lab: lab, dir: lab.dir.host(id.Name), cables: map[int]*cable{}}
	for _, link := range id.links() {
		h.cables[link] = &cable{deafTo: map[string][6]byte{}}
	}
	return h
}

// powerOn boots the host; a host that is on stays as it is.
func (h *host) powerOn() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cancelRestart()
	if h.running != nil {
		return nil
	}
	h.lastErr = h.boot()
	return h.lastErr
}

// switchOn is powerOn that takes the lab's boot time, and does not wait for its end.
func (h *host) switchOn() error {
	h.blackout.Store(false)
	if h.lab.spec.BootTime == 0 {
		return h.powerOn()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running == nil && h.restart == nil {
		h.scheduleRestart()
	}
	return nil
}

// booting reports whether the host has power and runs nothing yet.
func (h *host) booting() bool { return h.lab.spec.BootTime > 0 && h.restart != nil }

func (h *host) boot() error {
	id, err := newBootID()
	if err != nil {
		return err
	}
	if err := h.prepareDisk(); err != nil {
		return fmt.Errorf("prepare the disk of %s: %w", h.Name, err)
	}
	h.boots++
	m := &machine{bootID: id, pidfd: -1, ended: make(chan struct{})}
	if err := h.launch(m); err != nil {
		return fmt.Errorf("start %s: %w", h.Name, err)
	}
	h.running, h.paused = m, false
	go h.watch(m)
	if err := h.bringUp(m); err != nil {
		if message, stop := h.cutPower(); stop != nil {
			return fmt.Errorf("boot %s: %w (%s: %w)", h.Name, err, message, stop)
		}
		return fmt.Errorf("boot %s: %w", h.Name, err)
	}
	return nil
}

// prepareDisk makes the directories that are the host's disk, and empties those
// that a boot empties.
func (h *host) prepareDisk() error {
	if err := removeAll(h.dir.sub("tmp")); err != nil {
		return err
	}
	for _, sub := range []string{"ha", "etc-ha", "tmp", "dev", "empty"} {
		if err := os.MkdirAll(h.dir.sub(sub), 0o755); err != nil {
			return err
		}
	}
	if err := os.Chmod(h.dir.sub("tmp"), 0o1777); err != nil {
		return err
	}
	for _, socket := range []string{h.dir.socket(), h.dir.watchdog()} {
		if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if h.boots == 0 {
		return mountDisk(h.dir, h.lab.unprivileged)
	}
	return nil
}

// launch starts the init process in namespaces of its own.
func (h *host) launch(m *machine) error {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("make its control line: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "control"), os.NewFile(uintptr(pair[1]), "control")
	defer theirs.Close()
	conn, err := net.FileConn(ours)
	ours.Close()
	if err != nil {
		return fmt.Errorf("make its control line: %w", err)
	}
	m.control = conn.(*net.UnixConn)
	m.replies = bufio.NewReader(io.LimitReader(m.control, maxMessage))
	commands, err := listenForCommands(h.dir.socket())
	if err != nil {
		m.control.Close()
		return err
	}
	defer commands.Close()
	if m.dog, err = newWatchdog(h.dir.watchdog(), m.bite); err != nil {
		m.control.Close()
		return err
	}

	started := false
	defer func() {
		if !started {
			m.control.Close()
			m.dog.cut()
		}
	}()
	m.init = exec.Command(h.lab.dir.binary())
	m.init.Args = []string{faceInit, h.Name}
	m.init.Env = []string{}
	m.init.Dir = "/"
	m.init.Stderr = os.Stderr // the lab's log
	m.init.ExtraFiles = []*os.File{theirs, commands}
	m.init.SysProcAttr = &syscall.SysProcAttr{
		Setsid: true,
		PidFD:  &m.pidfd,
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS |
			syscall.CLONE_NEWIPC | unix.CLONE_NEWCGROUP,
	}
	if group := h.lab.cgroup; group != "" {
		group = filepath.Join(group, h.Name)
		if err := os.Mkdir(group, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("create its control group: %w", err)
		}
		fd, err := os.Open(group)
		if err != nil {
			return fmt.Errorf("open its control group: %w", err)
		}
		defer fd.Close()
		m.init.SysProcAttr.UseCgroupFD = true
		m.init.SysProcAttr.CgroupFD = int(fd.Fd())
	}
	if err := h.startInit(m); err != nil {
		return fmt.Errorf("start its init process: %w", err)
	}
	started = true
	return nil
}

func (h *host) startInit(m *machine) error {
	if !h.hasHostFaults() {
		return m.init.Start()
	}
	listener, err := startIntercepted(m.init)
	if err != nil {
		return err
	}
	go func() {
		if err := serveIntercepted(listener, func(c systemCall) unix.Errno { return h.io.delay(c, m.ended) }); err != nil {
			h.lab.logf("intercept the system calls of %s: %v", h.Name, err)
		}
	}()
	return nil
}

// bite is what the watchdog does: it takes no lock of the host, since whatever
// goes on there must not delay it. watch does the rest of the power cut.
func (m *machine) bite() {
	m.bitten = true
	_ = unix.PidfdSendSignal(m.pidfd, unix.SIGKILL, nil, 0) // it may just have ended
}

// bringUp connects the host to the switch while its init process mounts its
// root, then lets it go on.
func (h *host) bringUp(m *machine) error {
	if err := m.control.SetDeadline(time.Now().Add(bootTimeout)); err != nil {
		return err
	}
	if h.node() && h.lab.controllers != nil {
		if err := h.lab.controllers.of(h.Name).admit(m.init.Process.Pid); err != nil {
			return fmt.Errorf("put it into its cgroups: %w", err)
		}
	}
	spec := initSpec{
		Kernel: h.lab.spec.kernelOf(h.Name),
		hostID: h.hostID, Dir: string(h.dir), Binary: h.lab.dir.binary(), Power: h.lab.dir.power(), Shared: h.lab.dir.shared(), BootID: m.bootID,
		Everyone: h.lab.spec.hosts(), Unprivileged: h.lab.unprivileged, Cgroup: h.lab.cgroup != "", Systemd: h.hasSystemd(),
		OwnProgram: h.hasSystemd() || h.hasHostFaults(), Disks: h.lab.disks.devicesOf(h.Name),
	}
	if h.Name == TiebreakerHost {
		spec.Store = h.lab.spec.Tiebreaker
	}
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	if _, err := m.control.Write(append(text, '\n')); err != nil {
		return fmt.Errorf("tell init who it is: %w", err)
	}
	m.wiring, err = plugIn(h.hostID, m.init.Process.Pid, h.lab.nextNamespace())
	if err != nil {
		return err
	}
	if h.lab.spec.Routed && h.Links > 0 {
		if err := m.wiring.isolate(); err != nil {
			return err
		}
	}
	if h.lab.spec.Gateway && h.Links > 0 {
		if err := m.wiring.addDefaultRoute(); err != nil {
			return err
		}
	}
	if err := h.applyCables(); err != nil {
		return err
	}
	if err := m.await(); err != nil { // the root is mounted
		return err
	}
	if err := m.tell("go"); err != nil {
		return err
	}
	return m.control.SetDeadline(time.Time{})
}

// tell gives the init process an order and waits until it is done.
func (m *machine) tell(order string) error {
	if _, err := io.WriteString(m.control, order+"\n"); err != nil {
		return fmt.Errorf("tell init %q: %w", order, err)
	}
	return m.await()
}

func (m *machine) await() error {
	line, err := m.replies.ReadString('\n')
	if err != nil {
		return fmt.Errorf("wait for init: %w", err)
	}
	if line != "ok\n" {
		return errors.New(line[:len(line)-1])
	}
	return nil
}

// watch waits for the host's end, and notices when the host itself brought it
// about: by reboot(2), which ends the init process by SIGHUP for a restart and
// by SIGINT for a power-off, or by a crash of the init process.
func (h *host) watch(m *machine) {
	_ = m.init.Wait() // how it ended is read from the process state
	close(m.ended)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != m {
		return
	}
	if step, err := h.cutPower(); err != nil {
		h.lab.logf("%s ended; %s: %v", h.Name, step, err)
		return
	}
	if m.bitten {
		h.lab.logf("%s is reset by its watchdog", h.Name)
		h.resets++
		h.scheduleRestart()
		return
	}
	status, ok := m.init.ProcessState.Sys().(syscall.WaitStatus)
	if ok && status.Signaled() && status.Signal() == syscall.SIGHUP {
		h.lab.logf("%s reboots", h.Name)
		h.scheduleRestart()
		return
	}
	h.lab.logf("%s powered itself off (%v)", h.Name, m.init.ProcessState)
}

// powerOff returns once the host is off for certain; see cutPower.
func (h *host) powerOff() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cancelRestart()
	if step, err := h.cutPower(); err != nil {
		return fmt.Errorf("power %s off: %s: %w", h.Name, step, err)
	}
	return nil
}

// silence is all of a power cut that others can see: the host's links go down, and every
// process ends. On an error it names the step that failed.
func (h *host) silence() (step string, err error) {
	m := h.running
	if m == nil {
		return "", nil
	}
	if err := h.serveDisks(false); err != nil {
		return "disks off", err
	}
	if m.wiring != nil {
		for link := range m.wiring.ports {
			if err := m.wiring.setCarrier(link, false); err != nil {
				return "links down", err
			}
		}
	}
	if err := unix.PidfdSendSignal(m.pidfd, unix.SIGKILL, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return "kill its processes", err
	}
	// Starved processes would take long to end. A failure here must not keep the power on.
	if err := h.endLoads(); err != nil {
		h.lab.logf("end the load on %s: %v", h.Name, err)
	}
	select {
	case <-m.ended:
	case <-time.After(killTimeout):
		return "kill its processes", errors.New("they do not end")
	}
	return "", nil
}

// cutPower silences the host and lets its network namespace go: as long as that
// lingers, the kernel would answer for its addresses on a link that is set up again.
// On an error it names the step that failed, and the host counts as on.
func (h *host) cutPower() (step string, err error) {
	m := h.running
	if step, err := h.silence(); err != nil || m == nil {
		return step, err
	}
	if m.wiring != nil {
		if err := m.wiring.dismantle(); err != nil {
			return "dismantle its network", err
		}
	}
	m.dog.cut()
	m.control.Close()
	unix.Close(m.pidfd)
	h.running, h.paused = nil, false
	return "", nil
}

// killTimeout bounds the time in which killed processes end; those with much
// memory or slow disks need some.
const killTimeout = 10 * time.Second

// firmwareTime is how long a host that reboots stays off. That of real machines
// is longer; this is enough for their neighbours to recover what ran there
// before its boot takes processor time from them.
const firmwareTime = time.Second

// dismantleAfter is how long the namespace of a fenced host stays, without processes or links.
// Removing it takes a lock of the kernel that all hosts share, and that its neighbours need
// to take its addresses over.
const dismantleAfter = 50 * time.Millisecond

// reboot powers the host off, and on again without waiting for it.
func (h *host) reboot() error {
	h.mu.Lock() // until the namespace is gone, so that nobody sets a link up before
	if step, err := h.silence(); err != nil {
		h.mu.Unlock()
		return fmt.Errorf("power %s off: %s: %w", h.Name, step, err)
	}
	time.AfterFunc(dismantleAfter, func() {
		defer h.mu.Unlock()
		if step, err := h.cutPower(); err != nil {
			h.lab.logf("power %s off: %s: %v", h.Name, step, err)
			return
		}
		h.scheduleRestart()
	})
	return nil
}

func (h *host) scheduleRestart() {
	h.cancelRestart()
	var timer *time.Timer
	timer = time.AfterFunc(cmp.Or(h.lab.spec.BootTime, firmwareTime), func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.restart != timer {
			return // somebody has switched it meanwhile
		}
		h.restart = nil
		if h.lastErr = h.boot(); h.lastErr != nil {
			h.lab.logf("reboot: %v", h.lastErr)
		}
	})
	h.restart = timer
}

func (h *host) cancelRestart() {
	if h.restart != nil {
		h.restart.Stop()
		h.restart = nil
	}
}

// pause silences the host's network and stops all of its processes, as a
// hypervisor does that does not run a virtual machine.
func (h *host) pause() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running == nil {
		return fmt.Errorf("%s is off", h.Name)
	}
	if h.paused {
		return nil
	}
	h.paused = true
	if err := h.applyCables(); err != nil {
		return err
	}
	return errors.Join(h.signalSystemd(unix.SIGSTOP), h.running.tell("stop"))
}

func (h *host) resume() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running == nil {
		return fmt.Errorf("%s is off", h.Name)
	}
	if !h.paused {
		return nil
	}
	h.paused = false
	if err := h.applyCables(); err != nil {
		return err
	}
	return errors.Join(h.signalSystemd(unix.SIGCONT), h.running.tell("continue"))
}

// everyCable makes rewire include the link to the tie-breaker.
const everyCable = -1

// rewire changes the cable of a link. With 0 it changes all but a node's link to the tie-breaker.
func (h *host) rewire(link int, change func(link int, c *cable)) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for n, c := range h.cables {
		if link == n || link == everyCable || link == 0 && (n != StoreLink || !h.node()) {
			change(n, c)
		}
	}
	return h.applyCables()
}

func (h *host) applyCables() error {
	if h.running == nil {
		return nil // they are applied at power-on
	}
	for _, link := range h.links() {
		if err := h.running.wiring.apply(link, h.cables[link], h.paused); err != nil {
			return err
		}
	}
	return h.serveDisks(!h.paused)
}

func (h *host) isOn() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.running != nil || h.booting()
}

func (h *host) status() HostStatus {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := HostStatus{Name: h.Name, State: "off", Boots: h.boots, Resets: h.resets, Fenced: int(h.fenced.Load()), Faults: h.faults()}
	if h.booting() {
		s.State = "booting"
	}
	if h.lastErr != nil {
		s.Error = h.lastErr.Error()
	}
	if m := h.running; m != nil {
		s.State, s.BootID, s.Watchdog = "on", m.bootID, m.dog.armed()
		if h.paused {
			s.State = "paused"
		}
	}
	for _, link := range h.links() {
		s.Addresses = append(s.Addresses, h.prefix4(link).Addr().String())
		s.Links = append(s.Links, h.cables[link].status(link))
	}
	return s
}

// newBootID makes a random UUID, which is what the kernel's boot id is.
func newBootID() (string, error) {
	var b [16]byte
	if _, err := rand.Read(b[:]); err != nil {
		return "", fmt.Errorf("draw a boot id: %w", err)
	}
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
}
