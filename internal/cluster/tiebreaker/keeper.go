package tiebreaker

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"
)

const (
	// refreshInterval is how often the record is read and written while both nodes are listed.
	refreshInterval = 10 * time.Second
	// retryInterval applies after a failure, and while a node waits for the record to change.
	retryInterval = time.Second
	// aloneInterval applies to a sole voter. Its writes are the only sign of life that reaches a
	// partitioned peer.
	aloneInterval = 2 * time.Second
	// LifeWindow is how long a record must stay unchanged to show that no sole voter is using it.
	LifeWindow = 3 * aloneInterval
	// takeRetry is the pause after a take that failed. The lease leaves little time.
	takeRetry = 200 * time.Millisecond
)

// Keeper is one node's use of the record. It has one request open at a time. Every write follows
// a read, and is chosen when that read is answered.
type Keeper struct {
	store  *Store
	active string

	serial uint64
	call   *call
	answer *Answer
	began  time.Duration // the newest read
	again  bool          // the next read is due at once
	taking bool          // the last step wanted the record for this node

	memory    Memory
	holds     bool
	created   string // ID of a record that this node wrote and the log does not name yet
	replaced  string // why the record before it was of no use
	checked   bool   // the store has passed a check since the last failure
	refreshed time.Duration
	retried   bool // the last refresh lost a conflict, and is being repeated

	seen      reading
	watching  time.Duration // since when every read has succeeded; 0: the last one failed
	changed   time.Duration // when a read last showed the write of another node
	sent      Memory        // the newest write of this node, whether or not it took effect
	invalidAt time.Duration // since when every read of the active record was invalid; 0: the last was not
	reach     Reach
	failure   string
	degraded  string
}

// call is the open request.
type call struct {
	Request
	sentAt  time.Duration
	purpose purpose
	record  *Record
}

// NewKeeper returns the keeper of one daemon start. The incarnation keeps it from mistaking an
// answer to its predecessor for its own.
func NewKeeper(incarnation uint64, memory Memory) *Keeper {
	return &Keeper{serial: incarnation << 32, memory: memory}
}

// Holds tells whether this node has taken the record with that ID for itself (T1).
func (k *Keeper) Holds(active string) bool { return k.holds && k.active == active }

// Created returns the ID of a new record that is ready to become the active one, or "", and
// what was wrong with the one before.
func (k *Keeper) Created() (id, why string) { return k.created, k.replaced }

// Memory returns what the node must keep on disk.
func (k *Keeper) Memory() Memory { return k.memory }

// Answered takes the driver's answer. The next Step acts on it.
func (k *Keeper) Answered(a Answer) {
	if k.call != nil && a.ID == k.call.ID {
		k.answer = &a
	}
}

// Step returns the next request, or nil.
func (k *Keeper) Step(v *View) *Request {
	k.follow(v)
	if c := k.call; c != nil {
		a := k.answer
		if a == nil && v.Now < c.sentAt+c.Limit()+time.Second {
			return nil
		}
		if a == nil {
			a = &Answer{Error: "no answer"}
		}
		k.call, k.answer = nil, nil
		if k.finish(v, c, a); k.call != nil {
			return &k.call.Request
		}
	}
	if v.Store == nil || !k.again && v.Now < k.began+k.pause(v) {
		return nil
	}
	k.began, k.again = v.Now, false
	k.send(v, &call{Request: Request{Action: Read}})
	return &k.call.Request
}

// follow forgets what belongs to another store or another record (T5).
func (k *Keeper) follow(v *View) {
	if k.store != v.Store && !k.store.SameRecord(v.Store) {
		*k = Keeper{serial: k.serial, memory: k.memory, again: true}
	}
	if k.store != v.Store && !reflect.DeepEqual(k.store, v.Store) { // Other credentials may open another record.
		k.reach, k.refreshed = Reach{}, 0
		k.readAnew()
	}
	if k.store = v.Store; k.active != v.Active {
		k.active, k.holds, k.created = v.Active, false, ""
		k.readAnew()
	}
	wants := v.Take || v.Force
	k.again, k.taking = k.again || wants && !k.taking, wants
	if !v.Create && !v.Force {
		k.created = ""
	}
}

