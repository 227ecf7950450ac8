package drbd

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// inspectionPause is the time between two inspections of DRBD's settings.
const inspectionPause = 10 * time.Second

// handlerPath is the PATH with which the kernel starts a handler.
var handlerPath = []string{"/sbin", "/usr/sbin", "/bin", "/usr/bin"}

var (
	fencesNobody = regexp.MustCompile(`(?m)^\s*fencing\s+dont-care;`).MatchString
	hasQuorum    = regexp.MustCompile(`(?m)^\s*quorum\s+(majority|all);`).MatchString
	keepsWriting = regexp.MustCompile(`(?m)^\s*fencing\s+resource-only;`).MatchString
)

// lacksPolicy is false under DRBD 9's quorum, with which a primary that is cut off confirms no write.
func lacksPolicy(settings string) bool { return fencesNobody(settings) && !hasQuorum(settings) }

func (w *Watcher) collect(state *cluster.State, self *cluster.Member) []cluster.Command {
	reports := w.reports.Load()
	if reports == nil { // those of the previous daemon still apply
		return nil
	}
	return cluster.SetDRBDReports(state, self, *reports)
}

func (w *Watcher) keepInspecting(ctx context.Context) {
	for mirrors := w.await(ctx); mirrors != nil; mirrors = w.await(ctx) {
		started := w.startedHere(mirrors)
		reports, err := inspect(ctx, mirrors)
		if err != nil {
			cadence.Sleep(ctx, plugin.ReportPause)
			continue
		}
		if former := w.reports.Swap(&reports); former == nil || !maps.Equal(*former, reports) {
			w.daemon.Wake(plugin.Reports)
		}
		w.awaitNextInspection(ctx, mirrors, started)
	}
}

// awaitNextInspection ends its pause when this node starts or stops a mirror. Until the cluster knows that
// a mirror lacks a policy, the loss of its primary fails over, so that report must precede the first write.
func (w *Watcher) awaitNextInspection(ctx context.Context, mirrors []cluster.DRBDMirror, started []string) {
	ctx, cancel := context.WithTimeout(ctx, inspectionPause)
	defer cancel()
	state, _ := w.daemon.State()
	for ctx.Err() == nil {
		changed := w.daemon.Changed()
		now, _ := w.daemon.State()
		if now.Revision != state.Revision || !slices.Equal(w.startedHere(mirrors), started) {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// startedHere returns the primitives of the mirrors that run on this node.
func (w *Watcher) startedHere(mirrors []cluster.DRBDMirror) (started []string) {
	state, local := w.daemon.State()
	self := state.Member(local.Node)
	for _, m := range mirrors {
		if self != nil && cluster.InstanceOn(state, self, m.Resource).Runs() {
			started = append(started, m.Resource)
		}
	}
	return started
}

// inspect asks DRBD about the mirrors that are up on this node.
func inspect(ctx context.Context, mirrors []cluster.DRBDMirror) (map[string]cluster.DRBDReport, error) {
	reports := map[string]cluster.DRBDReport{}
	if _, err := os.Stat("/proc/drbd"); err != nil { // drbdsetup would load the module
		return reports, nil
	}
	for _, m := range mirrors {
		now, err := readStatus(ctx, m.Name)
		if err != nil {
			return nil, err
		}
		if now.minors == nil { // it is down
			continue
		}
		settings, err := run(ctx, "drbdsetup", "show", "--show-defaults", m.Name)
		if err != nil {
			return nil, err
		}
		if lacksPolicy(settings) {
			reports[m.Resource] = cluster.DRBDReport{NoPolicy: true}
		} else if fencesNobody(settings) { // It needs no handler.
			reports[m.Resource] = cluster.DRBDReport{}
		} else {
			reports[m.Resource] = cluster.DRBDReport{KeepsWriting: keepsWriting(settings), HandlerFault: handlerFault(ctx, m)}
		}
	}
	return reports, nil
}

// handlerFault returns why the fence-peer handler would fail, or "" if nothing shows that.
func handlerFault(ctx context.Context, m cluster.DRBDMirror) string {
	args := []string{"drbdadm", "--dry-run", "fence-peer", m.Name}
	if m.ConfigFile != "" {
		args = append(args, "--config-file", m.ConfigFile)
	}
	command, err := run(ctx, args...)
	if err != nil { // the agent's monitor reports an invalid file
		return ""
	}
	words := strings.Fields(strings.TrimPrefix(command, "/bin/sh -c "))
	if len(words) == 0 {
		return "DRBD has no fence-peer handler"
	}
	program := strings.Trim(words[0], `"'`)
	if _, err := exec.LookPath(program); err != nil && filepath.IsAbs(program) {
		return "DRBD's fence-peer handler " + program + " cannot be executed"
	}
	if !strings.HasPrefix(filepath.Base(program), "crm-fence-peer") {
		return ""
	}
	for _, tool := range []string{"cibadmin", "crmadmin"} {
		if why := toolFault(ctx, tool); why != "" {
			return "DRBD's fence-peer handler needs " + tool + ", which " + why
		}
	}
	return ""
}

// toolFault looks for one of Pacemaker's tools as the handler does. Pacemaker's own cannot reach this cluster.
func toolFault(ctx context.Context, tool string) string {
	for _, directory := range handlerPath {
		path, err := exec.LookPath(filepath.Join(directory, tool))
		if err != nil {
			continue
		}
		if tool != "cibadmin" || isThisProgram(path) {
			return ""
		}
		if _, err := run(ctx, path, "--query", "--local"); err != nil && ctx.Err() == nil {
			return "cannot query this cluster as " + path
		}
		return ""
	}
	return "is not in /usr/sbin"
}

func isThisProgram(path string) bool {
	own, _ := os.Stat("/proc/self/exe") // SameFile is false for a file that is missing
	other, _ := os.Stat(path)
	return os.SameFile(own, other)
}
