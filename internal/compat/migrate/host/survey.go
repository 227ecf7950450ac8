package host

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/detect"
)

// companions are the programs that would fail, or reset the host, without Corosync and Pacemaker.
// The kernel cuts their names to 15 characters.
var companions = []string{"sbd", "boothd", "dlm_controld", "corosync-qdevice"}

func survey(ctx context.Context, members []cluster.Member, v *client.HandoverView) error {
	for _, unit := range []string{pacemakerUnit, corosyncUnit, haUnit} {
		file, err := property(ctx, unit, "FragmentPath")
		switch {
		case err != nil:
			return err
		case !mayRun(ctx, unit):
			return errors.New(unit + " is not running")
		case unit != haUnit && file == "/etc/systemd/system/"+unit:
			v.Obstacles = append(v.Obstacles, file+" is a local unit file, which cannot be masked")
		}
	}
	if mode, _ := property(ctx, pacemakerUnit, "KillMode"); mode != "process" && mode != "none" {
		v.Obstacles = append(v.Obstacles, fmt.Sprintf("%s has KillMode=%s, so its stop would kill the services", pacemakerUnit, mode))
	}
	var err error
	if v.AtBoot, err = enabled(ctx, pacemakerUnit); err != nil {
		return err
	}
	if v.HAAtBoot, err = enabled(ctx, haUnit); err != nil {
		return err
	}
	v.Differences = compareServices(ctx)
	if v.Links, err = corosyncLinks(ctx); err != nil {
		v.Differences = append(v.Differences, notCompared("the links", err))
	}
	for _, name := range companions {
		if detect.Runs(name[:min(len(name), 15)]) {
			v.Obstacles = append(v.Obstacles, name+" is running")
		}
	}
	dependents, err := Run(ctx, "systemctl", "show", "--value", "--property", "RequiredBy,BoundBy,ConsistsOf", pacemakerUnit, corosyncUnit)
	if err != nil {
		return err
	}
	for unit := range strings.FieldsSeq(dependents) {
		if unit != pacemakerUnit && mayRun(ctx, unit) {
			v.Obstacles = append(v.Obstacles, unit+" would be stopped together with Pacemaker and Corosync")
		}
	}
	v.Inputs, v.Devices = schedulerInputs(), map[string][]string{}
	for _, m := range members {
		if v.Devices[m.Name], err = fenceDevices(ctx, m.Name); err != nil {
			return err
		}
	}
	return nil
}

func enabled(ctx context.Context, unit string) (bool, error) {
	state, err := property(ctx, unit, "UnitFileState")
	return state == "enabled", err
}

// fenceDevices asks this host's fencer which of its devices can fence the target.
func fenceDevices(ctx context.Context, target string) (ids []string, err error) {
	out, err := Run(ctx, "stonith_admin", "--output-as=xml", "--list="+target)
	if err != nil {
		return nil, err
	}
	var result struct {
		Devices []string `xml:"list>item"`
	}
	err = xml.Unmarshal([]byte(out), &result)
	return result.Devices, err
}

// The limits of the saved inputs in one answer.
const maxInputs, maxInputBytes = 50, 512 << 10

// schedulerInputs returns the newest pe-input, pe-warn and pe-error files, still compressed.
func schedulerInputs() map[string][]byte {
	inputs, size := map[string][]byte{}, 0
	for _, file := range newestFirst("/var/lib/pacemaker/pengine/pe-*.bz2") {
		data, _ := os.ReadFile(file) // the comparison reports an empty one
		if size += len(data); size > maxInputBytes || len(inputs) == maxInputs {
			break
		}
		inputs[filepath.Base(file)] = data
	}
	return inputs
}
