package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Rule is one of the promises by which every record is judged.
type Rule string

// These eight rules are about what ha says.
const (
	NoFalseUp   Rule = "false-up"
	NoFalseDown Rule = "false-down"
	NeedsYou    Rule = "needs-you"
	Messages    Rule = "messages"
	Downtime    Rule = "downtime"
	Previews    Rule = "previews"
	Forecasts   Rule = "forecasts"
	Races       Rule = "races"
)

// These are about what the cluster does.
const (
	NoWorse   Rule = "worse-than-one-host"
	BestNode  Rule = "worse-than-best-node"
	Recovers  Rule = "recovery"
	KeepsData Rule = "lost-data"
	Stable    Rule = "useless-action"
)

// Finding is one way in which a record breaks a rule.
type Finding struct {
	Rule Rule
	// Clause names the part of the rule. It is empty for a rule that has only one.
	Clause   string
	Evidence string
}

// Name returns the rule and its clause, as in "downtime/too-short".
func (f Finding) Name() string { return strings.TrimSuffix(string(f.Rule)+"/"+f.Clause, "/") }

func (f Finding) String() string { return f.Name() + ": " + f.Evidence }

// verdict collects the findings of one record.
type verdict struct {
	*Record
	findings []Finding
}

// find keeps only the first evidence for each clause.
func (v *verdict) find(rule Rule, clause, format string, args ...any) {
	isKnown := func(f Finding) bool { return f.Rule == rule && f.Clause == clause }
	if !slices.ContainsFunc(v.findings, isKnown) {
		v.findings = append(v.findings, Finding{rule, clause, fmt.Sprintf(format, args...)})
	}
}

// Judge returns the rules that a record breaks, in the order of their names.
func Judge(r *Record) []Finding {
	v := &verdict{Record: r}
	for _, service := range r.Services() {
		v.judgeUp(service)
		v.judgeDown(service)
		v.judgeNeedsYou(service)
		v.judgePages(service)
		v.judgeMessages(service)
		v.judgeLastMessage(service)
		v.judgeHistory(service)
		v.judgeReportedDowntime(service)
		v.judgePreviews(service)
		v.judgeForecasts(service)
		v.judgeRaces(service)
	}
	v.judgeAgainstReference()
	v.judgeAgainstBestNode()
	v.judgeRecovery()
	if r.Lost != "" {
		v.find(KeepsData, "", "%s", r.Lost)
	}
	if r.Unstable != "" {
		v.find(Stable, "", "%s", r.Unstable)
	}
	slices.SortFunc(v.findings, func(a, b Finding) int { return strings.Compare(a.Name(), b.Name()) })
	return v.findings
}

// mostLateness is how late the observer may be before its record proves nothing about times.
const mostLateness = 250 * time.Millisecond

// WasLate reports whether a finding may be the fault of the observer, so that the trial deserves a repetition.
func (r *Record) WasLate() bool { return r.Late > mostLateness }

// reportTime is how long ha may take to show a fault that it has detected.
const reportTime = 2 * time.Second

// Patience returns for how long ha may be unaware of a failure. It is the manual's D. An earlier fault
// still counts, because a later step can bring the clients to its node.
func (r *Record) Patience(at time.Duration) time.Duration {
	var detection time.Duration
	for _, step := range r.Steps {
		if step.At <= at {
			detection = max(detection, step.Detection)
		}
	}
	return detection + reportTime
}

// isUnverified reports whether a fault was in effect of which ha has said that it cannot see it.
func (r *Record) isUnverified(at time.Duration) bool {
	return slices.ContainsFunc(r.Steps, func(step Step) bool {
		hasEnded := step.Settled != 0 && at > step.Settled
		return step.Unverified && !hasEnded
	})
}

// seconds formats a time or a duration for evidence.
func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }
