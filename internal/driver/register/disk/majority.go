package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// patience is how long a step waits for the last disk once it has a majority. So all disks that
// work get every value, and successive steps usually see the same disks.
const patience = 50 * time.Millisecond

// step writes w, unless it is nil, to every disk, and then reads that disk. It returns what a
// majority of one set has. The caller holds the turn.
func (r *Register) step(ctx context.Context, w *write, patience time.Duration) (set [16]byte, v view, err error) {
	results := make(chan result, len(r.devices))
	awaited := map[*device]bool{}
	for _, d := range r.devices {
		// A check also waits for a busy disk, or it would end before that counts as hung.
		if d.submit(job{ctx, w, results}) || patience >= slow {
			awaited[d] = true
		}
	}
	got := map[*device]result{}
	var t tally
	var enough <-chan time.Time
collect:
	for len(got) < len(r.devices) && !(t.majority && len(awaited) == 0) {
		select {
		case res := <-results:
			got[res.device] = res
			delete(awaited, res.device)
			if t = r.count(got); t.majority && enough == nil {
				enough = time.After(patience)
			}
		case <-enough:
			break collect
		case <-ctx.Done():
			break collect
		}
	}
	r.mu.Lock()
	for d := range got {
		r.excluded[d] = t.excluded[d]
	}
	if t.majority {
		r.set = t.set
	}
	r.mu.Unlock()
	if t.majority {
		return t.set, t.view, nil
	}
	problems := r.describe(func(d *device) error {
		if res, answered := got[d]; answered {
			return cmp.Or(res.err, t.excluded[d])
		}
		return errSilent
	})
	if len(r.devices) > 1 {
		problems = "fewer than 2 of the 3 disks are usable: " + problems
	}
	return set, v, errors.New(problems)
}

// tally is the outcome of a step so far.
type tally struct {
	set      [16]byte
	view     view
	majority bool
	excluded map[*device]error // disks that work but do not count
}

// count merges the disks of the set that most of them belong to, each disk once.
func (r *Register) count(got map[*device]result) tally {
	t := tally{excluded: map[*device]error{}}
	names := map[label]string{}
	members := map[[16]byte]int{}
	var counted []result
	for _, d := range r.devices {
		res, answered := got[d]
		switch l := res.image.label; {
		case !answered || res.err != nil:
		case int(l.Count) != len(r.devices):
			t.excluded[d] = fmt.Errorf("was initialised as one of a set of %d, but the configuration lists %d", l.Count, len(r.devices))
		case names[l] != "":
			t.excluded[d] = fmt.Errorf("is the same disk as %s, or a copy of it", names[l])
		default:
			names[l] = d.path
			counted = append(counted, res)
			if members[l.Set]++; members[l.Set] > members[t.set] {
				t.set = l.Set
			}
		}
	}
	for _, res := range counted {
		if res.image.label.Set == t.set {
			t.view.merge(res.image.view)
		} else {
			t.excluded[res.device] = errOtherSet
		}
	}
	t.majority = members[t.set] > len(r.devices)/2
	return t
}

// Degraded describes the disks of a set of three that failed in the last request. It is "" if all work.
func (r *Register) Degraded() string {
	if len(r.devices) == 1 {
		return ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.describe(func(d *device) error { return cmp.Or(d.problem(), r.excluded[d]) })
}

func (r *Register) describe(problem func(*device) error) string {
	var sentences []string
	for _, d := range r.devices {
		if err := problem(d); err != nil {
			sentences = append(sentences, fmt.Sprintf("disk %s %v", d.path, err))
		}
	}
	return strings.Join(sentences, "; ")
}
