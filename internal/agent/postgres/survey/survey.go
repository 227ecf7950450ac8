// Package survey finds out whether a host could serve every database of its copy. A replica streams
// and replays without the locales, libraries, dictionaries and tablespaces that clients need.
//
// Each database needs a session of its own, so a step usually visits only one.
package survey

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"linuxha/internal/agent/postgres/session"
)

// How long a database rests between two visits, at least.
const (
	faultRest   = 4 * time.Second
	activeRest  = 6 * time.Second // it was written to, or stands for all databases with its locale
	routineRest = time.Minute
)

const (
	mostRepaired = 20          // visits in a step, while each finds its fault gone
	routineEvery = 4           // steps, while urgent databases fill them all
	mostChanged  = 8           // databases in a report
	changedFor   = time.Minute // how long the replicas are told of a change
)

// Server is the running server of a copy.
type Server struct {
	// Ask lends a session in any database, and Connect opens one in a particular database.
	Ask     func(context.Context, func(*session.Session) error) error
	Connect func(ctx context.Context, database string) (*session.Session, error)
	// Exists is false if the server cannot read a file. A path may be relative to the data directory.
	Exists func(path string) bool
	// Load loads some libraries in a process of their own. why is set if the host is at fault.
	Load    func(ctx context.Context, files []string) (allLoaded bool, why string, err error)
	Primary bool
	// Changed is the primary's [Survey.Changed].
	Changed map[string]string
}

// Survey is what is known about one copy. It is not safe for concurrent use.
type Survey struct {
	System string `json:"system"`
	// Tablespaces are the locations that lack the copy's directory. The caller sets them.
	Tablespaces []string             `json:"-"`
	Databases   map[uint64]*database `json:"databases,omitempty"` // by OID

	listed  bool
	steps   int
	loading loading
}

type database struct {
	Name       string     `json:"name"`
	Lacks      []string   `json:"lacks,omitempty"`      // what keeps it from being served, apart from libraries
	Libraries  []string   `json:"libraries,omitempty"`  // that are missing
	Unloadable []string   `json:"unloadable,omitempty"` // why the server cannot load others
	Mismatches []mismatch `json:"mismatches,omitempty"`
	Damage     *damage    `json:"damage,omitempty"`
	Heard      []damage   `json:"heard,omitempty"` // from other copies, and not verified yet

	oid      uint64
	needs    needs
	inserted string // a count of rows, which includes those of the catalog
	isNew    bool   // it has appeared during the survey, and is yet to be visited
	active   bool
	visited  time.Time
	changed  time.Time // when a visit last found other needs
}

func (d *database) faulty() bool {
	return len(d.Lacks)+len(d.Libraries)+len(d.Unloadable)+len(d.Mismatches)+len(d.Heard) > 0 || d.Damage != nil
}

// Step visits the most urgent database, or the one that has waited longest. A fault stays until a
// visit has shown it to be gone.
func (v *Survey) Step(ctx context.Context, server Server, now time.Time) {
	if server.Ask(ctx, func(s *session.Session) error { return v.list(ctx, s) }) != nil {
		return
	}
	rested := func(d *database, rest time.Duration) bool { return now.Sub(d.visited) >= rest }
	changed := func(d *database) bool {
		digest, told := server.Changed[d.key()]
		return (d.isNew || told && digest != d.needs.digest) && rested(d, faultRest)
	}
	suspect := func(d *database) bool { return d.faulty() && rested(d, faultRest) || d.active && rested(d, activeRest) }
	routine := func(d *database) bool { return rested(d, routineRest) }
	v.steps++
	for i := range mostRepaired {
		d := cmp.Or(v.oldest(changed), v.oldest(suspect))
		if d == nil || i == 0 && v.steps%routineEvery == 0 {
			d = cmp.Or(v.oldest(routine), d)
		}
		if d == nil {
			break
		}
		was := d.faulty()
		if d.visit(ctx, server, now); !was || d.faulty() {
			break
		}
	}
	v.findLibraries(ctx, server, now)
	for _, d := range v.Databases {
		if server.Primary && len(d.Mismatches) > 0 && d.needs.digest != "" {
			d.Damage = &damage{d.Mismatches, slices.Max(append([]uint64{0}, d.needs.indexes...))}
		}
	}
}

// list brings Databases up to date.
func (v *Survey) list(ctx context.Context, s *session.Session) error {
	rows, err := s.Rows(ctx, `select oid, datname, pg_stat_get_db_tuples_inserted(oid),
		case when not array[datcollate, datctype] <@ '{C, POSIX, C.UTF-8}' or datcollversion <> '' then concat_ws(' ', datcollate, datctype, datcollversion) end
		from pg_database where datallowconn and datconnlimit <> -2 order by oid desc`)
	if err != nil {
		return err
	}
	databases, locales := make(map[uint64]*database, len(rows)), map[string]bool{"": true} // which every host has
	for _, row := range rows {
		d := v.Databases[row.Number(0)]
		if d == nil {
			d = &database{isNew: v.listed, inserted: row[2]}
		}
		d.active = d.active || d.inserted != row[2] || !locales[row[3]]
		d.oid, d.Name, d.inserted = row.Number(0), row[1], row[2]
		databases[d.oid], locales[row[3]] = d, true
	}
	v.Databases, v.listed = databases, true
	return nil
}

// oldest returns the due database that has waited longest, the newest among equals; or nil.
func (v *Survey) oldest(due func(*database) bool) (first *database) {
	for _, d := range v.Databases {
		if due(d) && (first == nil || cmp.Or(d.visited.Compare(first.visited), cmp.Compare(first.oid, d.oid)) < 0) {
			first = d
		}
	}
	return first
}

// Changed returns a digest of the needs of each database in which these have changed lately. Only a
// primary's statistics show where to look for a new extension.
func (v *Survey) Changed(now time.Time) (digests map[string]string) {
	for _, d := range v.newestFirst() {
		if now.Sub(d.changed) < changedFor && len(digests) < mostChanged {
			if digests == nil {
				digests = map[string]string{}
			}
			digests[d.key()] = d.needs.digest
		}
	}
	return digests
}

// Unlogged returns the name of a database with unlogged tables or sequences, or "".
func (v *Survey) Unlogged() string {
	for _, d := range v.newestFirst() {
		if d.needs.unlogged {
			return d.Name
		}
	}
	return ""
}

// Save returns the faults of the databases for Resume, or nil if there are none.
func (v *Survey) Save() []byte {
	faulty := maps.Clone(v.Databases)
	if maps.DeleteFunc(faulty, func(_ uint64, d *database) bool { return !d.faulty() }); len(faulty) == 0 {
		return nil
	}
	text, _ := json.Marshal(Survey{System: v.System, Databases: faulty}) // plain data never fails
	return text
}

// Resume begins a survey with saved faults, unless these are damaged or another system's.
func Resume(system string, saved []byte) (v Survey) {
	if json.Unmarshal(saved, &v) != nil || v.System != system || slices.Contains(v.newestFirst(), nil) {
		return Survey{System: system}
	}
	return v
}

func (v *Survey) newestFirst() (all []*database) {
	for _, oid := range slices.Backward(slices.Sorted(maps.Keys(v.Databases))) {
		all = append(all, v.Databases[oid])
	}
	return all
}
