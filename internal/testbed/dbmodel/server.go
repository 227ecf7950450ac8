package dbmodel

import (
	"maps"
	"slices"

	"linuxha/internal/cluster/replication"
)

// Server is one node's data directory, and the server process and job that may be using it.
type Server struct {
	// Disk may be saved and assigned again while nothing runs, as a snapshot is restored.
	Disk

	// Findings are the faults of the host, which only its reports show.
	Findings []replication.Finding
	// Recovery is how the server's starts go, until it is changed.
	Recovery Recovery

	db   *Database
	node string
	job  *replication.Order
	*process
}

// Recovery is how a server that starts gets on with its WAL.
type Recovery int

const (
	RecoveryEnds   Recovery = iota
	RecoveryGoesOn          // it advances, and does not end
	RecoveryStalls
)

// Disk is what survives a power cut.
type Disk struct {
	data      replication.Data
	system    string
	label     replication.CopyID
	inherited replication.CopyID // see Report.Inherited
	wal       wal
	vanished  bool
	byHand    bool   // see Report.ByHand
	oldest    uint64 // it can supply only the records after this one
}

// process is what ends with the server.
type process struct {
	recovering bool
	stuck      bool // it replays nothing
	replayed   uint64
	epoch      uint64
	source     link // as ordered
	receiver   link // as in force
	stranded   bool

	foreign    bool // an administrator has started it
	primary    bool
	enforced   requirement
	pending    *requirement
	enforcedAt uint64
	waiting    []uint64          // commits
	streams    map[string]uint64 // what each name has confirmed
}

type link struct{ node, name string }

type requirement struct {
	serial uint64
	k      int
	names  []string
}

// Start starts the server as a replica without a source, if there is data.
func (s *Server) Start() {
	if s.process == nil && s.job == nil && s.data == replication.Present {
		s.process = &process{recovering: true, replayed: s.wal.end / 2}
	}
}

// StartByHand replaces the server with a primary that waits for no replica. A replica is promoted
// onto its next timeline for that.
func (s *Server) StartByHand(promote bool) {
	s.Shutdown()
	s.process = &process{foreign: true, primary: true, streams: map[string]uint64{}}
	s.db.byHand, s.byHand = true, true
	if promote {
		timeline := s.wal.history.Timeline() + 1
		s.db.timelines[timeline] = true
		s.extend(s.wal.branch(timeline))
	}
}

// IsForeign reports whether the server was started by hand. Neither the agent nor a replica can use it.
func (s *Server) IsForeign() bool { return s.process != nil && s.foreign }

// Stop ends the server and the job at once.
func (s *Server) Stop() {
	if s.process != nil {
		s.disconnect()
	}
	s.process, s.job = nil, nil
}

// Shutdown ends the server after the replicas that it reaches have received everything.
func (s *Server) Shutdown() {
	for _, node := range slices.Sorted(maps.Keys(s.db.servers)) {
		if other := s.db.servers[node]; other.process != nil && other.receiver.node == s.node {
			other.receive(s.wal.end)
		}
	}
	s.Stop()
}

// Wipe empties the data directory.
func (s *Server) Wipe() {
	s.Stop()
	s.Disk = Disk{data: replication.Empty}
}

// Unmount takes the disk away, and returns it.
func (s *Server) Unmount() (disk Disk) {
	s.Stop()
	disk, s.Disk = s.Disk, Disk{data: replication.Empty, vanished: true}
	return disk
}

// Inherit replaces the data with a disk that was labelled under another node's name.
func (s *Server) Inherit(disk Disk) {
	s.Stop()
	s.Disk = disk
	s.inherited, s.label = disk.label, 0
}

// StopReplay makes a running replica replay nothing until its restart. It still confirms commits.
func (s *Server) StopReplay() { s.stuck = true }

// ResumeReplay undoes StopReplay.
func (s *Server) ResumeReplay() { s.stuck = false }

// Install puts an unlabelled database of some length into the directory.
func (s *Server) Install(system string, length uint64) {
	s.Stop()
	s.Disk = Disk{data: replication.Present, system: system, wal: wal{replication.History{{Timeline: 1}}, length}}
}

// Recycle removes the WAL that others could fetch.
func (s *Server) Recycle() { s.oldest = s.wal.end }

// IsPrimary reports whether the server accepts writes.
func (s *Server) IsPrimary() bool { return s.process != nil && s.primary }

// Position returns the end of the WAL on the disk.
func (d Disk) Position() replication.Position { return d.wal.position() }

// Has reports whether the disk has the WAL up to a position.
func (d Disk) Has(p replication.Position) bool { return d.data == replication.Present && d.wal.has(p) }

// Write begins a commit, if the server is a primary.
func (s *Server) Write() {
	if s.IsPrimary() {
		s.extend(wal{s.wal.history, s.wal.end + 1})
		s.waiting = append(s.waiting, s.wal.end)
		s.acknowledge()
	}
}

// Advance lets the server do one of the things that it does by itself, chosen by any number. Calls
// with the numbers below Activities do them all.
func (s *Server) Advance(activity int) {
	switch activity %= Activities; {
	case s.job != nil:
		if activity == 0 {
			s.finishJob()
		}
	case s.process == nil:
	case s.recovering && s.Recovery != RecoveryEnds:
	case activity == 0:
		s.reload()
	case activity == 1:
		s.receive(s.wal.end + 1)
	case activity == 2:
		s.receive(^uint64(0))
	case activity == 3:
		s.confirm()
	case activity == 4 && !s.stuck:
		s.replayed = s.wal.end
	}
}

// Activities is the number of things that a server does by itself.
const Activities = 5

// reload puts the last orders in force.
func (s *Server) reload() {
	s.recovering = false
	if s.receiver != s.source {
		s.disconnect()
		s.receiver, s.stranded = s.source, false
	}
	if s.pending != nil {
		s.enforced, s.enforcedAt, s.pending = *s.pending, s.wal.end, nil
		s.acknowledge()
	}
}

func (s *Server) disconnect() {
	if from := s.db.connect(s.node, s.receiver.node); from != nil {
		delete(from.streams, s.receiver.name)
	}
}

func (s *Server) receive(limit uint64) {
	from := s.db.connect(s.node, s.receiver.node)
	if from == nil || from.wal.end <= s.wal.end || !from.wal.has(s.wal.position()) {
		return
	}
	if s.stranded = s.wal.end < from.oldest && from.primary; !s.stranded {
		s.extend(from.wal.upTo(min(limit, from.wal.end)))
	}
}

// confirm reports an offset, which says nothing about the timeline.
func (s *Server) confirm() {
	if from := s.db.connect(s.node, s.receiver.node); from != nil && from.primary && s.receiver.name != "" && !s.stranded {
		from.streams[s.receiver.name] = s.wal.end
		from.acknowledge()
	}
}

func (s *Server) acknowledge() {
	for len(s.waiting) > 0 {
		confirmations := 0
		for _, name := range s.enforced.names {
			if s.streams[name] >= s.waiting[0] {
				confirmations++
			}
		}
		if confirmations < s.enforced.k {
			return
		}
		s.db.acked[s.wal.history.Timeline()] = s.waiting[0]
		s.db.commits++
		s.waiting = s.waiting[1:]
	}
}

// extend replaces the WAL, and notes that the copy has had it.
func (s *Server) extend(w wal) {
	s.wal = w
	if m := (replication.Member{Node: s.node, Copy: s.label}); !s.db.lives[m].has(w.position()) {
		s.db.lives[m] = w
	}
}
