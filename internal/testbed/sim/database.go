package sim

import (
	"slices"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
	"linuxha/internal/testbed/dbmodel"
)

// databaseName is the primitive of a world's promotable clone. In a world with Shape.Replicated, its
// agent is ha:postgres, and the servers are those of package dbmodel.
const databaseName = "database"

// database is the model database of a world.
type database struct {
	*dbmodel.Database
	record  replication.Record // of the newest state
	policy  replication.Policy
	blocked map[string]int    // how many faults keep a host from replicating
	noticed map[string]notice // what each daemon was last told of
	stuck   *Host             // on which every order fails

	committed time.Duration // when a commit was last acknowledged
	cutUntil  time.Duration // when the last random cut of the replication ends
}

// notice is the part of a report whose change an agent announces.
type notice struct {
	role    replication.Role
	job     bool
	streams int
}

// startDatabase lets the servers work, and a client write to every primary.
func (w *World) startDatabase() {
	db := &database{Database: dbmodel.New(), blocked: map[string]int{}, noticed: map[string]notice{}}
	db.Reaches = func(a, b string) bool {
		x, y := w.byName[a], w.byName[b]
		return db.blocked[a]+db.blocked[b] == 0 && y.awake <= w.now && y.gateIsOpen() && !y.agents.diskHangs && w.net.reaches(x, y) && w.net.reaches(y, x)
	}
	w.db = db
	w.after(0, w.advanceDatabase)
}

func (w *World) advanceDatabase() {
	commits := w.db.Commits()
	for _, h := range w.hosts {
		if h.checkGate(); !h.power || h.awake > w.now || h.agents.diskHangs {
			continue
		}
		s := h.server()
		if h.gateIsOpen() {
			s.Write()
		}
		for activity := range dbmodel.Activities {
			if w.chance(0.7) {
				s.Advance(activity)
			}
		}
		rep := s.Inspect()
		if n := (notice{rep.Role, rep.Job != nil, len(rep.Streams)}); n != w.db.noticed[h.name] {
			w.db.noticed[h.name] = n
			h.daemonStep(event.ReplicaChanged{Name: databaseName})
		}
	}
	if w.db.Commits() > commits {
		w.db.committed = w.now
	}
	w.checkDatabase()
	w.after(w.between(time.Millisecond, 30*time.Millisecond), w.advanceDatabase)
}

// commitsWait reports whether the world has a model database that acknowledges no commits.
func (w *World) commitsWait() bool { return w.db != nil && w.now-w.db.committed > time.Second }

func (h *Host) server() *dbmodel.Server { return h.w.db.Server(h.name) }

// followRecord takes the record from the newest state.
func (w *World) followRecord(s *cluster.State) {
	r := s.Replicated(databaseName)
	if r.Epoch > w.db.record.Epoch {
		w.count("epoch opened")
		if w.db.record.Accepted != "" {
			w.db.Forgive(w.db.record.Accepted)
		}
	}
	changed := r.Phase != w.db.record.Phase || r.Serial != w.db.record.Serial || len(r.Sets) != len(w.db.record.Sets) || len(r.Answers) != len(w.db.record.Answers)
	w.db.record, w.db.policy = r, s.ReplicationContext(databaseName).Policy
	w.checkDatabase()
	if changed {
		w.note("record: %+v", r)
	}
	if changed && w.watching() {
		w.step(w.hosts[0], stepReplicates)
	}
}

func (w *World) checkDatabase() {
	if err := w.db.Check(w.db.record); err != nil && len(w.truth.Breaches) == 0 {
		w.truth.Uncovered(w.now, err)
	}
}

// replicates returns what is wrong with the database when all hosts are up, or "".
func (w *World) replicates() string {
	if w.db == nil {
		return ""
	}
	if err := w.db.Healthy(w.db.record, w.db.policy, w.db.policy.Nodes); err != nil {
		return err.Error()
	}
	return ""
}

// needsRebuild reports whether h has diverged data that only an administrator may overwrite. That is
// a copy that has returned ahead of a promotion (R9), or one whose node was removed, so that the
// record has forgotten its label (R8).
func (h *Host) needsRebuild() bool {
	r, rep := h.w.db.record, h.server().Inspect()
	forgotten := h.rejoined && r.Copies[h.name].Guarded
	diverged := rep.Sealed && !r.History.Includes(rep.Position)
	return replication.ReturnedAhead(r, h.name, rep) || forgotten && diverged
}

// rebuildDiverged is what an administrator does about such copies. The check of the commits shows
// that they have none that was acknowledged.
func (w *World) rebuildDiverged() {
	for _, h := range w.hosts {
		if h.needsRebuild() {
			change := &cluster.ReplicationChange{Resource: databaseName, Change: w.db.record.RequestRebuild(h.name)}
			w.count("diverged copy rebuilt")
			w.ask(h, event.Request{Commands: []cluster.Command{{Replication: change}}}, func(reply event.Reply) {
				if reply.Err == nil {
					w.forced = w.now
				}
			})
		}
	}
}