// readAnew discards the last reading, and the open request, whose answer would bring it back.
func (k *Keeper) readAnew() {
	k.seen, k.watching, k.invalidAt, k.call, k.answer, k.again = reading{}, 0, 0, nil, nil, true
}

// pause is the time between two reads.
func (k *Keeper) pause(v *View) time.Duration {
	wanted := choose(v, k.seen.orUnknown(), k.holds, k.created != "")
	switch {
	case wanted == take, wanted == share && !k.reach.Failing, wanted == create && !k.reach.Failing:
		return takeRetry
	case k.reach.Failing:
		return retryInterval
	case v.Active == "":
		return refreshInterval
	case k.holds && len(v.Voters) == 1:
		return aloneInterval
	case wanted == refresh && len(k.seen.record.Listed) == 2 && v.Share:
		return refreshInterval
	}
	return retryInterval
}

func (r reading) orUnknown() reading {
	if r.record == nil && r.invalid == "" {
		r.invalid = "the record was not read yet"
	}
	return r
}

func (k *Keeper) send(v *View, c *call) {
	k.serial++
	c.ID, c.Store, c.Name, c.Slot, c.sentAt = k.serial, *v.Store, v.Cluster, v.Slot, v.Now
	k.call = c
}

// finish takes the answer to a request, and may open the next one.
func (k *Keeper) finish(v *View, c *call, a *Answer) {
	k.degraded = a.Degraded
	switch {
	case a.Error != "":
		if k.fail(a.Error); c.Action == Read {
			k.watching = 0
		}
	case c.Action == Read:
		k.read(v, c, a)
	case c.Action == Check:
		k.checked, k.again = true, true
		k.reach, k.failure = Reach{Good: true}, ""
	case a.Conflict && c.purpose == refresh:
		// One retry keeps the same node from losing every time. On a slow store it would lose that too.
		k.retried = !k.retried && !k.tooSlow(v)
		k.again = k.retried
	case a.Conflict:
		k.again = true
	default:
		k.retried = false
		k.written(v, c)
	}
}

func (k *Keeper) fail(why string) {
	k.reach, k.failure, k.checked = Reach{Failing: true}, why, false
}

// tooSlow tells whether a read and the write after it have exceeded the store's timeout. The lease
// would then end before the record is taken.
func (k *Keeper) tooSlow(v *View) bool { return v.Now-k.began > v.Store.RequestTimeout() }

// succeed notes the end of a read, or of the write after it.
func (k *Keeper) succeed(v *View, c *call) {
	if k.tooSlow(v) {
		k.fail(fmt.Sprintf("the store is too slow: a read and a write took %v, and the timeout is %v", (v.Now - k.began).Round(10*time.Millisecond), v.Store.RequestTimeout()))
		return
	}
	k.reach, k.failure = Reach{Good: true, Latency: (v.Now - c.sentAt).Round(time.Millisecond), Excluded: k.excluded(v)}, ""
}

func (k *Keeper) excluded(v *View) bool { return v.Active != "" && !k.seen.admits(v) }

// abandoned tells whether neither this leader nor its follower can use the record (T6). The follower
// may be the only one to know that it is an older copy. Its report may predate a recent write.
func (k *Keeper) abandoned(v *View) bool {
	excludesBoth := v.PeerExcluded && k.seen.invalid == "" && !k.seen.admits(v)
	return v.Create && excludesBoth && v.Now-max(k.watching, k.changed) >= refreshInterval
}

