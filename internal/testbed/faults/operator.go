package faults

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/internal/testbed/judge"
	"linuxha/internal/testbed/lab/labtest"
	"linuxha/internal/testbed/observer"
)

const (
	pollInterval = 2 * time.Second
	// settleWithin covers a failover with patient detection, and the longest wait for a message after it.
	settleWithin = 90 * time.Second
)

// operator does things to the hosts, and waits until the observer has seen their effects.
type operator struct {
	hosts
	*observer.Observer
	check string // the subcommand that tells whether the cluster is healthy

	toCluster, toReference Dial
	firstServing           string // the node that served before the fault
	isJudged               bool   // the record has had its verdict
}

// start returns a new cluster that is green: otherwise several rules would hold trivially.
func start(t *testing.T, s Service, takeover Takeover, row Row) *operator {
	h := boot(t, s, takeover)
	h.run(row.Prepare, h.withService()...)
	h.run(s.Start, h.reference)

	h.form()
	o := observe(h)
	h.run(addPager, h.nodes[0])
	if !o.watch(judge.GreenWithin, func() bool { return o.healthy(0, baseline) }) {
		t.Fatal("the cluster is not healthy before the fault")
	}
	o.awaitPager()
	return o
}

func observe(h hosts) *operator {
	s := h.service
	main := observer.Target{Service: s.Name, Address: virtualIP, Requests: s.Requests, Sites: s.Sites}
	source := router
	if h.reference != "" {
		main.Reference, source = referenceAddress, clientAddress
	}
	o := &operator{hosts: h, check: labtest.Check}
	h.t.Cleanup(func() { // after the observer has ended
		if o.Observer != nil && !o.isJudged {
			h.t.Logf("timeline:\n%s", o.Timeline())
		}
	})
	o.Observer = observer.Start(h.t, h.lab, h.members(), source, append([]observer.Target{main}, s.Beside...)...)
	o.toCluster, o.toReference = o.DialTo(virtualIP), o.DialTo(referenceAddress)
	return o
}

// begin starts the record of a row.
func (o *operator) begin(row string) {
	o.BeginTrial(row)
	o.BesideDeadHost, o.isJudged = o.dead != "", false
}

// lendTo makes the cluster that of a subtest, until the result is called.
func (o *operator) lendTo(t *testing.T) (takeBack func()) {
	owner := o.t
	o.t = t
	return func() { o.t = owner }
}

// toNodes returns the ways to the nodes' own addresses.
func (o *operator) toNodes() map[string]Dial {
	dials := map[string]Dial{}
	for _, node := range o.nodes {
		dials[node] = o.DialTo(o.addressOf(node))
	}
	return dials
}

// ask runs a subcommand of ha on each node, and returns on how many it was green.
func (o *operator) ask(command string, reports *[]judge.Report) (green int) {
	for _, node := range o.nodes {
		at := o.Now()
		text, err := o.output(node, strings.Fields("ha "+command)...)
		text, _, _ = strings.Cut(text, "|") // performance data
		*reports = append(*reports, judge.Report{At: at, Done: o.Now(), Node: node, Green: err == nil, Text: strings.TrimSpace(text)})
		if err == nil {
			green++
		}
	}
	return green
}

// watch polls 'ha check' until done holds, or until one poll has begun after the deadline.
func (o *operator) watch(deadline time.Duration, done func() bool) bool {
	for tick := time.Tick(pollInterval); ; <-tick {
		last := o.Now() > deadline
		o.ask(o.check, &o.Checks)
		o.Collect()
		if ok := done(); ok || last {
			return ok
		}
	}
}

func (o *operator) isPagerCurrent() bool { return !o.AwaitsPage() && !o.AwaitsMessage() }

// awaitPager waits until the pages and messages that are owed have arrived, or are overdue.
func (o *operator) awaitPager() {
	o.Collect()
	if !o.isPagerCurrent() {
		o.watch(o.Now()+settleWithin, o.isPagerCurrent)
	}
}

// settle waits until the last step has had all its effects, and nothing has changed for a period.
func (o *operator) settle(quiet time.Duration) {
	step := o.LastStep()
	limit := step.Done + settleWithin
	for _, outage := range step.Forecast { // The judge needs the requests after twice that time.
		limit = max(limit, step.Done+settleWithin+2*outage)
	}
	o.watch(limit, func() bool {
		isQuiet := o.End >= step.Done+quiet && o.IsQuiet(quiet)
		return isQuiet && o.isPagerCurrent() && !o.AwaitsOutcome()
	})
	step.Settled = o.End
}

// crash cuts the power of hosts. Before the loss of a single one, it asks for the forecast.
func (o *operator) crash(nodes ...string) {
	step := judge.Step{Text: "crash " + strings.Join(nodes, " "), Detection: o.service.deadTime()}
	if len(nodes) == 1 {
		var err error
		step.Forecast, err = o.Forecast(o.t.Context(), nodes[0], nodes[0])
		o.must(err)
	}
	o.Step(step, func(*judge.Step) {
		for _, node := range nodes {
			o.must(o.lab.Crash(node))
		}
	})
}

// healthy reports whether all has been well for the last period, which follows a moment. 'ha ready' comes
// last: it makes the nodes validate the service again, and a recovery must not depend on that.
func (o *operator) healthy(since, period time.Duration) bool {
	works := o.servedLately(since, period) && o.Always(o.End-period, o.End, judge.ReferenceServed)
	if !works || !judge.AllGreen(o.Checks, since, o.End) {
		return false
	}
	if o.dead != "" {
		return o.idleSurvivor() == ""
	}
	return o.ask("ready", &o.Readies) == len(o.nodes)
}

// servedLately reports whether the client has been served for the last period, which follows a moment.
func (o *operator) servedLately(since, period time.Duration) bool {
	from := o.End - period
	return from >= since && o.Always(from, o.End, judge.Served)
}

// referenceWorks reports whether the reference host has lately served each kind of request.
func (o *operator) referenceWorks() bool {
	for _, c := range o.Clients {
		if !slices.ContainsFunc(c.Requests.Between(o.End-judge.Steady, o.End), judge.ReferenceServed) {
			return false
		}
	}
	return true
}
