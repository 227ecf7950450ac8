// Package dbmodel is a model of a replicated database, on which the rules of package replication are
// tested. Its servers keep the contract of replication.Order and replication.Report and nothing more:
// a replica goes on confirming for a while after it was told to stop, a diverged one confirms commits
// that it lacks, and a new set comes into force late.
//
// The model has no clock. A test decides which server takes a step when, either directly, through
// [Cluster], or in the simulator.
package dbmodel

import (
	"fmt"
	"maps"
	"slices"

	"linuxha/internal/cluster/replication"
)

// Database is all copies of one database, and the truth about what its clients were told.
type Database struct {
	// Reaches reports whether two nodes can replicate. If it is nil, all can.
	Reaches func(a, b string) bool

	servers   map[string]*Server
	acked     map[uint32]uint64          // the last acknowledged offset of each timeline
	lives     map[replication.Member]wal // the furthest WAL that each labelled copy has ever had
	timelines map[uint32]bool            // those that a primary has begun
	byHand    bool                       // a server has been started by hand
	commits   int
	systems   int
	breach    error
}

// New returns a database whose nodes all have empty directories.
func New() *Database {
	return &Database{servers: map[string]*Server{}, acked: map[uint32]uint64{}, lives: map[replication.Member]wal{}, timelines: map[uint32]bool{}}
}

// Server returns a node's server.
func (db *Database) Server(node string) *Server {
	if db.servers[node] == nil {
		db.servers[node] = &Server{db: db, node: node, Disk: Disk{data: replication.Empty}}
	}
	return db.servers[node]
}

// Commits returns the number of commits that have been acknowledged.
func (db *Database) Commits() int { return db.commits }

// Check returns an error if the newest committed record breaks the invariant, if its primary lacks an
// acknowledged commit, or if a server has been misused.
func (db *Database) Check(r replication.Record) error {
	if db.breach != nil {
		return db.breach
	}
	if r.Doubted || r.Adopting != "" || r.Unattended && db.byHand {
		return nil // the record makes no claim until the next epoch opens
	}
	for _, commit := range db.lastCommits() {
		if r.IsOpen() && !db.lives[r.Primary].has(commit) {
			return fmt.Errorf("%s is the primary of epoch %d, and lacks the acknowledged commit at %s", r.Primary.Node, r.Epoch, commit)
		}
		confirmed := func(s replication.Set) bool {
			holders := 0
			for _, m := range s.Members {
				if db.lives[m].has(commit) {
					holders++
				}
			}
			return holders >= s.K
		}
		if !(wal{r.History, r.Floor.Offset}).has(commit) && !slices.ContainsFunc(r.Sets, confirmed) {
			return fmt.Errorf("the acknowledged commit at %s is neither below the floor, %s, nor on enough members of %v", commit, r.Floor, r.Sets)
		}
	}
	return nil
}

// Forgive forgets the acknowledged commits that a node lacks, as an administrator who accepts their loss.
func (db *Database) Forgive(node string) {
	w := db.Server(node).wal
	for timeline, offset := range db.acked {
		if end, found := w.endOf(timeline); found {
			db.acked[timeline] = min(offset, end)
		} else {
			delete(db.acked, timeline)
		}
	}
}

// lastCommits returns the last acknowledged commit of each timeline. Who has it has the earlier ones.
func (db *Database) lastCommits() []replication.Position {
	var commits []replication.Position
	for _, timeline := range slices.Sorted(maps.Keys(db.acked)) {
		commits = append(commits, replication.Position{Timeline: timeline, Offset: db.acked[timeline]})
	}
	return commits
}

func (db *Database) fail(format string, args ...any) {
	if db.breach == nil {
		db.breach = fmt.Errorf(format, args...)
	}
}

// connect returns the server on a node if it is running and can be reached.
func (db *Database) connect(from, to string) *Server {
	if s := db.servers[to]; s != nil && s.process != nil && !s.recovering && !s.foreign && (db.Reaches == nil || db.Reaches(from, to)) {
		return s
	}
	return nil
}
