package migrate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/compat/cibimport"
	"linuxha/internal/compat/corosync"
	"linuxha/internal/compat/migrate/host"
	"linuxha/internal/compat/migrate/steps"
	"linuxha/internal/config"
)

// Report is the result of a check.
type Report struct {
	Unsupported []string `json:"unsupported,omitempty"` // need the manual procedure
	Obstacles   []string `json:"obstacles,omitempty"`   // must be fixed first
	Differences []string `json:"differences,omitempty"` // need consent
	Notes       []string `json:"notes,omitempty"`
	// Compared and NotCompared count the situations that both schedulers were given, or not.
	Compared    int `json:"compared"`
	NotCompared int `json:"not_compared,omitempty"`
	Past        int `json:"past"` // the compared inputs that Pacemaker has saved
}

// Refusals returns the findings that forbid a migration.
func (r *Report) Refusals(differencesAccepted bool) []string {
	if differencesAccepted {
		return slices.Concat(r.Unsupported, r.Obstacles)
	}
	return slices.Concat(r.Unsupported, r.Obstacles, r.Differences)
}

// ErrMigrated refuses a second migration.
var ErrMigrated = errors.New("ha has already taken over; 'ha migrate back' returns to Pacemaker")

// CheckTowards runs the check that is due before a run to the goal.
func (m *Migration) CheckTowards(ctx context.Context, goal steps.Phase) (*Report, error) {
	switch p := m.Phase(); {
	case goal == steps.Migrated && (p == steps.None || p == steps.Returned):
		return m.Check(ctx)
	case goal == steps.Returned && p == steps.None:
		return nil, errors.New("there is nothing to undo: 'ha migrate start' has not run on this cluster")
	case p == steps.Returned && !host.Parked(m.state):
		return nil, errors.New("there is nothing to undo: the present configuration does not come from 'ha migrate start'")
	case p == steps.Migrated && goal == p:
		return nil, ErrMigrated
	case goal == steps.Returned && p.WithHA():
		return m.checkBack(ctx)
	case p.WithHA(): // so no import replaces the configuration
		return &Report{Differences: m.lostSettings()}, nil
	}
	return &Report{}, nil
}

// Check compares ha with the running Pacemaker, and changes nothing.
func (m *Migration) Check(ctx context.Context) (*Report, error) {
	s, err := queryCIB(ctx)
	if err != nil {
		return nil, err
	}
	state, err := m.api.State(ctx)
	if err != nil {
		return nil, err
	}
	r := &Report{Unsupported: unsupported(s), Obstacles: obstacles(s, state)}
	if len(r.Refusals(true)) > 0 {
		return r, nil
	}
	views, err := m.askAll(ctx, host.Survey)
	if err != nil {
		return nil, err
	}
	m.record.AtBoot = nil
	for i, v := range views {
		if v.AtBoot {
			m.record.AtBoot = append(m.record.AtBoot, m.nodes[i])
		}
		for _, text := range v.Obstacles {
			r.Unsupported = append(r.Unsupported, m.nodes[i]+": "+text)
		}
	}
	r.Differences = compareHosts(state, m.nodes, views)
	if s, err = m.awaitPacemaker(ctx, briefly); err != nil {
		r.Obstacles = append(r.Obstacles, err.Error())
		return r, nil
	}
	cfg, err := r.convert(s, &state.Config)
	if err != nil || cfg == nil {
		return r, err
	}
	r.Notes = append(r.Notes, leftovers(cfg)...)
	if err := m.plan(ctx, r, cfg); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(views, func(v *client.HandoverView) bool { return v.HAAtBoot }) {
		r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool { return advisesAgainstBoot(cfg, note) })
	}
	r.Differences = slices.Concat(r.Differences, failCounts(&s.Status, "crm_resource --cleanup"), compareFencing(cfg, state.Members, views))
	for i, v := range views {
		r.comparePast(ctx, m.nodes[i], v.Inputs, cfg)
	}
	return r, r.compareDecisions(ctx, s, cfg)
}

// obstacles returns what is wrong with the two clusters as a pair.
func obstacles(s *snapshot, state *cluster.State) (out []string) {
	var theirs, ours []string
	for _, n := range s.Config.Nodes {
		if n.Kind == cluster.NodeCluster {
			theirs = append(theirs, n.Name)
		}
	}
	for _, m := range state.Members {
		ours = append(ours, m.Name)
	}
	for _, text := range contrast("has the node", theirs, ours) {
		out = append(out, text+"; join every host under its name in Pacemaker ('ha join --node NAME')")
	}
	if host.Paused(&s.Config) {
		out = append(out, "Pacemaker is in maintenance mode, so its status may be outdated; end that first")
	}
	if cfg := &state.Config; !host.Parked(state) || len(cfg.Resources) == 0 && (len(config.Objects(cfg)) > 1 || len(cfg.Options) > 0) {
		out = append(out, "ha already has a configuration, which the import would replace; begin with an empty cluster")
	}
	return out
}

