package systemd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/driver/sockets"
	"linuxha/internal/host/spawn"
)

// State is what systemd and the kernel say of a unit.
type State struct {
	Loaded, Active, Enabled bool
	Listens, ListensUDP     []netip.AddrPort // the sockets of its processes and parts, by port
	Command                 Command
	StartTimeout            time.Duration

	ID              string // its own name, even if it was asked for by an alias
	Static, Wrapper bool
	Parts, Triggers []string
	// Of these, only the active or enabled ones.
	TriggeredBy, Dependents []string
}

// Inspect reads the state of a unit.
func (a *Agent) Inspect(ctx context.Context, name string) (State, error) {
	units, err := a.withParts(ctx, Unit(name))
	if err != nil {
		return State{}, err
	}
	m := units[0]
	s := State{
		Loaded: m.text("LoadState") == "loaded", Active: units.partlyRuns(), Enabled: m.text("UnitFileState") == "enabled",
		Command: commandOf(m.properties), StartTimeout: timeoutsOf(m.properties)["start"].Default,
		ID: m.text("Id"), Wrapper: m.isEmptyWrapper(),
		Static: slices.Contains([]string{"static", "generated", "transient"}, m.text("UnitFileState")),
		Parts:  namesOf(units[1:]), Triggers: names(m.properties, "Triggers"),
	}
	if s.TriggeredBy, err = a.relatedInUse(ctx, units, "TriggeredBy"); err != nil {
		return State{}, err
	}
	if s.Dependents, err = a.relatedInUse(ctx, units, "RequiredBy", "BoundBy", "ConsistsOf"); err != nil {
		return State{}, err
	}
	s.Dependents = slices.DeleteFunc(s.Dependents, func(unit string) bool { return !strings.HasSuffix(unit, ".service") })
	s.Listens, s.ListensUDP, err = units.listeners()
	return s, err
}

// relatedInUse returns the related units that are active or enabled.
func (a *Agent) relatedInUse(ctx context.Context, s service, relations ...string) ([]string, error) {
	related, err := a.related(ctx, s, relations...)
	return namesOf(slices.DeleteFunc(related, func(m member) bool { return m.stopped() && m.text("UnitFileState") != "enabled" })), err
}

// listeners returns where a service receives TCP and UDP.
func (s service) listeners() (tcp, udp []netip.AddrPort, err error) {
	inodes, bound := map[string]bool{}, map[string]bool{}
	for _, m := range s {
		if group := m.text("ControlGroup"); group != "" {
			maps.Copy(inodes, socketsOf(group))
		}
		listens, _ := m.properties["Listen"].([][]any) // systemd itself holds those of a socket unit
		for _, entry := range listens {
			bound[fmt.Sprintf("%s %s", entry...)] = m.runs()
		}
	}
	owns := func(kind string) func(sockets.Socket) bool {
		return func(x sockets.Socket) bool { return inodes[fmt.Sprint(x.Inode)] || bound[kind+" "+x.Local.String()] }
	}
	if tcp, err = sockets.Listeners(owns("Stream")); err != nil {
		return nil, nil, err
	}
	udp, err = sockets.UDPListeners(owns("Datagram"))
	return byPort(tcp), byPort(udp), err
}

func byPort(list []netip.AddrPort) []netip.AddrPort {
	slices.SortFunc(list, func(a, b netip.AddrPort) int { return cmp.Or(cmp.Compare(a.Port(), b.Port()), a.Compare(b)) })
	return slices.Compact(list)
}

// socketsOf returns the inodes of the sockets that the processes of a cgroup have open.
func socketsOf(group string) map[string]bool {
	inodes := map[string]bool{}
	for _, pid := range processesOf(group) {
		for _, inode := range socketsOfProcess(pid) {
			inodes[inode] = true
		}
	}
	return inodes
}

func socketsOfProcess(pid int) (inodes []string) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, file := range files {
		target, _ := os.Readlink(file)
		if inode, ok := strings.CutPrefix(target, "socket:["); ok {
			inodes = append(inodes, strings.TrimSuffix(inode, "]"))
		}
	}
	return inodes
}

// systemctl enables or disables a unit. Unlike the bus, it includes an init script of the same name.
func systemctl(ctx context.Context, verb, unit string) error {
	if out, err := spawn.Command(ctx, "systemctl", verb, "--", unit).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %.200q", verb, unit, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// Family returns the names of all units that start and stop as the resource of a unit, including its own.
func (a *Agent) Family(ctx context.Context, name string) ([]string, error) {
	s, err := a.withParts(ctx, Unit(name))
	if err != nil {
		return nil, err
	}
	members, err := a.family(ctx, s)
	return namesOf(members), err
}
