// Package diskinit decides whether disks may become a tie-breaker, and initialises them. Package
// disk rules out other data and local use; this one rules out use by sbd or by a cluster.
package diskinit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/driver/register/disk"
	"linuxha/internal/host/cadence"
)

// WatchTime is longer than a running cluster leaves its record unwritten.
const WatchTime = 15 * time.Second

// Cluster is the API of the local daemon.
type Cluster interface {
	State(ctx context.Context) (*client.State, error)
	AskHost(ctx context.Context, node string, q client.HostQuestion) (*client.HostView, error)
}

// Request is one run of 'ha tiebreaker init'.
type Request struct {
	Paths   []string
	Reset   bool          // a tie-breaker's disks may be overwritten
	Watch   time.Duration // how long they must stay unchanged first
	Cluster Cluster       // nil: this host is not a node

	Confirm  func(disks []Disk) error // is called before anything is written
	Progress func(text string)
}

// Disk describes a disk as it was found.
type Disk struct {
	Path    string `json:"path"`
	Size    int64  `json:"size"`
	Content string `json:"content"` // blank, sbd or tiebreaker
}

// Result is what Run has done.
type Result struct {
	Disks   []Disk `json:"disks"`
	Changed bool   `json:"changed"` // false: they were initialised already
}

var contentNames = map[disk.Content]string{disk.Blank: "blank", disk.SBD: "sbd", disk.Tiebreaker: "tiebreaker"}

// Run initialises the disks, unless they are one intact set already.
func Run(ctx context.Context, r Request) (*Result, error) {
	all, err := disk.Inspect(r.Paths)
	if err != nil {
		return nil, err
	}
	defer all.Close()
	result := &Result{}
	for _, c := range all {
		result.Disks = append(result.Disks, Disk{c.Path, c.Size, contentNames[c.Content]})
	}
	if own := holding(all, disk.Tiebreaker); own != nil && !r.Reset {
		return result, r.requireUsable(ctx, all, own)
	}
	if err := r.requireUnused(ctx, all); err != nil {
		return nil, err
	}
	if err := r.Confirm(result.Disks); err != nil {
		return nil, err
	}
	if err := r.watch(ctx, all); err != nil {
		return nil, err
	}
	// The prompt may have been open for a long time.
	if err := r.requireUnused(ctx, all); err != nil {
		return nil, err
	}
	result.Changed = true
	return result, all.Init()
}

// holding returns the first disk with that content, or nil.
func holding(all disk.Candidates, content disk.Content) *disk.Candidate {
	if i := slices.IndexFunc(all, func(c *disk.Candidate) bool { return c.Content == content }); i >= 0 {
		return all[i]
	}
	return nil
}

// records returns the records on the disks.
func records(all disk.Candidates) (found []*tiebreaker.Record) {
	for _, c := range all {
		if record, err := tiebreaker.Decode(c.Record); err == nil {
			found = append(found, record)
		}
	}
	return found
}

// requireUsable fails unless this cluster can use the disks as they are.
func (r *Request) requireUsable(ctx context.Context, all disk.Candidates, own *disk.Candidate) error {
	if !all.Initialised() {
		return fmt.Errorf("disk %s holds a tie-breaker, but the disks are not one complete and intact set; add --reset to initialise them again", own.Path)
	}
	for _, record := range records(all) {
		ours := false
		if r.Cluster != nil {
			state, err := r.Cluster.State(ctx)
			if err != nil {
				return fmt.Errorf("cannot check which cluster uses the disks: %w", err)
			}
			ours = record.Cluster == state.Origin()
		}
		if !ours {
			return fmt.Errorf("disk %s is the tie-breaker of another cluster; if that no longer uses it, add --reset", own.Path)
		}
	}
	return nil
}

// requireUnused fails if sbd or this cluster may depend on the disks.
func (r *Request) requireUnused(ctx context.Context, all disk.Candidates) error {
	sbd, own := holding(all, disk.SBD), holding(all, disk.Tiebreaker)
	switch {
	case sbd != nil && r.Cluster == nil:
		return fmt.Errorf("disk %s holds sbd's data, and without a cluster the other hosts cannot be asked whether sbd runs; "+
			"stop Pacemaker and sbd on all hosts, run 'ha init' and 'ha join', then repeat this command", sbd.Path)
	case sbd == nil && (own == nil || r.Cluster == nil):
		return nil
	}
	state, err := r.Cluster.State(ctx)
	if err != nil {
		return fmt.Errorf("cannot check whether the disks are in use: %w", err)
	}
	if own != nil && isActive(state, all) {
		return errors.New("these disks are the active tie-breaker of this cluster; apply the configuration without its tiebreaker block " +
			"(--allow-removal), repeat this command, then add the block again")
	}
	if sbd != nil {
		return r.requireNoSBD(ctx, state, all)
	}
	return nil
}

func isActive(state *client.State, all disk.Candidates) bool {
	active := state.Tiebreaker
	return active != nil && (slices.ContainsFunc(active.Store.Disks, all.Includes) ||
		slices.ContainsFunc(records(all), func(r *tiebreaker.Record) bool { return r.ID == active.ID }))
}

// requireNoSBD fails unless every host that may run sbd reports that it does not. sbd resets a
// host whose disk is overwritten.
func (r *Request) requireNoSBD(ctx context.Context, state *client.State, all disk.Candidates) error {
	var members []string
	for _, m := range state.Members {
		members = append(members, m.Name)
		switch v, err := r.Cluster.AskHost(ctx, m.Name, client.HostQuestion{SBD: true}); {
		case err != nil:
			return fmt.Errorf("cannot ask %s whether sbd runs there (%w); start ha on that node, then repeat this command", m.Name, err)
		case v.SBDRuns == nil:
			return fmt.Errorf("cannot ask %s whether sbd runs there; upgrade ha on that node", m.Name)
		case *v.SBDRuns:
			return fmt.Errorf("sbd runs on %s; stop Pacemaker, Corosync and sbd on all nodes, and disable their units", m.Name)
		}
	}
	for _, c := range all {
		// A member stands for one slot: db.north and db.south are not both the member db.
		left := slices.Clone(members)
		for _, node := range c.SBDNodes {
			i := slices.IndexFunc(left, func(member string) bool { return sameHost(member, node) })
			if i < 0 {
				return fmt.Errorf("disk %s has an sbd slot for %q, which is not a member and cannot be asked whether sbd runs; join that host, "+
					"or if it no longer uses the disk, clear the slots with 'sbd -d %[1]s create'", c.Path, node)
			}
			left = slices.Delete(left, i, i+1)
		}
	}
	return nil
}

// sameHost reports whether two names are equal, or one is the other with a domain.
func sameHost(a, b string) bool {
	a, b = strings.ToLower(a)+".", strings.ToLower(b)+"."
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

// watch fails as soon as a node of any cluster writes to the disks of a tie-breaker.
func (r *Request) watch(ctx context.Context, all disk.Candidates) error {
	if holding(all, disk.Tiebreaker) == nil {
		return nil
	}
	r.Progress(fmt.Sprintf("checking for %v that no cluster writes to the disks", r.Watch))
	const looks = 30
	for range looks {
		if !cadence.Sleep(ctx, r.Watch/looks) {
			return ctx.Err()
		}
		if err := all.Unchanged(); err != nil {
			return fmt.Errorf("%w; first remove it from the configuration of the cluster that uses it", err)
		}
	}
	return nil
}
