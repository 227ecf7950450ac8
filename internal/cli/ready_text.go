package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster/report"
	"linuxha/internal/view/readiness"
)

// readyText shows readiness to people.
type readyText struct {
	out io.Writer
	style
	listsAll bool // of what is not verified
}

// mostRows is how many services the overview lists; those that are not ready come first then.
const mostRows = 40

func (p readyText) heading(t *table, titles ...string) {
	for i := range titles {
		titles[i] = p.faint(titles[i])
	}
	t.add(titles...)
}

func (p readyText) verdict(v *client.Verdict) {
	if v.Headline != "" && v.Headline != v.Text {
		fmt.Fprintln(p.out, p.bold(v.Headline))
	}
	colours := map[client.Level]func(string) string{client.LevelOK: p.good, client.LevelDegraded: p.warn, client.LevelFailing: p.bad}
	for _, t := range append([]client.Trouble{v.Trouble}, v.Others...) {
		fmt.Fprintln(p.out, colours[t.Level](t.Text))
		p.advice(t)
	}
}

// advice prints what follows the first line of a problem or remark.
func (p readyText) advice(t client.Trouble) {
	if t.Detail != "" {
		fmt.Fprintln(p.out, "  "+strings.ReplaceAll(t.Detail, ". ", ".\n  "))
	}
	if t.Mend != nil && !strings.Contains(t.Detail, t.Mend.Command) {
		fmt.Fprintln(p.out, "  try: "+p.bold(t.Mend.Command))
	}
}

func (p readyText) remarks(remarks []client.Trouble) {
	if remarks != nil {
		fmt.Fprintln(p.out)
	}
	for _, t := range remarks {
		fmt.Fprintln(p.out, t.Text)
		p.advice(t)
	}
}

// stateWord is a service's state as the other commands call it. JSON keeps the released name.
func stateWord(s report.State) string {
	if s == report.Away {
		return "down"
	}
	return string(s)
}

// expected is the length of an outage, marked if it is partly a guess.
func expected(e *report.Effect) string {
	if e.Guess {
		return "~" + readiness.Length(e.Outage)
	}
	return readiness.Length(e.Outage)
}

// cell says an effect in a few words.
func (p readyText) cell(e *report.Effect) string {
	switch {
	case e == nil, e.Outcome == report.Fewer && !e.Unfit:
		return "unaffected"
	case e.Outcome == report.Waits:
		return p.warn("manual recovery")
	case e.InPart:
		return p.warn("some sites stop")
	case e.Unfit:
		return p.warn("to unfit " + readiness.List(e.To))
	case e.Outcome == report.Stops:
		return p.warn("stops")
	case e.Outcome == report.Moves:
		return expected(e) + ", to " + readiness.List(e.To)
	}
	return expected(e)
}

func (p readyText) overview(r *client.Readiness) {
	p.verdict(&r.Verdict)
	if r.Unknown != "" {
		fmt.Fprintf(p.out, "\nNo forecast is possible: %s.\n", r.Unknown)
		return
	}
	p.matrix(r)
	p.doubted(r)
	p.checkTimes(r.Services)
	p.spares(r.Services)
	p.notVerified(r.Services, p.listsAll)
	p.reserves(r)
	if len(r.Pairs) > 0 {
		t := &table{}
		p.heading(t, "DOUBLE FAILURE", "THEN")
		for _, s := range r.Pairs {
			t.add(s.Text, p.summary(&s))
		}
		fmt.Fprintln(p.out)
		t.print(p.out)
	}
	p.remarks(r.Remarks)
	p.notes(r)
}

