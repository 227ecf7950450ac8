package systemd

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/dbus"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/sockets"
)

// ComposeUnits returns the services that start the Compose project in a directory, and whether any does so at boot.
func (a *Agent) ComposeUnits(ctx context.Context, directory string) (units []string, isEnabled bool, err error) {
	if !hasSystemd() {
		return nil, false, nil
	}
	loaded, err := call(ctx, a, func(conn *dbus.Conn) ([]dbus.UnitStatus, error) {
		return conn.ListUnitsByPatternsContext(ctx, nil, []string{"*.service"})
	})
	if err != nil {
		return nil, false, fmt.Errorf("list the units of systemd: %w", err)
	}
	for _, unit := range loaded {
		properties, err := a.properties(ctx, unit.Name)
		if err != nil {
			return nil, false, err
		}
		if m := (member{name: unit.Name, properties: properties}); m.startsProject(directory) {
			units, isEnabled = append(units, m.name), isEnabled || m.text("UnitFileState") == "enabled"
		}
	}
	slices.Sort(units)
	return units, isEnabled, nil
}

// startsProject is false for a job that only runs a command in the project, such as a backup.
func (m member) startsProject(directory string) bool {
	var words []string
	starts, _ := m.properties["ExecStart"].([][]any)
	for _, start := range starts {
		argv, _ := start[1].([]string)
		for _, argument := range argv {
			words = append(words, argument)
			words = append(words, strings.FieldsFunc(argument, func(r rune) bool { return strings.ContainsRune(" ;=", r) })...)
		}
	}
	isInside := func(word string) bool {
		return filepath.IsAbs(word) && cluster.PathWithin(filepath.Clean(word), directory)
	}
	isThere := filepath.Clean(strings.TrimLeft(m.text("WorkingDirectory"), "!-")) == directory || slices.ContainsFunc(words, isInside)
	isCompose := func(word string) bool { return word == "compose" || filepath.Base(word) == "docker-compose" }
	if slices.ContainsFunc(words, isCompose) {
		return isThere && (slices.Contains(words, "up") || slices.Contains(words, "start"))
	}
	return isThere && m.isEmptyWrapper() && m.engine() == docker
}

// Enable has systemd start a unit at boot.
func Enable(ctx context.Context, unit string) error { return systemctl(ctx, "enable", unit) }

// AddListeners adds where some processes receive TCP and UDP.
func (s *State) AddListeners(pids []int) error {
	inodes := map[string]bool{}
	for _, pid := range pids {
		for _, inode := range socketsOfProcess(pid) {
			inodes[inode] = true
		}
	}
	isOwn := func(x sockets.Socket) bool { return inodes[fmt.Sprint(x.Inode)] }
	add := func(list *[]netip.AddrPort, find func(func(sockets.Socket) bool) ([]netip.AddrPort, error)) error {
		found, err := find(isOwn)
		*list = byPort(append(*list, found...))
		return err
	}
	return errors.Join(add(&s.Listens, sockets.Listeners), add(&s.ListensUDP, sockets.UDPListeners))
}
