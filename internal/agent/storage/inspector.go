package storage

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/systemd"
	"linuxha/internal/cluster"
)

const (
	// inspectionTime bounds the wait for one inspection.
	inspectionTime = 3 * time.Second
	// diskPause is the time between two inspections that read from a device.
	diskPause = 7 * time.Second
	// maxSearchPause bounds the time between two searches for undeclared data, which doubles from a unit's start.
	maxSearchPause = 5 * time.Minute
)

// Host is what an Inspector needs of its node.
type Host struct {
	plugin.Host
	Footprint   func(ctx context.Context, unit string) (systemd.Footprint, error)
	Outside     func(ctx context.Context, unit string, ports []uint16) (systemd.Outside, error)
	MountUnits  func(context.Context) ([]systemd.MountUnit, error)
	Manages     func(cluster.AgentUse) bool // the cluster has started or found it here
	IsWebServer func(systemd.Command) bool
	Baselines   string // a directory that outlasts a boot, or "" outside a daemon

	// ImageVolumes names the volumes that a container gets for its image, once the node has that.
	ImageVolumes func(context.Context, cluster.AgentUse) []string
}

// Inspector watches the storage of a node's resources, and guards their starts and stops.
type Inspector struct {
	host      Host
	workers   pool
	layout    atomic.Pointer[layout]
	refreshed atomic.Pointer[layout] // that of the last Refresh
	objects   atomic.Uint64
	units     atomic.Pointer[[]systemd.MountUnit] // systemd's last answer

	writeOuts writeOuts

	// turn is held during a routine inspection, which would keep a file system busy during its stop.
	turn sync.Mutex

	mu           sync.Mutex // guards the fields below
	watched      map[string]watch
	changing     map[string]bool // resources that are starting or stopping
	unmounting   int
	mountedTwice map[string]bool // until the cluster has recorded it
}

// watch is what is known of a subject since its last start or stop.
type watch struct {
	findings
	held                  bool
	revision              uint64
	since, read, searched time.Time
	openers               openerSearch // of the device on the holder, and of the mount point on a spare
}

// New returns an Inspector, which starts no process until there is something to inspect.
func New(h Host) *Inspector {
	return &Inspector{host: h, watched: map[string]watch{}, changing: map[string]bool{}, mountedTwice: map[string]bool{}}
}

// Close ends the idle worker.
func (i *Inspector) Close() { i.workers.close() }

// footprint is zero if the agent is no unit, or systemd does not answer.
func (i *Inspector) footprint(ctx context.Context, agent cluster.Agent) (u systemd.Footprint) {
	if agent.MayBeUnit() {
		ctx, cancel := context.WithTimeout(ctx, inspectionTime)
		defer cancel()
		u, _ = i.host.Footprint(ctx, agent.Type)
	}
	return u
}

// Refresh runs the inspections that are due, and reports whether a result has changed.
func (i *Inspector) Refresh(ctx context.Context) (changed bool) {
	l := i.layoutOf(ctx, i.host.State())
	if former := i.refreshed.Swap(l); former != nil && former != l {
		i.dropBaselines(former.mounts, l.mounts)
		changed = i.dropFormerSubjects(l)
	}
	for _, s := range l.subjects {
		before, after := i.refresh(ctx, s.Resource, diskPause)
		changed = changed || !reflect.DeepEqual(before, after)
	}
	return changed
}

// dropFormerSubjects forgets the findings of resources that have nothing left to inspect, as after a
// declaration that their files may stay behind. It reports whether there were any.
func (i *Inspector) dropFormerSubjects(l *layout) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	count := len(i.watched)
	maps.DeleteFunc(i.watched, func(id string, _ watch) bool {
		_, isSubject := l.index[id]
		return !isSubject
	})
	return len(i.watched) < count
}