// matrix has for each service the worst that each kind of failure does to it.
func (p readyText) matrix(r *client.Readiness) {
	if len(r.Services) == 0 {
		return
	}
	worst := map[[2]string]*report.Effect{}
	for _, s := range r.Singles {
		for i := range s.Effects {
			if e, key := &s.Effects[i], [2]string{s.Effects[i].Service, s.Faults[0].Kind()}; e.Worse(worst[key]) {
				worst[key] = e
			}
		}
	}
	services := r.Services
	if len(services) > mostRows {
		only := func(ready bool) []report.Service {
			return slices.DeleteFunc(slices.Clone(services), func(s report.Service) bool { return (s.Ready || s.State == report.Stopped) != ready })
		}
		services = append(only(false), only(true)...)[:mostRows]
	}
	t := &table{}
	p.heading(t, "SERVICE", "ON", "IF A NODE FAILS", "A PROCESS", "A CABLE", "A NETWORK")
	for _, s := range services {
		if len(s.On) == 0 {
			t.add(s.ID, stateWord(s.State))
			continue
		}
		row := []string{s.ID, s.On[0]}
		if len(s.On) > 1 {
			row[1] = fmt.Sprint(len(s.On), " nodes")
		}
		for _, kind := range []string{report.NodeFault, report.ProcessFault, report.CableFault, report.NetworkFault} {
			if e := worst[[2]string{s.ID, kind}]; e == nil && kind == report.ProcessFault && r.Skipped > 0 {
				row = append(row, "?")
			} else if e != nil && movesWithin(e, s.On) {
				row = append(row, expected(e)+", to another node")
			} else {
				row = append(row, p.cell(e))
			}
		}
		t.add(row...)
	}
	fmt.Fprintln(p.out)
	t.print(p.out)
	if more := len(r.Services) - len(services); more > 0 {
		fmt.Fprintf(p.out, "and %d more: ha ready SERVICE, or --json\n", more)
	}
}

// movesWithin reports whether an effect moves a part of a service to one of the nodes that serve it.
// Which node that is depends on the one that fails.
func movesWithin(e *report.Effect, serving []string) bool {
	isServing := func(node string) bool { return slices.Contains(serving, node) }
	return e.Outcome == report.Moves && !report.Fails(e) && slices.ContainsFunc(e.To, isServing)
}

// checkTimes adds the faults that the matrix has no column for: those that only a health check notices.
func (p readyText) checkTimes(services []report.Service) {
	var times []string
	for _, s := range services {
		if s.CheckTime > 0 && len(s.On) > 0 && len(times) < mostRows {
			times = append(times, readiness.Length(s.CheckTime)+" for "+s.ID)
		}
	}
	if times != nil {
		fmt.Fprintf(p.out, "A fault that only a check notices, such as a dead back end, takes longer: up to %s.\n", readiness.List(times))
	}
	for _, s := range services[:min(len(services), mostRows)] {
		if s.OnlyReported != nil && len(s.On) > 0 {
			const text = "If the check of %s fails, that is only reported: %s stays where it is until you act.\n"
			fmt.Fprintf(p.out, text, strings.Join(s.OnlyReported, " or "), s.ID)
		}
	}
}

// doubted names the services that a problem makes not ready, whatever their row shows.
func (p readyText) doubted(r *client.Readiness) {
	var ids []string
	for _, s := range r.Services {
		if s.Problem != "" && len(s.On) > 0 {
			ids = append(ids, s.ID)
		}
	}
	if ids != nil {
		fmt.Fprintln(p.out, p.warn("Not ready, because of the problems above: "+readiness.List(ids)))
	}
}

