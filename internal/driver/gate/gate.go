// Package gate makes the kernel stop answering for addresses or a server at a deadline, whatever
// has become of this process. A gate is a tc BPF filter on every interface. It compares
// CLOCK_BOOTTIME with an absolute deadline in memory that it shares with this process, so a
// process that stalls while it renews the deadline cannot extend it.
package gate

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"linuxha/internal/driver/clock"
)

// Scope is what a closed gate drops.
type Scope int

const (
	// Everything is all that the host sends from the addresses, and NeighborDiscovery.
	Everything Scope = iota
	// NeighborDiscovery is the ARP and NDP packets from which neighbours learn the addresses.
	NeighborDiscovery
)

// Forever is the deadline of a gate that stays open.
const Forever = time.Duration(math.MaxInt64)

// Now returns the time on the clock of deadlines, which includes time in suspension.
func Now() time.Duration { return clock.Boot() }

// Gate is a loaded filter. It is closed at first, and has no effect before Attach.
type Gate struct {
	name     string
	programs map[uint32]int // by hook
	loopback bool           // it also covers the host's own clients
	page     []byte
	unwatch  func()

	// routedLinks returns the only interfaces on which a missing filter matters. It may be nil.
	routedLinks func() ([]int, error)
}

// Load prepares a gate for at least one address. Its name identifies it across processes.
func Load(name string, addresses []netip.Addr, scope Scope) (*Gate, error) {
	return load(&Gate{name: name}, []uint32{egress}, func(_ uint32, deadline int) []instruction { return program(addresses, scope, deadline) })
}

func load(g *Gate, hooks []uint32, code func(hook uint32, deadline int) []instruction) (*Gate, error) {
	table, err := bpf(unix.BPF_MAP_CREATE, &struct{ kind, keySize, valueSize, entries, flags uint32 }{unix.BPF_MAP_TYPE_ARRAY, 4, 8, 1, unix.BPF_F_MMAPABLE})
	if err != nil {
		return nil, explain(err)
	}
	defer unix.Close(table) // the mapping and the program keep it
	g.programs, g.unwatch = map[uint32]int{}, func() {}
	if g.page, err = unix.Mmap(table, 0, os.Getpagesize(), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return nil, os.NewSyscallError("mmap", err)
	}
	for _, hook := range hooks {
		fd, err := loadProgram(code(hook, table))
		if err != nil {
			g.Release()
			return nil, explain(err)
		}
		g.programs[hook] = fd
	}
	return g, nil
}

// OpenUntil sets the deadline; 0 closes the gate.
func (g *Gate) OpenUntil(deadline time.Duration) {
	(*atomic.Int64)(unsafe.Pointer(&g.page[0])).Store(int64(deadline))
}

// Release ends this process's control. The filters stay, with their last deadline.
func (g *Gate) Release() {
	g.unwatch()
	for _, fd := range g.programs {
		unix.Close(fd)
	}
	_ = unix.Munmap(g.page) // fails only for what is not mapped
}

// Check returns why a gate would not work on this host, as far as that shows without attaching one.
func Check() error {
	g, err := Load("", []netip.Addr{netip.IPv4Unspecified()}, Everything)
	if err != nil {
		return err
	}
	defer g.Release()
	return g.checkInterfaces()
}

func explain(err error) error {
	if errors.Is(err, unix.EPERM) {
		return fmt.Errorf("%w (it needs CAP_BPF and CAP_NET_ADMIN outside a user namespace)", err)
	}
	return fmt.Errorf("%w (it needs Linux 5.8 or later with BPF)", err)
}

func loadProgram(code []instruction) (int, error) {
	license := []byte("Apache-2.0\x00")
	var pinned runtime.Pinner // the kernel takes pointers as 64-bit numbers
	defer pinned.Unpin()
	pinned.Pin(&code[0])
	pinned.Pin(&license[0])
	return bpf(unix.BPF_PROG_LOAD, &struct {
		kind, count   uint32
		code, license uint64
	}{unix.BPF_PROG_TYPE_SCHED_CLS, uint32(len(code)), uint64(uintptr(unsafe.Pointer(&code[0]))), uint64(uintptr(unsafe.Pointer(&license[0])))})
}

// bpf runs a command that returns a file descriptor.
func bpf[T any](command uintptr, attributes *T) (int, error) {
	for {
		fd, _, errno := unix.Syscall(unix.SYS_BPF, command, uintptr(unsafe.Pointer(attributes)), unsafe.Sizeof(*attributes))
		switch errno {
		case 0:
			return int(fd), nil
		case unix.EAGAIN, unix.EINTR: // a signal interrupts the verifier
		default:
			return 0, os.NewSyscallError("bpf", errno)
		}
	}
}
