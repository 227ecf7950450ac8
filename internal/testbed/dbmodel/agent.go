package dbmodel

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster/replication"
)

// Inspect returns what an agent would report.
func (s *Server) Inspect() replication.Report {
	rep := replication.Report{Data: s.data, System: s.system, Copy: s.label, Inherited: s.inherited, Role: replication.Down, Vanished: s.vanished, Findings: s.Findings}
	switch {
	case s.job != nil:
		rep.Job = &replication.Job{Kind: s.job.Kind}
	case s.process == nil:
	case s.foreign:
		return replication.Report{Data: replication.Unusable, Role: replication.Down, Foreign: true}
	case s.recovering:
		rep.Role, rep.Recovers = replication.Starting, s.Recovery != RecoveryStalls
	case s.primary:
		rep.Role, rep.Position, rep.History = replication.Primary, s.wal.position(), s.wal.history
		rep.Enforced, rep.EnforcedAt = s.enforced.serial, s.enforcedAt
		for _, name := range slices.Sorted(maps.Keys(s.streams)) {
			rep.Streams = append(rep.Streams, replication.Stream{Name: name, Flushed: s.streams[name], Replayed: s.streams[name], SlowToSeal: s.db.isStuck(name)})
		}
	default:
		replayed := s.wal.upTo(max(s.replayed, 1))
		rep.Role, rep.Position, rep.History = replication.Replica, replayed.position(), replayed.history
		rep.Epoch, rep.Source, rep.Stranded = s.epoch, s.source.node, s.stranded
		rep.Sealed = s.source == link{} && s.receiver == link{} && s.replayed == s.wal.end
		rep.ByHand = rep.Sealed && s.byHand
	}
	return rep
}

// isStuck reports whether the replica that streams under a name has stopped its replay.
func (db *Database) isStuck(name string) bool {
	for _, s := range db.servers {
		if s.process != nil && s.stuck && s.receiver.name == name {
			return true
		}
	}
	return false
}

// Execute carries out an order. Most take effect only as the server advances.
func (s *Server) Execute(o replication.Order) error {
	if s.job != nil {
		return errors.New("a job is running")
	}
	if s.IsForeign() {
		return errors.New("another server is running")
	}
	replaced := o.Replaces != 0 && o.Replaces == s.label
	if s.data == replication.Present && !replaced && (o.System != "" && o.System != s.system || o.Kind == replication.Create) {
		s.db.fail("%s was ordered to %s data that is not the cluster's", s.node, o.Kind)
		return s.db.breach
	}
	switch o.Kind {
	case replication.Create, replication.Rewind, replication.Rebuild:
		return s.beginJob(o)
	}
	if s.data != replication.Present {
		return errors.New("there is no data")
	}
	switch o.Kind {
	case replication.Label:
		s.label, s.inherited = o.Copy, 0
		s.extend(s.wal)
		return nil
	case replication.Seal:
		if s.IsPrimary() {
			s.Stop()
		}
		s.Start()
		s.epoch, s.source = o.Epoch, link{}
		return nil
	}
	if s.process == nil {
		return errors.New("the server is down")
	}
	switch {
	case o.Kind == replication.Retain:
	case o.Kind == replication.Promote:
		return s.promote(o)
	case o.Kind == replication.Require && s.primary:
		s.pending = &requirement{o.Set.Serial, o.Set.K, o.Set.Names(o.Epoch)}
	case (o.Kind == replication.Follow || o.Kind == replication.Fetch) && !s.primary:
		s.epoch, s.source = o.Epoch, link{o.Source, o.Name}
		s.byHand = false
	default:
		return fmt.Errorf("cannot %s in this role", o.Kind)
	}
	return nil
}

func (s *Server) promote(o replication.Order) error {
	if s.primary && s.wal.history.Timeline() == o.Timeline {
		return nil
	}
	if s.primary || s.label != o.Copy || !s.wal.has(o.Position) || s.wal.history.Timeline() >= o.Timeline {
		return errors.New("this is not the copy that was chosen")
	}
	if s.db.timelines[o.Timeline] {
		s.db.fail("%s begins timeline %d, which has been used before", s.node, o.Timeline)
	}
	s.db.timelines[o.Timeline] = true
	s.byHand = false
	s.disconnect()
	s.process = &process{primary: true, streams: map[string]uint64{}, enforced: requirement{o.Set.Serial, o.Set.K, o.Set.Names(o.Epoch)}}
	s.extend(s.wal.branch(o.Timeline))
	return nil
}

func (s *Server) beginJob(o replication.Order) error {
	if o.Kind != replication.Create && s.jobSource(o) == nil {
		return errors.New("the source is not the primary")
	}
	s.Stop()
	s.Disk, s.job = Disk{data: replication.Partial}, &o
	return nil
}

func (s *Server) jobSource(o replication.Order) *Server {
	if from := s.db.connect(s.node, o.Source); from != nil && from.primary && from.wal.history.Timeline() == o.Timeline {
		return from
	}
	return nil
}

// finishJob ends the job. If its source is gone, the directory stays marked.
func (s *Server) finishJob() {
	o := *s.job
	s.job = nil
	if o.Kind == replication.Create {
		s.db.systems++
		s.Install(fmt.Sprint("system", s.db.systems), 1)
	} else if from := s.jobSource(o); from != nil {
		s.Disk = Disk{data: replication.Present, system: from.system, wal: from.wal}
	} else {
		return
	}
	s.label = o.Copy
	s.extend(s.wal)
}
