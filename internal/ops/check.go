package ops

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/fencesafety"
	"linuxha/internal/cluster/tiebreaker"
	"linuxha/internal/config"
)

// Invalid is the refusal for what is wrong with a configuration, nil if nothing is.
func Invalid(wrong []config.Problem) *client.Invalid {
	if len(wrong) == 0 {
		return nil
	}
	lines := make([]string, len(wrong))
	for i, p := range wrong {
		lines[i] = p.String()
	}
	return &client.Invalid{Refusal: &client.Refusal{Kind: cluster.RefusedInvalid, Text: strings.Join(lines, "\n")}, Problems: wrong}
}

// Related returns the remarks on the objects that are wrong. Fixing those may begin a downtime, as
// for a database to adopt, so their remarks must not wait for a valid plan.
func Related(wrong, remarks []config.Problem) []config.Problem {
	return slices.DeleteFunc(slices.Clone(remarks), func(r config.Problem) bool {
		r.Remark = false
		return slices.Contains(wrong, r) || !slices.ContainsFunc(wrong, func(w config.Problem) bool { return w.At == r.At })
	})
}

// Checker checks configurations against a state.
type Checker struct {
	State *cluster.State
	Now   time.Time
	// Restores: the configuration was in force before, so an unsafe fence device in it is only a remark.
	Restores bool
	// Ask has the nodes check the agents that they would run.
	Ask func(*cluster.Config, []config.Use) []config.Problem
	// Resolve has the nodes look up the tags of images.
	Resolve Resolver
	// TestStore has the nodes test a tie-breaker's store.
	TestStore func(*tiebreaker.Store) []client.TiebreakerTest
}

// Admit refuses a request with a configuration that is invalid, or that removes too much. It
// gives the others a note for the event log.
func (k Checker) Admit(r *client.Request) error {
	for _, c := range r.Commands {
		if c.Config == nil {
			continue
		}
		if no := k.State.CheckDeadlines(c.Config); no != nil { // an older leader would ignore a deadline
			return rejected(no)
		}
		cfg := &c.Config.Config
		pins := PinImages(k.State, cfg, k.Resolve)
		if len(pins.Wrong) > 0 {
			return Invalid(pins.Wrong)
		}
		*cfg = *cfg.WithImages(pins.Images)
		if wrong, _ := k.Check(cfg, false); len(wrong) > 0 {
			return Invalid(wrong)
		}
		if wrong := k.admitDeadlines(c.Config); wrong != nil {
			return Invalid(wrong)
		}
		if gone := Removals(k.State, cfg); len(gone) > 0 && !r.AllowRemoval {
			return refusal(cluster.RefusedUnsafe, "this removes %s; set AllowRemoval if that is intended", strings.Join(gone, " and "))
		}
		c.Config.Note = cmp.Or(c.Config.Note, summarise(&k.State.Config, cfg))
	}
	return nil
}

// Review checks a document, and puts what it finds to its lines. Remarks on what does not change
// are left out: they would hide those that matter.
func (k Checker) Review(doc *config.Document) (warnings []*config.Error, err error) {
	wrong, remarks := k.Check(doc.Config, false)
	known := Problems(k.State, &k.State.Config)
	for _, p := range slices.DeleteFunc(remarks, func(p config.Problem) bool { return slices.Contains(known, p) }) {
		warnings = append(warnings, doc.Locate(p))
	}
	return slices.Concat(doc.Warnings, warnings), locate(doc, wrong)
}

// locate returns problems as the mistakes of a document, or nil.
func locate(doc *config.Document, wrong []config.Problem) (err error) {
	for _, p := range wrong {
		err = errors.Join(err, doc.Locate(p))
	}
	return err
}

