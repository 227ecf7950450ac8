package gate

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// changing serializes the changes to traffic control.
var changing sync.Mutex

// recheckGap bounds the work that a burst of changes to interfaces causes.
const recheckGap = 50 * time.Millisecond

// Attach puts the gate on every interface, in place of an earlier gate of its name. Until Release
// it also covers new interfaces and restores deleted filters. report gets each problem once,
// from any goroutine. The gate works on all interfaces that are not reported.
func (g *Gate) Attach(report func(error)) {
	covered, last := map[int]bool{}, ""
	cover := func() {
		err := g.cover(covered, report)
		if text := fmt.Sprint(err); text != last {
			if last = text; err != nil {
				report(err)
			}
		}
	}
	changes, err := subscribe()
	cover()
	if err != nil {
		report(fmt.Errorf("new interfaces and deleted filters will not be noticed: %w", err))
		return
	}
	ended := make(chan struct{})
	g.unwatch = func() { changes.Close(); <-ended }
	go func() {
		defer close(ended)
		for await(changes) {
			cover()
		}
	}()
}

// subscribe returns a socket that receives changes to interfaces and to traffic control.
func subscribe() (*os.File, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: unix.RTMGRP_LINK | unix.RTMGRP_TC}); err != nil {
		unix.Close(fd)
		return nil, os.NewSyscallError("bind", err)
	}
	return os.NewFile(uintptr(fd), "netlink"), nil
}

// await waits for a change, and discards those that follow within recheckGap. An overflow is a
// change like any other. It returns false once the socket is closed.
func await(changes *os.File) bool {
	var message [1]byte
	_ = changes.SetReadDeadline(time.Time{}) // fails only if it is closed, as the read will
	for first := true; ; first = false {
		_, err := changes.Read(message[:])
		if err != nil && !errors.Is(err, unix.ENOBUFS) {
			return errors.Is(err, os.ErrDeadlineExceeded)
		}
		if first {
			_ = changes.SetReadDeadline(time.Now().Add(recheckGap))
		}
	}
}

// cover attaches the filter where it is missing. covered has the interfaces that have had it.
func (g *Gate) cover(covered map[int]bool, report func(error)) error {
	changing.Lock()
	defer changing.Unlock()
	links, err := allLinks()
	if err != nil {
		return err
	}
	before := make(map[int]bool, len(covered))
	for _, link := range links {
		before[link.Attrs().Index] = covered[link.Attrs().Index]
	}
	clear(covered)
	var errs []error
	for _, link := range links {
		index, name := link.Attrs().Index, link.Attrs().Name
		if !answers(link, links) {
			if before[index] { // it has become a port
				errs = append(errs, detach(link, g.name))
			}
			continue
		}
		if covered[index] = before[index] && present(link, g.name); covered[index] {
			continue
		}
		err := g.attach(link)
		covered[index] = err == nil
		switch {
		case err != nil && !errors.Is(err, unix.ENODEV):
			errs = append(errs, fmt.Errorf("interface %s: %w", name, err))
		case err == nil && before[index]:
			report(fmt.Errorf("interface %s: the filter was deleted and has been restored", name))
		}
	}
	return errors.Join(errs...)
}

func allLinks() ([]netlink.Link, error) {
	links, err := netlink.LinkList()
	for tries := 0; errors.Is(err, netlink.ErrDumpInterrupted) && tries < 5; tries++ {
		links, err = netlink.LinkList()
	}
	if err != nil {
		return nil, fmt.Errorf("list interfaces: %w", err)
	}
	return links, nil
}

// answers reports whether the host's own packets can leave by an interface. Linux answers ARP for
// an address on all of them. The ports of bridges and bonds are covered by their master, and
// also carry the frames of other hosts.
func answers(link netlink.Link, all []netlink.Link) bool {
	isPort := slices.ContainsFunc(all, func(master netlink.Link) bool {
		return master.Attrs().Index == link.Attrs().MasterIndex && slices.Contains([]string{"bridge", "bond", "team", "openvswitch"}, master.Type())
	})
	return !isPort && link.Attrs().RawFlags&unix.IFF_LOOPBACK == 0
}

func qdiscOf(link netlink.Link) netlink.Qdisc {
	return &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: link.Attrs().Index, Handle: netlink.MakeHandle(0xffff, 0), Parent: netlink.HANDLE_CLSACT}}
}

func filterOf(link netlink.Link, name string) *netlink.BpfFilter {
	return &netlink.BpfFilter{Fd: -1, Name: "ha:" + name, DirectAction: true, FilterAttrs: netlink.FilterAttrs{
		LinkIndex: link.Attrs().Index, Parent: netlink.HANDLE_MIN_EGRESS, Priority: 1, Protocol: unix.ETH_P_ALL,
		Handle: crc32.ChecksumIEEE([]byte(name))>>2 | 1<<30, // above those that the kernel assigns
	}}
}

func (g *Gate) attach(link netlink.Link) error {
	if err := obstacle(link); err != nil {
		return err
	}
	if err := netlink.QdiscAdd(qdiscOf(link)); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add the qdisc clsact: %w", err)
	}
	filter := filterOf(link, g.name)
	filter.Fd = g.program
	if err := netlink.FilterReplace(filter); err != nil {
		return fmt.Errorf("add a BPF filter: %w", err)
	}
	return nil
}

// obstacle returns what in an interface's traffic control leaves no room for a gate.
func obstacle(link netlink.Link) error {
	qdiscs, _ := netlink.QdiscList(link) // if these fail, so does attaching
	if slices.ContainsFunc(qdiscs, func(q netlink.Qdisc) bool { return q.Type() == "ingress" }) {
		return errors.New("it has the qdisc ingress; use clsact instead")
	}
	filters, _ := netlink.FilterList(link, netlink.HANDLE_MIN_EGRESS)
	if slices.ContainsFunc(filters, func(f netlink.Filter) bool {
		return f.Attrs().Priority == 1 && (f.Type() != "bpf" || f.Attrs().Protocol != unix.ETH_P_ALL)
	}) {
		return errors.New("another egress filter has priority 1; give it a higher number")
	}
	return nil
}

func checkInterfaces() error {
	links, err := allLinks()
	for _, link := range links {
		if !answers(link, links) {
			continue
		}
		if err := obstacle(link); err != nil {
			return fmt.Errorf("interface %s: %w", link.Attrs().Name, err)
		}
	}
	return err
}

func present(link netlink.Link, name string) bool {
	filters, _ := netlink.FilterList(link, netlink.HANDLE_MIN_EGRESS) // fails if the interface is gone
	want := filterOf(link, name)
	return slices.ContainsFunc(filters, func(f netlink.Filter) bool { return f.Type() == want.Type() && f.Attrs().Handle == want.Handle })
}

// detach deletes a gate's filter from an interface. The qdisc stays: while the kernel adds or
// deletes one, it drops all that the interface sends.
func detach(link netlink.Link, name string) error {
	if !present(link, name) {
		return nil
	}
	if err := netlink.FilterDel(filterOf(link, name)); err != nil && !errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("delete the filter from %s: %w", link.Attrs().Name, err)
	}
	return nil
}

// Exists reports whether any interface has the gate of that name.
func Exists(name string) (bool, error) {
	links, err := allLinks()
	return slices.ContainsFunc(links, func(link netlink.Link) bool { return present(link, name) }), err
}

// Remove deletes the released gate of that name from all interfaces, whichever process attached it.
func Remove(name string) error {
	changing.Lock()
	defer changing.Unlock()
	links, err := allLinks()
	for _, link := range links {
		err = errors.Join(err, detach(link, name))
	}
	return err
}