// convert imports the CIB. It returns nil if the result is unusable, which r then explains.
func (r *Report) convert(live *snapshot, running *cluster.Config) (*cluster.Config, error) {
	const file = "/etc/corosync/corosync.conf"
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	settings, err := corosync.Parse(file, string(text))
	if err != nil {
		return nil, err
	}
	s, err := live.resumed()
	if err != nil {
		return nil, err
	}
	for _, w := range s.Warnings {
		r.Differences = append(r.Differences, "left out: "+w.Text)
	}
	remarks := cibimport.CIB(&s.Config, &s.Status, cibimport.Options{Root: os.DirFS("/"), Corosync: settings})
	hcl, more := config.Adopt(&s.Config, running.Name)
	for _, x := range append(remarks, more...) {
		switch line := x.At + ": " + x.Text; {
		case x.Kind == config.ToDo && (strings.HasPrefix(x.At, "ticket ") || strings.HasPrefix(x.At, "node ")): // toHA does that
		case x.Kind == config.ToDo && advisesAgainstBoot(&s.Config, x.Text): // compareBoot decides that
		case x.Kind == config.ToMend:
			r.Obstacles = append(r.Obstacles, line)
		case config.Incomplete([]config.Remark{x}):
			r.Differences = append(r.Differences, line)
		default:
			r.Notes = append(r.Notes, line)
		}
	}
	cfg, err := config.Parse(config.Source{Name: "cluster.hcl", Text: hcl})
	if err != nil {
		r.Obstacles = append(r.Obstacles, "the output of 'ha import' is invalid: "+err.Error())
		return nil, nil
	}
	if cfg.Origin = running.Origin; cfg.Detection == (cluster.Detection{}) {
		cfg.Detection = running.Detection
	}
	config.KeepAgentRecords(&cluster.Config{}, cfg) // those of an earlier attempt are stale
	return cfg, nil
}

// plan has every node check the agents and their parameters.
func (m *Migration) plan(ctx context.Context, r *Report, cfg *cluster.Config) error {
	p, err := m.api.Plan(ctx, withMaintenance(cfg, true))
	if invalid, is := errors.AsType[*client.Invalid](err); is {
		for _, problem := range invalid.Problems {
			if !problem.Remark {
				r.Obstacles = append(r.Obstacles, problem.String())
			}
		}
		return nil
	} else if err != nil {
		return err
	}
	for _, x := range p.Remarks {
		if x.Code != cluster.AlreadyRuns && x.Code != client.OtherManagerRuns {
			r.Notes = append(r.Notes, x.String())
		}
	}
	return nil
}

func withMaintenance(cfg *cluster.Config, on bool) *cluster.Config {
	cfg = config.Editable(cfg)
	config.SetHold(cfg, cluster.Hold{Kind: cluster.HoldMaintenance}, on)
	return cfg
}

// leftovers names the constraints of earlier moves and bans, which can defeat a later move.
func leftovers(cfg *cluster.Config) (out []string) {
	for _, l := range cfg.Locations {
		if title := "location " + l.ID; isOverride(title) {
			out = append(out, fmt.Sprintf("%s: it is left from a move or ban; after the migration, 'ha resource clear %s' removes all its moves and bans", title, l.Resource))
		}
	}
	return out
}

func failCounts(status *cluster.Status, cleanup string) (out []string) {
	for _, n := range status.Nodes {
		for _, p := range pairs(n.Attributes) {
			if name, is := strings.CutPrefix(p.Name, "fail-count-"); is && p.Value != "0" {
				resource, _, _ := strings.Cut(name, "#")
				out = append(out, fmt.Sprintf("%s has failed on %s, and fail counts are not handed over, so it may be started again; fix the cause or disable the resource, and run '%s'", resource, n.Name, cleanup))
			}
		}
	}
	return slices.Compact(out)
}

// compareFencing compares the devices that each manager would use for each node.
func compareFencing(cfg *cluster.Config, members []cluster.Member, views []*client.HandoverView) (out []string) {
	unsafe := fencesafety.Check(cfg, members)
	for _, target := range members {
		var theirs, ours []string
		for _, v := range views {
			theirs = append(theirs, v.Devices[target.Name]...)
		}
		slices.Sort(theirs)
		for _, d := range cfg.FenceDevices() {
			can, sure := fencesafety.CanFence(cfg, members, d, nil)(target.Name)
			if !sure { // both managers ask the device
				can = slices.Contains(theirs, d.ID)
			}
			callable := slices.ContainsFunc(members, func(m cluster.Member) bool { return !cfg.Bans(d.ID, m.Name) })
			if _, refused := unsafe[d.ID]; can && callable && !refused {
				ours = append(ours, d.ID)
			}
		}
		out = append(out, contrast("would fence "+target.Name+" with", slices.Compact(theirs), ours)...)
	}
	return out
}

// checkBack returns the changes that Pacemaker's stored configuration lacks.
func (m *Migration) checkBack(ctx context.Context) (*Report, error) {
	views, err := m.askAll(ctx, host.Look)
	if err != nil {
		return nil, err
	}
	r := &Report{Differences: changedBlocks(m.record.Blocks, blocks(&m.state.Config))}
	if r.Differences != nil {
		r.Notes = []string{fmt.Sprintf("Pacemaker resumes with its configuration from before the migration; 'ha config diff %d' shows what it lacks", m.record.Revision)}
	}
	if !m.Phase().Unfinished() {
		state, err := m.api.State(ctx)
		if err != nil {
			return nil, err
		}
		r.Differences = append(r.Differences, failCounts(quorateStatus(state), "ha resource cleanup")...)
	}
	if host.Paused(&m.state.Config) && !m.Phase().Unfinished() {
		r.Obstacles = []string{"ha is in maintenance, so its status may be outdated; run 'ha maintenance off' first"}
	}
	for i, v := range views {
		for _, text := range v.Obstacles {
			r.Obstacles = append(r.Obstacles, m.nodes[i]+": "+text)
		}
		if !v.Paused {
			r.Obstacles = append(r.Obstacles, m.nodes[i]+" has no stored CIB in maintenance mode; remove the node if it has joined since the migration, or set maintenance-mode=true if Pacemaker runs")
		}
	}
	return r, nil
}
