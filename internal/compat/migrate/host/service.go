package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	"github.com/coreos/go-systemd/v22/unit"
)

// service is the running unit of a cluster manager.
type service struct {
	name       string
	properties map[string]any
	settings   []*unit.UnitOption // of its drop-ins, in systemd's order
}

// compareServices returns what Pacemaker gets from systemd, and ha does not. Whatever cannot be
// read counts as a difference.
func compareServices(ctx context.Context) (out []string) {
	ctx, cancel := context.WithTimeout(ctx, ToolTime)
	defer cancel()
	bus, err := dbus.NewWithContext(ctx)
	if err != nil {
		return []string{notCompared("the units", err)}
	}
	defer bus.Close()
	ha, pacemaker, corosync := &service{name: haUnit}, &service{name: pacemakerUnit}, &service{name: corosyncUnit}
	for _, s := range []*service{ha, pacemaker, corosync} {
		if s.properties, err = bus.GetAllPropertiesContext(ctx, s.name); err != nil {
			return []string{notCompared("the units", err)}
		}
		for _, file := range s.list("DropInPaths") {
			settings, err := readUnitFile(file)
			if err != nil {
				out = append(out, notCompared("the settings in "+file, err))
			}
			s.settings = append(s.settings, settings...)
		}
	}
	// Pacemaker requires Corosync, so whatever delays or prevents that start applies to it too.
	corosync.settings = slices.DeleteFunc(corosync.settings, func(o *unit.UnitOption) bool { return !precedesStart(o) })
	pacemaker.settings = append(pacemaker.settings, dependenciesFromOthers(pacemaker)...)
	return slices.Concat(
		out,
		compareEnvironments(pacemaker, ha),
		compareSettings(pacemaker, ha),
		compareSettings(corosync, ha),
		pendingChanges(pacemaker, ha),
	)
}

func notCompared(what string, cause error) string {
	return fmt.Sprintf("%s were not compared: %v", what, cause)
}

func (s *service) list(property string) []string {
	list, _ := s.properties[property].([]string)
	return list
}

const maxUnitFile = 1 << 20

func readUnitFile(file string) ([]*unit.UnitOption, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxUnitFile+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxUnitFile {
		return nil, errors.New("the file is larger than 1 MiB")
	}
	if slices.Contains(data, 0) {
		return nil, errors.New("the file is not UTF-8 text")
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(data)) // as systemd does
	return unit.DeserializeOptions(strings.NewReader(text))
}

// pendingChanges names the files that a running process may not reflect.
func pendingChanges(pacemaker, ha *service) (out []string) {
	ours := ha.files()
	for _, file := range ours {
		if ha.predates(file) {
			out = append(out, file+" has changed since ha started; run 'systemctl daemon-reload' and 'systemctl restart ha'")
		}
	}
	for _, file := range pacemaker.files() {
		if pacemaker.predates(file) && !slices.Contains(ours, file) {
			out = append(out, file+" has changed since Pacemaker started, and only the variables in effect were compared; look for new ones that agents need")
		}
	}
	return out
}

func (s *service) files() []string {
	return slices.Concat(s.list("DropInPaths"), s.environmentFiles())
}

// predates reports whether a file was modified after the service had started.
func (s *service) predates(file string) bool {
	started, _ := s.properties["ExecMainStartTimestamp"].(uint64)
	info, err := os.Stat(file)
	return err == nil && info.ModTime().After(time.UnixMicro(int64(started)))
}
