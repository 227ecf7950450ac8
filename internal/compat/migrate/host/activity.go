package host

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/compat/detect"
	"linuxha/internal/compat/migrate/steps"
)

func manages(cfg *cluster.Config) bool { return len(cfg.Resources) > 0 && !Paused(cfg) }

// NoteActivity records that ha manages the services during an unfinished migration. Unlike
// Pacemaker's, its former configurations do not show that.
func (h *Host) NoteActivity(n Node, state *cluster.State) error {
	if !manages(&state.Config) {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	r, err := n.Load()
	if err != nil || !steps.Phase(r.Phase).Unfinished() || state.Revision <= max(r.SinceRevision, r.Managed) {
		return err
	}
	r.Managed = state.Revision
	return n.Store(r)
}

func look(ctx context.Context, state *cluster.State, v *client.HandoverView) {
	v.Paused = storedPaused()
	if _, err := exec.LookPath("pacemakerd"); err != nil {
		v.Obstacles = []string{"Pacemaker is not installed; run 'systemctl mask pacemaker corosync', and install it again"}
	}
	v.HA = client.ManagerActivity{Version: state.Revision, Manages: manages(&state.Config), Managed: v.Record.Managed}
	v.Pacemaker = storedActivity(detect.StoredCIB, v.Record)
	v.Pacemaker.Manages = v.Pacemaker.Manages && mayRun(ctx, pacemakerUnit)
}

// storedActivity reads the CIB, and its former versions back to the record. Pacemaker keeps 100.
func storedActivity(current string, r client.HandoverRecord) (a client.ManagerActivity) {
	a.Version, a.Manages = readVersion(current)
	if !steps.Phase(r.Phase).Unfinished() {
		return a
	}
	for _, file := range append([]string{current}, newestFirst(filepath.Dir(current)+"/cib-*.raw")...) {
		epoch, managed := readVersion(file)
		if epoch <= r.SinceEpoch { // older files may even be those of another cluster
			break
		} else if managed {
			a.Managed = epoch
			break
		}
	}
	return a
}

// readVersion returns the epoch 0 for an unreadable CIB.
func readVersion(file string) (epoch uint64, managed bool) {
	text, _ := os.ReadFile(file)
	tree, err1 := cib.ParseTree(string(text))
	doc, err2 := cib.Parse(string(text), cib.Options{Lenient: true})
	if err1 != nil || err2 != nil {
		return 0, false
	}
	epoch, _ = strconv.ParseUint(tree.Get("epoch"), 10, 64)
	return epoch, manages(&doc.Config)
}

// newestFirst lists one of Pacemaker's series of files, whose numbers wrap around.
func newestFirst(pattern string) []string {
	files, _ := filepath.Glob(pattern)
	written := map[string]time.Time{}
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			written[file] = info.ModTime()
		}
	}
	slices.SortStableFunc(files, func(a, b string) int { return written[b].Compare(written[a]) })
	return files
}
