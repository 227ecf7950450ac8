// Package nettest gives tests network namespaces of their own.
package nettest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/vishvananda/netns"
)

const isolatedVariable = "HA_TEST_ISOLATED"

// Isolated runs a top-level test again, in a process with an empty network namespace. It returns
// true in that process. In the original one it reports the outcome and returns false.
func Isolated(t *testing.T) bool {
	t.Helper()
	if os.Getenv(isolatedVariable) == t.Name() {
		Run(t, "ip link set lo up")
		return true
	}
	c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=3m")
	c.Env = append(os.Environ(), isolatedVariable+"="+t.Name())
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	out, err := c.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skipf("a network namespace is needed: %v", err)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
	return false
}

// Run runs commands, whose words are separated by spaces, in the caller's namespace.
func Run(t *testing.T, commands ...string) {
	t.Helper()
	for _, command := range commands {
		words := strings.Fields(command)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
}

// Host is a further network namespace. It ends with the test.
type Host struct {
	t         *testing.T
	namespace netns.NsHandle
}

// NewHost returns a host without interfaces.
func NewHost(t *testing.T) *Host {
	t.Helper()
	h := &Host{t: t}
	h.within(func() (err error) { h.namespace, err = netns.New(); return err }, func() {})
	t.Cleanup(func() { h.namespace.Close() })
	return h
}

// Connect joins the caller's namespace to the host with a veth pair. Both ends have this name and are up.
func (h *Host) Connect(name string) {
	h.t.Helper()
	Run(h.t, fmt.Sprintf("ip link add %s up type veth peer name %[1]s netns /proc/%d/fd/%d", name, os.Getpid(), h.namespace))
	h.Run("ip link set " + name + " up")
}

// Run runs commands on the host.
func (h *Host) Run(commands ...string) {
	h.t.Helper()
	h.Do(func() { Run(h.t, commands...) })
}

// Do calls f on the host. Sockets that f opens stay there; goroutines that it starts do not.
func (h *Host) Do(f func()) {
	h.t.Helper()
	h.within(func() error { return netns.Set(h.namespace) }, f)
}

func (h *Host) within(enter func() error, f func()) {
	h.t.Helper()
	runtime.LockOSThread() // after a failure the thread ends with the test
	home, err := netns.Get()
	if err != nil {
		h.t.Fatal(err)
	}
	defer home.Close()
	if err := enter(); err != nil {
		h.t.Fatal(err)
	}
	f()
	if err := netns.Set(home); err != nil {
		h.t.Fatal(err)
	}
	runtime.UnlockOSThread()
}
