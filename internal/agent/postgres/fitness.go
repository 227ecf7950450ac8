package postgres

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/survey"
	"linuxha/internal/cluster/replication"
)

const (
	// surveyInterval is a little less than two idle inspections.
	surveyInterval = 1900 * time.Millisecond
	// surveyFile, aside, has the faults, so that a host is known to be unfit from its first report on.
	surveyFile = "faults.json"
)

// surveyor runs the survey of a copy in the background.
type surveyor struct {
	busy    sync.Mutex // held during a step; guards the next three
	survey  survey.Survey
	saved   []byte
	missing []string // the tablespaces that the last step did not find

	mu       sync.Mutex
	epoch    uint64
	next     time.Time
	changed  map[string]string
	damage   string
	unlogged string
	copies   map[string]replication.CopyID // of the peers, whose reports lack that while a disk hangs
}

// recallFaults begins the survey of a database with what an earlier daemon has found.
func (db database) recallFaults(c datadir.Content) {
	v := &db.surveyor
	if c.Data != replication.Present || !v.busy.TryLock() {
		return
	}
	defer v.busy.Unlock()
	if v.survey.System == c.System {
		return
	}
	v.saved, _ = db.Dir.Read(filepath.Join(db.Dir.Aside(), surveyFile))
	v.survey = survey.Resume(c.System, v.saved)
	v.survey.Tablespaces = db.Dir.MissingTablespaces()
	v.missing = v.survey.Tablespaces
	db.publishSurvey()
}

func (in *instance) publishSurvey() {
	v := &in.surveyor
	var others []replication.Faults
	for _, peer := range in.peers() {
		others = append(others, peer.Faults())
	}
	for kind, found := range v.survey.Findings(others) {
		in.findings.set("survey "+string(kind), found...)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.changed, v.damage = v.survey.Changed(time.Now()), v.survey.Damage()
	v.unlogged = v.survey.Unlogged()
}

// assess completes a report, and starts the background work that is due.
func (db database) assess(report *replication.Report) {
	v, peers := &db.surveyor, db.peers()
	v.mu.Lock()
	defer v.mu.Unlock()
	report.Damage = v.damage
	if report.Role == replication.Primary {
		db.forgetReplay()
		if !db.config.DiscardUnlogged {
			report.Unlogged = v.unlogged
		}
		report.Changed, report.Streams = v.changed, v.markSlowStreams(report.Streams, peers)
	} else {
		db.findings.set(subscriptionsTopic) // only the primary reports them
	}
	switch epoch := db.state().Epoch; {
	case epoch != v.epoch: // a failover has the CPU to itself
		v.epoch, v.next = epoch, time.Now().Add(surveyInterval)
	case time.Now().After(v.next):
		v.next = time.Now().Add(surveyInterval)
		go db.probePorts(*report, peers)
		if report.Data == replication.Present && db.state().Running && !db.diskHangs() {
			go db.surveyStep(report.Role, peers[report.Source].Changed, time.Now())
		}
	}
}

func (v *surveyor) markSlowStreams(streams []replication.Stream, peers map[string]replication.Report) []replication.Stream {
	streams = slices.Clone(streams)
	known := v.copies
	v.copies = map[string]replication.CopyID{}
	for node, peer := range peers {
		v.copies[node] = cmp.Or(peer.Copy, known[node])
		if i := streamOf(v.copies[node], streams); i >= 0 {
			streams[i].SlowToSeal = peer.SlowToSeal()
		}
	}
	return streams
}

// streamOf returns the index of a replica's stream, or -1. A server that cannot be asked reports no epoch.
func streamOf(id replication.CopyID, streams []replication.Stream) int {
	return slices.IndexFunc(streams, func(s replication.Stream) bool { return strings.HasSuffix(s.Name, fmt.Sprintf("_c%d", id)) })
}

func (db database) surveyStep(role replication.Role, changed map[string]string, now time.Time) {
	v := &db.surveyor
	if !v.busy.TryLock() {
		return
	}
	defer v.busy.Unlock()
	// DROP TABLESPACE removes the directory before the link, so one look proves nothing.
	missing := db.Dir.MissingTablespaces()
	v.survey.Tablespaces = slices.DeleteFunc(slices.Clone(missing), func(location string) bool { return !slices.Contains(v.missing, location) })
	v.missing = missing
	for _, peer := range db.peers() {
		if peer.System == v.survey.System {
			v.survey.Hear(peer.Damage)
		}
	}
	if role == replication.Primary || role == replication.Replica {
		ctx, cancel := context.WithTimeout(context.Background(), inspectPatience)
		defer cancel()
		server := survey.Server{
			Ask: db.ask, Connect: db.connectIn, Exists: db.Dir.Exists, Load: db.loadLibraries,
			Primary: role == replication.Primary, Changed: changed,
		}
		v.survey.Step(ctx, server, now)
	}
	db.publishSurvey()
	// A write that fails is repeated in the next step.
	if text := v.survey.Save(); !bytes.Equal(text, v.saved) && db.Dir.WriteSynced(filepath.Join(db.Dir.Aside(), surveyFile), text) == nil {
		v.saved = text
	}
}

var errDisplaced = errors.New("the data directory is no longer the one that the server runs in; was a file system mounted or unmounted?")

// displaced reports whether the server has lost its directory, so that no order would reach it.
func (in *instance) displaced() bool {
	p := in.agent.servers.Latest(in.name)
	return p != nil && in.state().Dir.Displaced(p.PID)
}