// read takes the record, and opens the write that follows from it.
func (k *Keeper) read(v *View, c *call, a *Answer) {
	before := k.seen.record
	k.seen = judge(v, a.Data, k.memory)
	k.reach.Excluded = k.reach.Good && k.excluded(v) // The write that follows may lose a conflict.
	if r := k.seen.record; r != nil && before != nil && !k.seen.foreign {
		if isPeersWrite := r.version() != before.version() && r.version() != k.sent; isPeersWrite {
			k.changed = v.Now
		}
	}
	if k.watching == 0 {
		k.watching = v.Now
	}
	if k.abandoned(v) {
		k.seen.invalid = "the record listed only the other node, which could not use it"
	}
	if k.seen.invalid == "" || v.Active == "" {
		k.invalidAt = 0
	} else if k.invalidAt == 0 {
		k.invalidAt = v.Now
	}
	p := choose(v, k.seen, k.holds, k.created != "")
	// A routine write could collide with the other node's take, and cost that node its advantage.
	isOld := k.refreshed == 0 || v.Now-k.refreshed >= refreshInterval-retryInterval
	routineIsDue := isOld && !v.Waiting
	due := k.reach.Failing || k.holds || routineIsDue
	needsTest := p == create || v.Active == "" && k.reach.Failing
	switch {
	case k.seen.foreign:
		k.fail(k.seen.invalid)
	case needsTest && !k.checked && !v.Force:
		k.send(v, &call{Request: Request{Action: Check}})
	case p == none && k.invalidAt > 0 && v.Now-k.invalidAt > 2*refreshInterval:
		k.fail(k.seen.invalid) // A leader that read the same would have replaced it by now.
		k.reach.Excluded = true
	case p == none, p == refresh && !due:
		k.succeed(v, c)
	default:
		if p == share {
			k.holds = false // before the write, whose answer may never come (T4)
		}
		r := write(v, p, k.seen)
		k.sent = r.version()
		k.send(v, &call{Request: Request{Action: Swap, Version: a.Version, Data: r.Encode()}, purpose: p, record: r})
	}
}

func (r *Record) version() Memory { return Memory{r.ID, r.Count} }

// written takes a successful swap.
func (k *Keeper) written(v *View, c *call) {
	switch {
	case c.purpose != create:
		k.refreshed, k.seen, k.memory = v.Now, reading{record: c.record}, c.record.version()
		k.holds = k.holds || c.purpose == take
	case v.Active == "" && !v.Force && k.tooSlow(v): // The cluster is better off without this store.
	default:
		k.created, k.checked, k.replaced = c.record.ID, false, cmp.Or(k.seen.invalid, "the record listed no voter")
		if k.seen.admits(v) && !v.Force {
			k.replaced = "the record named a newer state of the cluster than the leader has"
		}
		k.seen = judge(v, c.Data, k.memory)
		k.refreshed = v.Now // or both nodes would write at the moment of the activation
	}
	k.succeed(v, c)
}

// Reach returns how well this node reaches the store.
func (k *Keeper) Reach() Reach { return k.reach }

// InUse tells whether another node has written the record within LifeWindow. known is false
// while a working store has not been watched for that long.
func (k *Keeper) InUse(now time.Duration) (inUse, known bool) {
	inUse = k.changed > 0 && now-k.changed < LifeWindow
	cannotWatch := k.store == nil || k.reach.Failing
	hasWatched := k.watching > 0 && now-k.watching >= LifeWindow
	return inUse, inUse || cannotWatch || hasWatched
}

// Report returns the view for status. name resolves a Raft ID.
func (k *Keeper) Report(name func(uint64) string) *Report {
	out := &Report{Self: k.reach, Error: k.failure, Degraded: k.degraded, Holds: k.holds}
	switch r := k.seen.record; {
	case k.active == "" && !k.seen.foreign, k.created != "":
	case k.seen.invalid != "":
		out.Invalid = k.seen.invalid
	case r != nil:
		out.Listed, out.Since = []string{}, r.Since
		for _, id := range r.Listed {
			out.Listed = append(out.Listed, name(id))
		}
		slices.Sort(out.Listed)
		out.Listed = slices.Compact(out.Listed)
	}
	return out
}