// Check returns what is wrong with a configuration, and what is worth knowing of it.
// What is wrong with the running one as well is only worth knowing: it must not stand
// in the way of another change. So nodes are asked about everything only where somebody
// wants to read the remarks.
func (k Checker) Check(cfg *cluster.Config, remarked bool) (wrong, remarks []config.Problem) {
	state := k.State
	take := func(p config.Problem, old bool) {
		if old {
			p.Remark = true
		}
		if p.Remark {
			remarks = append(remarks, p)
		} else {
			wrong = append(wrong, p)
		}
	}
	var running []config.Problem
	looked := false
	for _, p := range Problems(state, cfg) {
		if !p.Remark && !looked {
			running, looked = Problems(state, &state.Config), true
		}
		take(p, slices.Contains(running, p))
	}
	for _, p := range append(renameProblems(state, cfg, k.Now), deferredStops(state, cfg, k.Now)...) {
		take(p, false)
	}
	for _, p := range config.CheckFenceDevices(cfg, state.Members) {
		if k.Restores || !addsUnsafeDevice(state, cfg, strings.TrimPrefix(p.At, "fence_device ")) {
			p.Text, p.Remark = "it is unsafe and is never used: "+p.Text, true
		}
		take(p, false)
	}
	if !slices.ContainsFunc(wrong, func(p config.Problem) bool { return p.At == config.TiebreakerAt }) {
		for _, p := range k.storeProblems(cfg) {
			take(p, false)
		}
	}
	all := config.Uses(cfg)
	uses, changed := all, config.Changed(all, config.Uses(&state.Config))
	if !remarked {
		uses = config.WithAllVMs(changed, uses)
	}
	uses, tried := config.WithNewChecks(uses, cfg, &state.Config, !k.Restores)
	changed = append(changed, tried...)
	for i := range uses {
		uses[i].New = state.Config.FindResource(uses[i].Resource) == nil
	}
	found := k.Ask(cfg, uses)
	seen := wrong
	wrong = append(wrong, k.contested(cfg, all, changed, found)...)
	for _, p := range found {
		if slices.ContainsFunc(seen, func(w config.Problem) bool { return w.At == p.At && w.Member == p.Member }) {
			continue // nodes say again what was seen without them
		}
		take(p, !slices.ContainsFunc(changed, func(u config.Use) bool { return u.At == p.At }))
	}
	return wrong, remarks
}

// addsUnsafeDevice tells whether a device that is unsafe in cfg is new, has another agent, or was safe before.
func addsUnsafeDevice(state *cluster.State, cfg *cluster.Config, id string) bool {
	if _, was := fencesafety.Check(&state.Config, state.Members)[id]; !was {
		return true
	}
	before, _ := state.Config.ParamsOf(state.Config.FindResource(id))
	after, _ := cfg.ParamsOf(cfg.FindResource(id))
	return before != after
}

// Problems are those of a configuration that can be seen without asking the nodes.
func Problems(state *cluster.State, cfg *cluster.Config) []config.Problem {
	return slices.Concat(config.Validate(cfg), config.CheckAgents(cfg), config.CheckAddresses(cfg), config.CheckOrders(cfg), config.CheckOptionalOrders(cfg), config.CheckMonitors(cfg), config.CheckARPRate(cfg), config.CheckStopTimeouts(cfg), config.CheckUnits(cfg), config.CheckWatchdog(cfg), config.CheckData(cfg, state), config.CheckVirtualDomains(cfg), config.CheckPAF(cfg), config.CheckLiveMigration(cfg), config.CheckMembers(cfg, state.Members), config.CheckVotes(cfg, state.Members), config.CheckJoins(cfg, state.Members), config.CheckTiebreaker(cfg, state.Members), config.CheckStateless(cfg, state), config.CheckDatabases(cfg, state), config.CheckVolumes(cfg, state), config.CheckMounts(cfg, state))
}

// TooNew returns the problem of a configuration that the log would refuse until all nodes are upgraded.
func TooNew(state *cluster.State, cfg *cluster.Config) []config.Problem {
	if no := state.TooNew(&cluster.Command{Config: &cluster.ConfigChange{Config: *cfg}}); no != nil {
		return []config.Problem{{At: "cluster", Text: no.Text}}
	}
	return nil
}

// measuredSize is the most instances that were measured on real hosts (docs/internals/RESULTS.md), with
// some room for fence devices and the like.
const measuredSize = 3100

// Unmeasured remarks on a plan that is larger than that.
func Unmeasured(p *cluster.Plan) []config.Problem {
	if len(p.Reasons) <= measuredSize { // there is one for each instance
		return nil
	}
	return []config.Problem{{At: "cluster", Remark: true, Text: fmt.Sprintf("it has %d resource instances; only up to about 3,000 have been tested", len(p.Reasons)),
		Hint: `test it outside production first, and consider detection = "patient"`}}
}
