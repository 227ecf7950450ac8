package postgres

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"linuxha/internal/agent/postgres/disktest"
	"linuxha/internal/agent/postgres/session"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/cluster/replication"
	"linuxha/internal/core/event"
)

// A running server may have a hung disk, or refuse the agent. Both are reported. A primary fails for
// them only if a replica is better off, because a failover cannot cure what all nodes have.

const (
	hangsAfter     = 5 * time.Second  // a test write, a new session or a stream is then reported
	refusalTimeout = 20 * time.Second // until a primary that alone refuses the agent fails
	// probation keeps the role from returning to a disk that has recovered for a moment.
	probation = 20 * time.Second
)

// vitals is what an instance knows of these faults. It outlasts a stop.
type vitals struct {
	disks                          disktest.Tester
	inspections, monitors, changes abandoned

	// instance.mu guards the rest.
	diskFailed   bool // the last monitor has failed the primary for its disk
	stopBy       time.Time
	suspectUntil time.Time
}

// symptoms is the part that ends with the server.
type symptoms struct {
	connecting            time.Time // since when the monitor waits for a session
	badDisk, refusesAlone spell
	streams               map[replication.Stream]time.Time // since when each is behind, at that position
}

// spell measures how long a condition has held.
type spell struct{ since time.Time }

func (s *spell) exceeds(holds bool, limit time.Duration) bool {
	if !holds {
		s.since = time.Time{}
	} else if s.since.IsZero() {
		s.since = time.Now()
	}
	return holds && time.Since(s.since) >= limit
}

// testDisks keeps the test writes going while a server runs or they fail, and returns their status.
func (in *instance) testDisks() disktest.Status {
	disks := &in.vitals.disks
	if st, started := in.agent.states.Get(in.name); st.Running || started && disks.Status().Failure != "" {
		disks.Test(st.Dir, in.log)
	}
	return disks.Status()
}

func (in *instance) diskHangs() bool { return in.testDisks().Waiting > hangsAfter }

func diskFault(s disktest.Status) string {
	switch {
	case s.Waiting > hangsAfter:
		return "a test write hangs in " + s.Dir
	case s.Failure != "":
		return "a test write fails in " + s.FailedIn + ": " + s.Failure
	}
	return ""
}

// diskDown reports whether no client can commit. Some can beside a slow disk or a bad tablespace.
func diskDown(s disktest.Status, data string, timeout time.Duration) bool {
	return s.Waiting > timeout && isVital(s.Dir, data) || s.Failure != "" && isVital(s.FailedIn, data)
}

// isVital reports whether every commit needs a directory.
func isVital(dir, data string) bool { return dir == data || dir == filepath.Join(data, "pg_wal") }

func (in *instance) unresponsive() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return !in.seen.connecting.IsZero() && time.Since(in.seen.connecting) > hangsAfter
}

// reportVitals completes a report, without touching the server or its disks.
func (in *instance) reportVitals(op event.Operation, report *replication.Report) {
	disks, st := in.testDisks(), in.state()
	fault := diskFault(disks)
	report.DiskWorks, report.Unresponsive = disks.Passed && fault == "", in.unresponsive()
	report.DiskDown = diskDown(disks, st.Dir.Path, diskTimeout(op))
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case disks.Waiting > hangsAfter && isVital(disks.Dir, st.Dir.Path):
		report.HeldUpSince = disks.Began
	case report.Unresponsive:
		report.HeldUpSince = in.seen.connecting
	case report.Stalled:
		report.HeldUpSince = in.seen.waitingSince
	}
	if suspect := time.Now().Before(in.vitals.suspectUntil); suspect && fault != "" {
		in.vitals.suspectUntil = time.Now().Add(probation)
	} else if suspect && !st.Promoted {
		fault = "a disk has only just resumed writing"
	}
	if fault != "" {
		report.Findings = append(report.Findings, replication.Finding{Kind: replication.DiskHangs, Text: fault,
			Hint: "check the storage and the kernel's log on " + in.agent.host.Node})
	}
	if refusal := in.seen.refusal; refusal != nil {
		report.Findings = append(report.Findings, refusalFinding(refusal))
	}
	if in.seen.usedUp {
		report.Findings = append(report.Findings, replication.Finding{Kind: replication.NoConnections,
			Text: "all connections are in use, so new clients are refused", Hint: "close some, use a connection pool, or raise max_connections"})
	}
	behind := map[replication.Stream]time.Time{}
	for i, s := range report.Streams {
		if at := (replication.Stream{Name: s.Name, Flushed: s.Flushed}); s.Flushed < report.Position.Offset {
			behind[at] = cmp.Or(in.seen.streams[at], time.Now())
			report.Streams[i].Stalled = s.Stalled || time.Since(behind[at]) > hangsAfter
		}
	}
	in.seen.streams = behind
}

// reasonToFail returns why a running primary should be replaced, or "".
func (in *instance) reasonToFail(op event.Operation) string {
	st, fault := in.state(), diskFault(in.testDisks())
	var writes, accepts, refuses bool // of some replica
	for _, peer := range in.peers() {
		successor := in.couldSucceed(peer, st)
		writes = writes || successor
		// One that is behind may have yet to replay the cause of the refusal.
		accepts = accepts || successor && !peer.SlowToSeal() && len(peer.Faults().Texts) == 0
		refuses = refuses || peer.Found(replication.RefusesAgent) != nil
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.vitals.diskFailed = in.seen.badDisk.exceeds(fault != "" && writes, diskTimeout(op)-hangsAfter); in.vitals.diskFailed {
		in.seen.hung, in.vitals.suspectUntil = true, time.Now().Add(hungStopPatience+probation)
		return fault + ", and a replica's disks work"
	}
	in.vitals.stopBy = time.Time{}
	refusal := in.seen.refusal
	if in.seen.refusesAlone.exceeds(refusal != nil && !session.Full(refusal) && accepts && !refuses, refusalTimeout) {
		return fmt.Sprintf("only the primary has refused the agent for %s: %s", refusalTimeout, session.Reason(refusal))
	}
	return ""
}

// couldSucceed reports whether a peer confirms this primary's commits, and has working disks.
func (in *instance) couldSucceed(peer replication.Report, st state) bool {
	members := strings.FieldsFunc(st.Standbys, func(r rune) bool { return strings.ContainsRune("(, )", r) })
	changing := st.Standbys == "" // the fault may have interrupted a change of the set
	return peer.Role == replication.Replica && peer.Source == in.agent.host.Node && peer.DiskWorks && st.K > 0 &&
		(changing || slices.Contains(members, replication.Member{Copy: peer.Copy}.Name(st.Epoch)))
}

// diskTimeout reads the one parameter, because instance.database touches the disk.
func diskTimeout(op event.Operation) time.Duration {
	const name = "disk_timeout"
	timeout, err := time.ParseDuration(cluster.Value([]cluster.AttrSet{{Pairs: op.Params}}, name))
	if err != nil {
		timeout, _ = time.ParseDuration(builtin.Postgres.Parameter(name).Default)
	}
	return timeout
}