// refresh inspects one resource. It reads from its device unless it has done so within maxAge.
func (i *Inspector) refresh(ctx context.Context, id string, maxAge time.Duration) (before, after findings) {
	i.turn.Lock()
	defer i.turn.Unlock()
	state := i.host.State()
	t, found := i.taskOf(ctx, state, id)
	m := state.Member(i.host.Node)
	i.mu.Lock()
	w, paused := i.watched[id], i.changing[id] || i.unmounting > 0
	i.mu.Unlock()
	if before = w.findings; !found || m == nil || paused {
		return before, before
	}
	held := m.MayRun(id)
	// The node's own record is more current, but too slow for thousands of plain units. It also
	// outlasts a server that has exited during its start, because no stop follows that.
	if t.Mount != nil || held && t.usesStorage() {
		held = i.host.Manages(t.use.AgentUse)
	}
	if held != w.held || w.revision != state.Revision {
		w = watch{held: held, revision: state.Revision, since: time.Now()}
	}
	due := time.Since(w.read) >= maxAge
	if due {
		w.read = time.Now()
	}
	t.Baseline = i.baselineOf(t.Mount)
	if t.hasDisk() {
		t.MountUnits = i.mountUnits(ctx, due)
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	switch {
	case w.held:
		t.Identify = due && t.usesStorage()
		i.inspectHeld(ctx, t, &w)
	case due && t.usesStorage() && !state.IsWitness(m):
		i.inspectSpare(ctx, t, &w)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	isNews := due && t.Record.MountedTwice == "" // otherwise it could be recorded again after its cleanup
	mountedHere := w.Mounted || w.Stray != ""
	if isNews && mountedHere && i.mountedElsewhere(state, t) && i.mountedElsewhere(i.host.State(), t) {
		i.mountedTwice[id] = w.Record.FileSystems == nil || maps.Equal(w.Record.FileSystems, t.Record.FileSystems)
	}
	if w.Stray != "" && (m.HistoryOf(id) == nil || m.MayRun(id) || i.host.Manages(t.use.AgentUse)) {
		w.Stray = "" // a probe is about to find it, or has just done so
	}
	i.watched[id] = w
	return before, w.findings
}

// inspectHeld keeps the former findings while the storage hangs. A path check reports that.
func (i *Inspector) inspectHeld(ctx context.Context, t task, w *watch) {
	if t.IsProject && t.Volumes == nil { // An update may have removed the last local one.
		w.LocalData = nil
	}
	searchPause := min(max(w.searched.Sub(w.since), diskPause), maxSearchPause)
	searchDue := t.mayHaveLocalData() && time.Since(w.searched) >= searchPause
	if searchDue || t.Identify {
		t.Unit = i.footprint(ctx, t.use.Agent)
	}
	if searchDue {
		w.searched = time.Now()
		i.findOutside(ctx, t, w)
		t.Unit.Directories = append(t.Unit.Directories, w.LocalData...) // a file may be open only now and then
		t.FindData = !t.Unit.Started.IsZero() && !i.host.IsWebServer(t.Unit.Command)
	}
	if ctx.Err() != nil || t.Mount == nil && !t.hasData() && !t.Identify && !t.FindData {
		return
	}
	t.FindOpeners = t.Identify && w.openers.isDue()
	found, err := holderJob.run(ctx, &i.workers, t.Resource, t)
	if err != nil && t.FindOpeners {
		w.openers.note(nil) // a search that takes too long must not spoil the next inspection too
	}
	if err != nil {
		return
	}
	if t.Identify {
		found.Record.Parts, found.Record.PartsOf = t.partsToRecord(i.host.State(), i.host.Node)
	} else {
		found.Record = w.Record
	}
	found.MissingPart = t.missingPart(found.Record, w.MissingPart)
	if !t.FindData && t.Volumes == nil {
		found.LocalData, found.HostNamed = w.LocalData, w.HostNamed
	}
	if t.FindOpeners {
		w.openers.note(found.Openers)
	}
	found.Openers = w.openers.lasting
	found.Engine, found.ForeignListeners = w.Engine, w.ForeignListeners
	w.findings = found
}

// findOutside looks for the parts of a unit's service in which the search for data cannot look.
func (i *Inspector) findOutside(ctx context.Context, t task, w *watch) {
	cfg := &i.host.State().Config
	resource := cfg.FindResource(t.Resource)
	if resource == nil {
		return
	}
	ports := cfg.ServedPorts(resource, netip.Addr{})
	if outside, err := i.host.Outside(ctx, t.use.Agent.Type, ports); err == nil {
		w.Engine, w.ForeignListeners = outside.Engine, outside.Listeners
	}
}

func (i *Inspector) inspectSpare(ctx context.Context, t task, w *watch) {
	t.SearchMountPoint = w.openers.isDue() || w.BelowMount != ""
	found, err := spareJob.run(ctx, &i.workers, t.Resource, t)
	if t.SearchMountPoint {
		w.openers.note(found.MountPointUsers) // also after a search that took too long, which would spoil the next inspection
	}
	if err != nil {
		w.Verified, w.Unverified = false, err.Error()
		return
	}
	if w.openers.lasting != nil {
		found.Obstacle, found.Verified = cmp.Or(found.Obstacle, mountPointInUse(t.Mount.Directory, w.openers.lasting)), false
	}
	fatal, missing, err := i.compareParts(ctx, t)
	if err != nil {
		found.Unverified, found.Verified = cmp.Or(found.Unverified, err.Error()), false
	}
	if why := cmp.Or(fatal, missing); why != "" {
		found.Obstacle, found.Verified = cmp.Or(found.Obstacle, why), false
	}
	w.findings = found
}

// mountedElsewhere needs a recorded file system: without one, the other node may have another disk.
func (i *Inspector) mountedElsewhere(state *cluster.State, t task) bool {
	others := slices.DeleteFunc(cluster.MountedOn(state, t.Resource), func(node string) bool { return node == i.host.Node })
	return len(others) > 0 && t.Record.FileSystems != nil
}

// Prepare reports why this node could not use the storage of a resource.
func (i *Inspector) Prepare(ctx context.Context, use cluster.AgentUse) []cluster.AgentProblem {
	state := i.host.State()
	t, found := i.taskOf(ctx, state, use.Resource)
	differs := func(name string) bool { return param(t.use.Params, name) != param(use.Params, name) }
	otherMount := t.Mount != nil && (differs("device") || differs("directory"))
	if !found || t.use.Agent != use.Agent || otherMount {
		return i.prepareProposed(ctx, use)
	}
	if !t.usesStorage() {
		return nil
	}
	_, now := i.refresh(ctx, use.Resource, 0)
	if now.Stray != "" && i.mountedElsewhere(state, t) {
		now.Obstacle = "its disk is already mounted at " + now.Stray
	}
	if now.Obstacle == "" {
		return nil
	}
	return []cluster.AgentProblem{{Resource: use.Resource, Text: now.Obstacle, Remark: true, Lacks: cluster.FromAdministrator}}
}

// IsFull inspects at once whether a running primitive, or a mount before it, has no space left.
func (i *Inspector) IsFull(ctx context.Context, id string) bool {
	state := i.host.State()
	return slices.ContainsFunc(i.layoutOf(ctx, state).subjects, func(s subject) bool {
		mountsForIt := s.Mount != nil && slices.Contains(state.Config.Dependents()(s.Resource), id)
		mayUseStorage := s.usesStorage() || s.use.Agent == cluster.ContainerAgent
		if !mountsForIt && (s.Resource != id || !mayUseStorage) {
			return false
		}
		_, now := i.refresh(ctx, s.Resource, diskPause)
		return now.Full != nil
	})
}

var proposedJob = newInspectionJob("proposed", (*inspection).asProposed)

// prepareProposed opens no device, because it does not know what would provide that.
func (i *Inspector) prepareProposed(ctx context.Context, use cluster.AgentUse) (problems []cluster.AgentProblem) {
	s := subject{Mount: i.mountOf(ctx, use.Resource, use.Agent, use.Params)}
	if !use.New || s.Mount == nil {
		return nil
	}
	t := task{subject: s, MountUnits: i.mountUnits(ctx, true)}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	found, _ := proposedJob.run(ctx, &i.workers, use.Resource, t)
	if why := automaticObstacle(found.StorageReport); why != "" {
		problems = append(problems, cluster.AgentProblem{Resource: use.Resource, Text: why, Remark: true})
	}
	if found.Mounted && !use.Agent.MayBeUnit() { // a unit gets such a remark from its own agent
		problems = append(problems, cluster.AgentProblem{
			Resource: use.Resource, Remark: true, Code: cluster.AlreadyRuns,
			Text: s.Mount.Directory + " is already mounted, which the plan does not take into account",
			Hint: "the cluster adopts the mount; if it can stay there, the resources that depend on it are not restarted",
		})
	}
	return problems
}

// Reports returns the commands that bring this node's reports and records up to date. It does not block.
func (i *Inspector) Reports(state *cluster.State, m *cluster.Member) (commands []cluster.Command) {
	i.mu.Lock()
	defer i.mu.Unlock()
	reports := map[string]cluster.StorageReport{}
	for _, id := range slices.Sorted(maps.Keys(i.watched)) {
		w := i.watched[id]
		if !cluster.InspectsStorage(state, id) {
			delete(i.watched, id)
			delete(i.mountedTwice, id)
			continue
		}
		if !reflect.ValueOf(w.StorageReport).IsZero() {
			reports[id] = w.StorageReport
		}
		if record := cmp.Or(i.doubleMount(state, id), w.newRecord(state, m)); record != nil && state.FormatInUse() >= cluster.FormatStorage {
			commands = append(commands, cluster.Command{Storage: record})
		}
	}
	return append(commands, cluster.SetStorageReports(m, reports)...)
}

func (i *Inspector) doubleMount(state *cluster.State, id string) *cluster.StorageRecord {
	if !i.mountedTwice[id] || cluster.StorageRecordOf(state, id).MountedTwice != "" {
		delete(i.mountedTwice, id)
		return nil
	}
	return &cluster.StorageRecord{Resource: id, MountedTwice: i.host.Node}
}

// newRecord returns nil unless the whole service runs on m alone, with other storage than the recorded one.
func (w watch) newRecord(state *cluster.State, m *cluster.Member) *cluster.StorageRecord {
	id := w.Record.Resource
	old := cluster.StorageRecordOf(state, id)
	if state.FormatInUse() < cluster.FormatUnitParts {
		w.Record.Parts, w.Record.PartsOf = nil, ""
	}
	sameStorage := maps.Equal(old.FileSystems, w.Record.FileSystems) && maps.Equal(old.Accounts, w.Record.Accounts)
	sameParts := slices.Equal(old.Parts, w.Record.Parts) && old.PartsOf == w.Record.PartsOf
	if id == "" || sameStorage && sameParts {
		return nil
	}
	alone := slices.Equal(state.ActiveOn(state.Config.FindResource(id)), []string{m.Name})
	if !alone || !state.Facts.Service(state.Agreed().ServiceOf(id)).Serving() {
		return nil
	}
	return &w.Record
}