// reserves tells of quorum, fencing, links and room.
func (p readyText) reserves(r *client.Readiness) {
	t, last := &table{}, ""
	add := func(topic, format string, args ...any) {
		if topic == last {
			t.add("", fmt.Sprintf(format, args...))
			return
		}
		last = topic
		t.add(p.bold(topic), fmt.Sprintf(format, args...))
	}
	add("Quorum", "%d of %d voters; %s", r.Quorum.Present, r.Quorum.Voters, r.Quorum.Text)
	if r.Quorum.Risk != "" {
		add("Quorum", "%s", p.warn(r.Quorum.Risk))
	}
	for _, f := range r.Fencing {
		takes, proven := expected(&report.Effect{Outage: f.Takes, Guess: f.Basis == report.Guessed}), "never tested"
		if !f.Proven.IsZero() {
			proven = "tested " + ago(time.Now(), f.Proven)
		} else if !f.Replaced.IsZero() {
			proven = p.warn(fmt.Sprintf("never tested: the host was replaced %s; check the device, then test it with 'ha fence %s'", ago(time.Now(), f.Replaced), f.Node))
		}
		switch {
		case !f.Works:
			add("Fencing", "%s %s: %s", f.Node, p.warn("cannot be fenced"), f.Why)
		case f.Watchdog:
			add("Fencing", "%s by its watchdog in %s", f.Node, takes)
		default:
			add("Fencing", "%s by %s in %s, %s", f.Node, readiness.List(f.Devices), takes, proven)
		}
	}
	if r.Stateless && len(r.Fencing) == 0 {
		add("Fencing", "not needed: all services are stateless")
		add("Fencing", "nodes that cannot reach each other both answer for a VRRP address")
	} else if r.FencingOptional && len(r.Fencing) == 0 {
		add("Fencing", "not needed: the databases fail over by promote_after")
	}
	for _, text := range r.Delays {
		add("Failover", "%s", text)
	}
	for _, note := range r.Volumes {
		text := note.Text
		if note.Warning {
			text = p.warn(text)
		}
		if !note.Time.IsZero() {
			text += " (" + ago(time.Now(), note.Time) + ")"
		}
		add("Volumes", "%s: %s", note.Volume, text)
	}
	for _, n := range r.Links {
		switch {
		case len(n.Down) > 0:
			add("Links", "link %d is %s on %s", n.Link, p.warn("down"), readiness.List(n.Down))
		case len(n.Up) == 1:
			add("Links", "link %d is not tested: no other node is online", n.Link)
		case r.Quorum.Present < r.Quorum.Voters:
			add("Links", "link %d is up between the online nodes", n.Link)
		default:
			add("Links", "link %d is up", n.Link)
		}
	}
	add("Spare", "%s", r.Spare.Text)
	for _, c := range r.Spare.Capacity {
		add("Spare", "%s has %d of %d %s free", c.Node, c.Total-c.Used, c.Total, c.Name)
	}
	fmt.Fprintln(p.out)
	t.print(p.out)
}

// summary says the worst that a scenario does.
func (p readyText) summary(s *report.Scenario) string {
	var names []string
	var longest *report.Effect
	inPart, lasting, fails := true, false, report.FirstFailure(s) != nil
	for i, e := range s.Effects {
		if report.Fails(&e) == fails && (fails || e.Outcome != report.Fewer) {
			inPart, lasting = inPart && e.InPart, lasting || e.Outcome.Lasting()
			if names = append(names, e.Service); e.Worse(longest) {
				longest = &s.Effects[i]
			}
		}
	}
	switch {
	case names == nil:
		return "all unaffected"
	case inPart:
		return p.warn("some sites down until fixed: ") + readiness.List(names)
	case lasting:
		return p.warn("down until fixed: ") + readiness.List(names)
	case fails:
		return p.warn("left to an unfit node: ") + readiness.List(names)
	}
	return "down for up to " + expected(longest) + ": " + readiness.List(names)
}

func (p readyText) notes(r *client.Readiness) {
	if slices.ContainsFunc(r.Singles, func(s report.Scenario) bool { return s.Then == readiness.NeedsCarrier }) {
		fmt.Fprintln(p.out, "\n"+p.faint(strings.Replace(readiness.NeedsCarrier, ". ", ".\n", 1)))
	}
	if slices.ContainsFunc(r.Singles, func(s report.Scenario) bool { return guesses(s.Effects) }) {
		note := "\nTimes with ~ are partly estimated. 'ha drill SERVICE' measures them"
		if !r.FencingOptional || len(r.Fencing) > 0 {
			note += "; --fence includes the fencing"
		}
		fmt.Fprintln(p.out, p.faint(note+"."))
	}
	if n := r.Skipped + r.SkippedPairs; n > 0 {
		fmt.Fprintln(p.out, p.faint(fmt.Sprintf("\n%d more cases were skipped because of the cluster's size; --without evaluates any of them.", n)))
	}
}

