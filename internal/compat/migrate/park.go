package migrate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// parked keeps the resources, because ha would have to stop removed ones. It drops all options, some
// of which act even in maintenance, but not the records that agents keep among them.
func parked(now *cluster.Config) *cluster.Config {
	cfg := config.Editable(now)
	cfg.Options, cfg.Alerts, cfg.Watchdog, cfg.Tiebreaker = nil, nil, nil, nil
	config.SetOption(cfg, settings.Fencing.Name, cluster.NVPair{Value: "false"})
	config.KeepProperties(now, cfg)
	return withMaintenance(cfg, true)
}

// unparked puts back what parked took from before. Whatever has been set since then wins.
func unparked(now, before *cluster.Config) *cluster.Config {
	cfg := config.Editable(now)
	cfg.Watchdog, cfg.Tiebreaker = cmp.Or(now.Watchdog, before.Watchdog), cmp.Or(now.Tiebreaker, before.Tiebreaker)
	for _, old := range before.Alerts {
		if !slices.ContainsFunc(now.Alerts, func(a cluster.Alert) bool { return a.ID == old.ID }) {
			cfg.Alerts = append(slices.Clip(cfg.Alerts), old)
		}
	}
	cfg.Options = slices.Clone(before.Options)
	for _, set := range now.Options {
		if slices.ContainsFunc(before.Options, func(old cluster.AttrSet) bool { return reflect.DeepEqual(old, set) }) {
			continue
		}
		if set.Rule != nil || set.Ref != "" {
			cfg.Options = append(cfg.Options, set)
			continue
		}
		for _, p := range set.Pairs {
			if p.Name != settings.Fencing.Name || p.Value != "false" {
				config.SetOption(cfg, p.Name, p)
			}
		}
	}
	config.KeepProperties(now, cfg)
	return cfg
}

func (r *run) parkHA() error {
	state, err := r.state()
	if err != nil || len(state.Config.Resources) == 0 {
		return err
	}
	options := config.WithoutAgentRecords(withMaintenance(&state.Config, false)).Options
	r.record.Parked = append(r.record.Parked, client.ParkedSettings{Revision: state.Revision, Options: options})
	if err := r.Enter(r.Phase()); err != nil {
		return err
	}
	_, err = r.configure(0, parked(&state.Config), "handed back to Pacemaker")
	return err
}

// unparkHA is needed if a parked ha was resumed by hand: it then has the current records, so no
// import replaces its configuration.
func (r *run) unparkHA() error {
	if len(r.record.Parked) == 0 {
		return nil
	}
	state, err := r.state()
	if err != nil {
		return err
	}
	cfg := &state.Config
	for _, p := range slices.Backward(r.record.Parked) {
		before, err := r.configAt(p.Revision)
		if err != nil {
			return fmt.Errorf("cannot restore the fencing and alerts of ha: %w; repeat the command on another node, or run 'ha migrate back'", err)
		}
		before.Options = p.Options
		cfg = unparked(cfg, before)
	}
	if _, err := r.configure(state.Revision, cfg, "restored the fencing and alerts"); err != nil {
		return fmt.Errorf("cannot restore the fencing and alerts of ha: %w; correct its configuration and repeat the command, or run 'ha migrate back'", err)
	}
	r.record.Parked = nil
	return nil
}

// configAt reads the history, which skips the revisions that differ only in what commands have set.
func (r *run) configAt(revision uint64) (*cluster.Config, error) {
	kept, err := r.api.History(r.ctx)
	if err != nil {
		return nil, err
	}
	for _, entry := range slices.Backward(kept) {
		if entry.Revision <= revision {
			f, err := r.api.Former(r.ctx, entry.Revision)
			if err != nil {
				return nil, err
			}
			return config.Parse(config.Source{Name: f.File, Text: []byte(f.Text)})
		}
	}
	return nil, fmt.Errorf("%s no longer has revision %d", r.local, revision)
}