// replicate carries out a call of the daemon.
func (h *Host) replicate(call event.ReplicaCall) {
	w, answer := h.w, event.ReplicaInspected{ID: call.ID}
	h.inLife(w.between(time.Millisecond, 10*time.Millisecond), func() {
		if call.Order != nil && (w.db.stuck == h || h.agents.diskHangs) {
			answer.OrderError = "it does not respond"
		} else if call.Order != nil && call.Order.Kind == replication.Seal && h.agents.replicaDied {
			answer.OrderError = "the server has ended"
		} else if call.Order != nil {
			if err := h.server().Execute(*call.Order); err != nil {
				answer.OrderError = err.Error()
			}
			h.agents.followServer()
			if w.count("order " + string(call.Order.Kind)); call.Order.Kind != replication.Retain && w.watching() {
				w.step(h, stepReplicates)
			}
		}
		answer.Report = h.server().Inspect()
		h.inLife(w.between(time.Millisecond, 5*time.Millisecond), func() { h.daemonStep(answer) })
	})
}

// modelled reports whether a service is the model database.
func (a *agents) modelled(name string) bool { return a.h.w.db != nil && name == databaseName }

// followServer notes that a seal has ended a primary, or has started a server that had died.
func (a *agents) followServer() {
	if a.active[databaseName] == nil && a.h.server().Inspect().Role != replication.Down {
		a.activate(event.Operation{Name: databaseName, Resource: databaseName})
	}
	if p := a.active[databaseName]; p != nil && p.promoted && !a.h.server().IsPrimary() {
		p.promoted = false
		a.h.w.truth.Demote(a.h.name, p.service)
	}
}

// operateServer does to the server what an operation that is about to succeed does. A start does
// nothing, since the first seal starts the server.
func (a *agents) operateServer(op event.Operation) error {
	switch s := a.h.server(); op.Action {
	case "start":
		a.replicaDied = false
	case "promote":
		if a.active[op.Name] != nil {
			return s.Execute(*op.Promotion)
		}
	case "demote", "stop":
		if s.IsForeign() {
			a.activate(op) // the instance has no server, but stays started until its stop has ended
			break
		}
		if op.Abrupt {
			s.Stop()
		}
		s.Shutdown()
		a.replicaDied = false
	}
	return nil
}

// replicatedResource returns the clone of the model database.
func (s *Shape) replicatedResource(p cluster.Resource) cluster.Resource {
	p.Agent, p.Params = cluster.PostgresAgent, attributes("database-params", s.Replication...)
	if s.PromoteAfter != "" {
		p.Params = append(p.Params, attributes("database-failover", cluster.PromoteAfterParam, string(s.PromoteAfter))...)
	}
	return cluster.Resource{ID: "p", Kind: cluster.Clone, Children: []cluster.Resource{p}, Meta: attributes("p-meta", "promotable", "true")}
}

// databaseShape draws a world with the model database. It is the world of the same seed otherwise.
func databaseShape(seed uint64) Shape {
	s := shapeOf(seed)
	s.Promotable, s.Replicated, s.Lying, s.Many = true, true, false, 0
	switch rng := s.rand(50); {
	case s.Nodes >= 4 && rng.IntN(2) == 0:
		s.Replication = []string{cluster.SynchronousParam, "2"}
	case s.Nodes >= 2 && rng.IntN(4) == 0:
		s.Replication = []string{cluster.SynchronousMinParam, "1"}
	}
	return s
}

var databaseKinds = []string{"primary dies", "primary crashes", "switchover", "replication cut", "crash in replication", "kill in replication"}

// databaseFaults adds faults that are aimed at the database to those of every world.
func databaseFaults(s Shape, length time.Duration) []Fault {
	faults, rng := planFaults(s, length), s.rand(51)
	for range 1 + int(length/(20*time.Second)) {
		f := aimedFault(s, length, rng, databaseKinds)
		f.For = time.Duration(50+rng.IntN(10000)) * time.Millisecond
		faults = append(faults, f)
	}
	return inOrder(faults)
}

// hitDatabase lets a fault happen if it is one of databaseKinds.
func (w *World) hitDatabase(f Fault, h *Host) bool {
	if !slices.Contains(databaseKinds, f.Kind) {
		return false
	}
	primary := w.byName[w.db.record.Primary.Node]
	if primary == nil || !primary.power {
		return true
	}
	switch f.Kind {
	case "primary dies":
		primary.agents.die(databaseName)
	case "primary crashes":
		w.crash(primary, f.For)
	case "switchover":
		w.ask(h, switchover(w.hosts[f.Peer].name))
	case "replication cut":
		w.db.blocked[h.name]++
		w.db.cutUntil = max(w.db.cutUntil, w.now+f.For)
		w.after(f.For, func() { w.db.blocked[h.name]-- })
	default:
		w.traps = append(w.traps, &trap{step: stepReplicates, after: w.rng.IntN(20), until: w.now + 15*time.Second, do: func(*Host, string) {
			if f.Kind == "crash in replication" {
				w.crash(h, f.For)
			} else {
				h.kill()
				w.startAgain(h, f.For)
			}
		}})
		primary.agents.die(databaseName)
	}
	return true
}

func switchover(node string) event.Request {
	return event.Request{Commands: []cluster.Command{{Move: &cluster.Move{Resource: "p", Node: node}}}}
}
