package gate

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The hooks of the qdisc clsact.
const ingress, egress uint32 = netlink.HANDLE_MIN_INGRESS, netlink.HANDLE_MIN_EGRESS

var hookNames = map[uint32]string{ingress: "ingress", egress: "egress"}

// filterPrefix and the gate's name are what tc shows of a filter.
const filterPrefix = "ha:"

// changing serializes the changes to traffic control.
var changing sync.Mutex

// recheckGap bounds the work that a burst of changes to interfaces causes.
const recheckGap = 50 * time.Millisecond

// Attach puts the gate on every interface, in place of an earlier gate of its name. Until Release
// it also covers new interfaces and restores deleted filters. report gets each problem once,
// from any goroutine. The gate works on all interfaces that are not reported.
func (g *Gate) Attach(report func(error)) {
	g.keepAttached(func(err error) {
		if err != nil {
			report(err)
		}
	}, report)
}

// keepAttached calls coverage before it returns and after each change, with nil if the gate is on
// all interfaces that need it. repaired gets the problems that are already solved.
func (g *Gate) keepAttached(coverage, repaired func(error)) {
	changes, unwatched := subscribe(g.changeGroups())
	if unwatched != nil {
		unwatched = fmt.Errorf("new interfaces and deleted filters will not be noticed: %w", unwatched)
	}
	covered, last := map[int]bool{}, ""
	cover := func() {
		err := errors.Join(g.cover(covered, repaired), unwatched)
		if text := fmt.Sprint(err); text != last {
			last = text
			coverage(err)
		}
	}
	if cover(); unwatched != nil {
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

// changeGroups returns the netlink groups of the changes that can affect a gate's coverage.
func (g *Gate) changeGroups() uint32 {
	const interfaces = unix.RTMGRP_LINK | unix.RTMGRP_TC
	if g.routedLinks == nil {
		return interfaces
	}
	const rules = 1<<(unix.RTNLGRP_IPV4_RULE-1) | 1<<(unix.RTNLGRP_IPV6_RULE-1)
	return interfaces | rules | unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE
}

// isNeededOn reports whether the packets that a gate discards would now leave by an interface. In doubt they would.
func (g *Gate) isNeededOn(index int) bool {
	if g.routedLinks == nil {
		return true
	}
	routed, err := g.routedLinks()
	return err != nil || slices.Contains(routed, index)
}

// subscribe returns a socket that receives the changes of some netlink groups.
func subscribe(groups uint32) (*os.File, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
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
		if !g.belongsOn(link, links) {
			if before[index] { // it has become a port
				errs = append(errs, detach(link, g.name))
			}
			continue
		}
		if covered[index] = before[index] && g.isOn(link); covered[index] {
			continue
		}
		err := g.attach(link)
		covered[index] = err == nil
		switch {
		case err != nil && !errors.Is(err, unix.ENODEV) && g.isNeededOn(index):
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

// belongsOn reports whether the host's own packets can leave by an interface. Linux answers ARP for
// an address on all of them. The ports of bridges and bonds are covered by their master, and
// also carry the frames of other hosts.
func (g *Gate) belongsOn(link netlink.Link, all []netlink.Link) bool {
	isPort := slices.ContainsFunc(all, func(master netlink.Link) bool {
		return master.Attrs().Index == link.Attrs().MasterIndex && slices.Contains([]string{"bridge", "bond", "team", "openvswitch"}, master.Type())
	})
	return !isPort && (g.loopback || link.Attrs().RawFlags&unix.IFF_LOOPBACK == 0)
}

func qdiscOf(link netlink.Link) netlink.Qdisc {
	return &netlink.Clsact{QdiscAttrs: netlink.QdiscAttrs{LinkIndex: link.Attrs().Index, Handle: netlink.MakeHandle(0xffff, 0), Parent: netlink.HANDLE_CLSACT}}
}

func filterOf(link netlink.Link, hook uint32, name string) *netlink.BpfFilter {
	return &netlink.BpfFilter{Fd: -1, Name: filterPrefix + name, DirectAction: true, FilterAttrs: netlink.FilterAttrs{
		LinkIndex: link.Attrs().Index, Parent: hook, Priority: 1, Protocol: unix.ETH_P_ALL,
		Handle: crc32.ChecksumIEEE([]byte(name))>>2 | 1<<30, // above those that the kernel assigns
	}}
}

func (g *Gate) attach(link netlink.Link) error {
	if err := g.obstacle(link); err != nil {
		return err
	}
	if err := netlink.QdiscAdd(qdiscOf(link)); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add the qdisc clsact: %w", err)
	}
	for hook, program := range g.programs {
		filter := filterOf(link, hook, g.name)
		filter.Fd = program
		if err := netlink.FilterReplace(filter); err != nil {
			return fmt.Errorf("add a BPF filter: %w", err)
		}
	}
	return nil
}

// obstacle returns what in an interface's traffic control leaves no room for a gate.
func (g *Gate) obstacle(link netlink.Link) error {
	qdiscs, _ := netlink.QdiscList(link) // if these fail, so does attaching
	if slices.ContainsFunc(qdiscs, func(q netlink.Qdisc) bool { return q.Type() == "ingress" }) {
		return errors.New("it has the qdisc ingress; use clsact instead")
	}
	for _, hook := range slices.Sorted(maps.Keys(g.programs)) {
		filters, _ := netlink.FilterList(link, hook)
		if slices.ContainsFunc(filters, func(f netlink.Filter) bool {
			return f.Attrs().Priority == 1 && (f.Type() != "bpf" || f.Attrs().Protocol != unix.ETH_P_ALL)
		}) {
			return fmt.Errorf("another %s filter has priority 1; give it a higher number", hookNames[hook])
		}
	}
	return nil
}

func (g *Gate) checkInterfaces() error {
	links, err := allLinks()
	for _, link := range links {
		if !g.belongsOn(link, links) {
			continue
		}
		if err := g.obstacle(link); err != nil {
			return fmt.Errorf("interface %s: %w", link.Attrs().Name, err)
		}
	}
	return err
}

func (g *Gate) isOn(link netlink.Link) bool {
	for hook := range g.programs {
		if !present(link, hook, g.name) {
			return false
		}
	}
	return true
}

func present(link netlink.Link, hook uint32, name string) bool {
	filters, _ := netlink.FilterList(link, hook) // fails if the interface is gone
	want := filterOf(link, hook, name)
	return slices.ContainsFunc(filters, func(f netlink.Filter) bool { return f.Type() == want.Type() && f.Attrs().Handle == want.Handle })
}

// detach deletes a gate's filters from an interface. The qdisc stays: while the kernel adds or
// deletes one, it drops all that the interface sends.
func detach(link netlink.Link, name string) error {
	for hook := range hookNames {
		if !present(link, hook, name) {
			continue
		}
		if err := netlink.FilterDel(filterOf(link, hook, name)); err != nil && !errors.Is(err, unix.ENODEV) {
			return fmt.Errorf("delete the filter from %s: %w", link.Attrs().Name, err)
		}
	}
	return nil
}

// Exists reports whether any interface has the gate of that name.
func Exists(name string) (bool, error) {
	links, err := allLinks()
	return slices.ContainsFunc(links, func(link netlink.Link) bool { return present(link, egress, name) }), err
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

// removeWhere deletes the gates whose names match from all interfaces, whichever process attached them.
func removeWhere(matches func(name string) bool) error {
	changing.Lock()
	defer changing.Unlock()
	links, err := allLinks()
	for _, link := range links {
		for _, name := range namesOn(link) {
			if matches(name) {
				err = errors.Join(err, detach(link, name))
			}
		}
	}
	return err
}

// namesOn returns the name of the gate of each filter on an interface.
func namesOn(link netlink.Link) (names []string) {
	for hook := range hookNames {
		filters, _ := netlink.FilterList(link, hook) // fails if the interface is gone
		for _, f := range filters {
			if f, ok := f.(*netlink.BpfFilter); ok && strings.HasPrefix(f.Name, filterPrefix) {
				names = append(names, strings.TrimPrefix(f.Name, filterPrefix))
			}
		}
	}
	return names
}
