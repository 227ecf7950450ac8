package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/host/cadence"
)

// Reload has a resource's server read its files again, and returns what it has not taken. Those texts
// may quote secrets.
func (a *Agent) Reload(ctx context.Context, resource string) (running bool, faults []string, err error) {
	for _, name := range a.states.Names() {
		if in := a.instance(name); cluster.ConfiguredID(name) == resource && in.state().Running {
			db, known := in.audited.database()
			if !known {
				return true, nil, errors.New("the server has not been inspected yet; try again")
			}
			faults, err = db.reloadAndVerify(ctx)
			return true, faults, err
		}
	}
	return false, nil, nil
}

func (db database) reloadHint() string { return "run 'ha postgres reload " + db.config.Name + "'" }

func (db database) reloadAndVerify(ctx context.Context) (faults []string, err error) {
	if db.state().Trial.Rejected != "" && db.acceptAgain(ctx) == nil {
		if err := db.enact(ctx); err != nil {
			db.changeTrial(func(t *trial) {
				t.Rejected = fmt.Sprintf("the changed configuration is not in force: %v; %s", err, db.reloadHint())
			})
			return nil, err
		}
	}
	db.files.Lock()
	db.issued = nil
	db.files.Unlock()
	if _, err := db.upkeep(); err != nil {
		return nil, err
	}
	s, err := db.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	before, err := s.Row(ctx, "select extract(epoch from pg_conf_load_time()), "+fileErrors)
	if err != nil {
		return nil, err
	}
	if db.reload(); before[1] != "" {
		faults = append(faults, before[1])
	} else if err := cadence.Poll(ctx, func() (bool, error) {
		return s.Holds(ctx, "select extract(epoch from pg_conf_load_time()) <> "+session.Literal(before[0]))
	}); err != nil {
		return nil, fmt.Errorf("wait for the reload: %w", err)
	}
	found, err := db.audit(ctx, s)
	for _, f := range found {
		faults = append(faults, f.Text)
	}
	// The server has only logged its reasons. The checks of a plan find them again.
	p := db.config.PostgresParams
	_, hbaErr := db.checkRules(ctx, conf.HBAFile, p.HBA)
	_, identErr := db.checkRules(ctx, conf.IdentFile, p.Ident)
	for _, reason := range []error{hbaErr, identErr, db.checkStart(ctx)} {
		if reason != nil {
			faults = append(faults, reason.Error())
		}
	}
	if problem := db.state().Trial.problem(); faults == nil && problem != "" {
		faults = append(faults, problem)
	}
	db.changed()
	return slices.Compact(faults), err
}
