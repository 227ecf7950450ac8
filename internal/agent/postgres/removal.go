package postgres

import (
	"context"
	"path/filepath"
	"sync"

	"linuxha/internal/agent/postgres/conf"
	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/slots"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/core/event"
)

// Without the cluster nothing advances or limits its slots, so they would fill the disk of a server
// that an administrator starts after removing the block.

// removals remembers where the configured databases are. A stopped one gets no operation when it is removed.
type removals struct {
	mu       sync.Mutex
	revision uint64
	places   map[string][]cluster.NVPair
}

func (a *Agent) followRemovals() {
	r, s := &a.removals, a.host.State()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.places == nil {
		r.places = map[string][]cluster.NVPair{}
	}
	if r.revision != s.Revision {
		r.revision = s.Revision
		for _, id := range s.Agreed().Replicated() {
			r.places[id] = placeParams(&s.Config, id)
		}
	}
	for id, params := range r.places {
		if _, started := a.states.Get(id); started || s.Agreed().IsReplicated(id) {
			continue
		}
		delete(r.places, id)
		go func() { // the disk may hang
			if db, err := a.instance(id).database(context.Background(), event.Operation{Name: id, Params: params}); err == nil {
				db.launching.Lock()
				defer db.launching.Unlock()
				db.releaseIfRemoved(db.Dir)
			}
		}()
	}
}

func placeParams(cfg *cluster.Config, id string) (params []cluster.NVPair) {
	for _, name := range []string{"bin", "data", "user", "version"} {
		if value := cfg.Param(cfg.FindResource(id), name); value != "" {
			params = append(params, cluster.NVPair{Name: name, Value: value})
		}
	}
	return params
}

// releaseIfRemoved drops the cluster's slots, and gives back the settings of ALTER SYSTEM. A failure must
// not fail a stop, which would fence the node.
func (in *instance) releaseIfRemoved(dir datadir.Dir) {
	s, id := in.agent.host.State(), cluster.ConfiguredID(in.name)
	removed := s.Revision != 0 && !s.Agreed().IsReplicated(id)
	if !removed || dir.ClaimedBy() != builtin.PostgresName(id) || dir.Postmaster().PID != 0 {
		return
	}
	if err := reenableSettings(dir); err != nil {
		in.log.Warn("cannot restore the disabled lines of postgresql.auto.conf; uncomment them yourself", "error", err)
	}
	for _, name := range dir.Slots() {
		if !slots.Reserved(name) {
			continue
		}
		if err := dir.DropSlot(name); err != nil {
			in.log.Warn("cannot drop a slot of the removed database; drop it yourself, or it will retain WAL", "slot", name, "error", err)
		}
	}
}

func reenableSettings(dir datadir.Dir) error {
	file := filepath.Join(dir.Path, conf.AutoFile)
	auto, _ := dir.Read(file) // a server does without it too
	restored := conf.Reenable(string(auto))
	if restored == string(auto) {
		return nil
	}
	return dir.WriteSynced(file, []byte(restored))
}