func guesses(effects []report.Effect) bool {
	return slices.ContainsFunc(effects, func(e report.Effect) bool { return e.Guess })
}

// columns says an effect in full: what happens, for how long, and why.
func (p readyText) columns(first string, e *report.Effect) []string {
	var stages []string
	for _, s := range e.Stages {
		stages = append(stages, s.Name+" "+expected(&report.Effect{Outage: s.Takes, Guess: s.Basis == report.Guessed}))
	}
	away := "down for " + expected(e)
	if len(stages) > 1 {
		away += p.faint(" (" + strings.Join(stages, ", ") + ")")
	}
	if e.Unfit {
		return []string{first, p.cell(e), e.Why}
	}
	switch e.Outcome {
	case report.Fewer:
		return []string{first, "unaffected", cmp.Or(e.Why, "with fewer instances")}
	case report.Restarts:
		return []string{first, "restarts", away}
	case report.Moves:
		return []string{first, "moves to " + readiness.List(e.To), away}
	}
	return []string{first, p.cell(e), e.Why}
}

func (p readyText) effects(effects []report.Effect) {
	t := &table{}
	for _, e := range effects {
		t.add(p.columns("  "+e.Service, &e)...)
	}
	t.print(p.out)
}

func (p readyText) scenario(s *report.Scenario, service string) {
	if len(s.Effects) == 0 {
		fmt.Fprintf(p.out, "If %s, %s is unaffected.\n", s.Text, cmp.Or(service, "every service"))
	} else {
		fmt.Fprintf(p.out, "If %s:\n", s.Text)
		p.effects(s.Effects)
	}
	if s.Then != "" {
		fmt.Fprintln(p.out, s.Then)
	}
}

// service shows a readiness that was narrowed to one service.
func (p readyText) service(r *client.Readiness) {
	s := &r.Services[0]
	if s.Problem != "" && r.Unknown == "" {
		fmt.Fprintln(p.out, p.warn(s.Problem))
	}
	switch {
	case r.Unknown != "":
		p.overview(r)
		return
	case len(s.On) == 0:
		fmt.Fprintf(p.out, "%s is %s; to see why: ha explain %[1]s\n", s.ID, stateWord(s.State))
		return
	case s.Ready:
		fmt.Fprintf(p.out, "%s runs on %s, and is %s.%s\n", s.ID, readiness.List(s.On), p.good("ready"), readiness.Reservation(r.Services))
	default:
		fmt.Fprintf(p.out, "%s runs on %s, and is %s.\n", s.ID, readiness.List(s.On), p.warn("not ready"))
		if s.Worst != nil && s.Worst.Mend != nil {
			fmt.Fprintln(p.out, "  try: "+p.bold(s.Worst.Mend.Command))
		}
	}
	p.spares(r.Services)
	p.notVerified(r.Services, p.listsAll)
	alone := map[report.Fault]report.Outcome{}
	singles, pairs := &table{}, &table{}
	for _, x := range r.Singles {
		alone[x.Faults[0]] = x.Outcome
		singles.add(p.columns("  "+x.Text, &x.Effects[0])...)
	}
	for _, x := range r.Pairs {
		if a, b := alone[x.Faults[0]], alone[x.Faults[1]]; x.Faults[1].Kind() == report.NodeFault || x.Outcome != a && x.Outcome != b {
			pairs.add(p.columns("  "+x.Text, &x.Effects[0])...)
		}
	}
	fmt.Fprintln(p.out, "\n"+p.bold("Single failures")+" (no others affect it)")
	if singles.print(p.out); pairs.rows != nil {
		fmt.Fprintln(p.out, "\n"+p.bold("Double failures")+" (the others are no worse than a single failure)")
		pairs.print(p.out)
	}
	p.notes(r)
}
