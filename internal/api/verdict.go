package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/readiness"
)

// judge gives the verdict. What the services say of failures counts only if it is foreseen for this state.
func judge(s *cluster.State, v *Status, r *readiness.Report, foreseen bool) Verdict {
	services := r.Services
	var grave, errors, others, notes []Trouble
	for _, w := range v.Warnings {
		t := Trouble{Level: LevelDegraded, Code: w.Code, Object: w.Object, Text: w.Text, Detail: w.Hint, Mend: mendOf(s, w)}
		switch {
		case slices.Contains([]string{"no-quorum", "two-histories", "removed", NoState}, w.Code):
			t.Level = LevelFailing
			if gone := givenUp(s, v.Node, services); gone != nil && w.Code == "no-quorum" {
				t.Text = strings.Replace(t.Text, "has no quorum", "has no quorum, and has stopped "+readiness.List(gone), 1)
			}
			grave = append(grave, t)
		case w.Code == "maintenance" && v.Quorate && len(leftAlone(s, services)) > 0: // that says what follows from it
		case strings.HasPrefix(w.Code, "slow-"): // it comes and goes with the load, and must not hide the answer
			notes = append(notes, t)
		case w.Severity == "error":
			errors = append(errors, t)
		default:
			others = append(others, t)
		}
	}
	if v.Quorate {
		grave = append(grave, outages(s, v, services)...)
		if foreseen {
			grave = append(grave, risks(slices.DeleteFunc(slices.Clone(services), func(x readiness.Service) bool { return x.State != readiness.Serving || x.Stuck != nil }), "now")...)
		}
		errors = append(errors, leftAlone(s, services)...)
	}
	if all := slices.Concat(grave, errors, others); len(all) > 0 {
		return Verdict{Trouble: all[0], Others: append(all[1:], notes...)}
	}
	return Verdict{Trouble: allWell(r, foreseen), Others: notes}
}

// givenUp returns the services that a node served when it last had quorum, and serves no more.
func givenUp(s *cluster.State, node string, services []readiness.Service) (names []string) {
	for _, x := range services {
		if slices.Contains(s.Chronicle.Service(s.Agreed().ServiceOf(x.ID)).Now().On, node) && !slices.Contains(x.On, node) {
			names = append(names, x.ID)
		}
	}
	return names
}

// brokenByLastChange tells whether the last change of the configuration has stopped a service, which has not served since.
func brokenByLastChange(s *cluster.State, service *cluster.Service) bool {
	r := s.Chronicle.Service(service)
	if r == nil || len(r.Spans) < 2 || r.Spans[len(r.Spans)-2].Why != cluster.Reconfigured {
		return false
	}
	for _, e := range slices.Backward(s.Chronicle.Orders) {
		if e.ChangesConfig() {
			return e.Time.Before(r.Now().From) && r.Spans[len(r.Spans)-2].From.Sub(e.Time) < time.Minute
		}
	}
	return false
}

func allWell(r *readiness.Report, foreseen bool) Trouble {
	services := r.Services
	t, serving := Trouble{Level: LevelOK, Code: "ready"}, 0
	var longest readiness.Service
	for _, x := range services {
		if x.State == readiness.Serving {
			serving++
		}
		if x.Worst != nil && x.Worst.Outage > 0 && x.Worst.Worse(longest.Worst) {
			longest = x
		}
	}
	switch {
	case len(services) == 0:
		t.Text, t.Detail = "No service is configured.", "'ha apply FILE' says what is to run."
	case serving == 0:
		t.Text = "All services are stopped, as was asked for."
	case !foreseen:
		t.Code, t.Text, t.Detail = "unknown", "Everything runs.", "What a failure would do is being worked out."
	default:
		t.Text = "Everything runs, and any one node may fail."
		if e := longest.Worst; e != nil {
			t.Detail = fmt.Sprintf("The longest outage would be that of %s if %s: about %s", longest.ID, longest.WorstIf.Text(), readiness.Length(e.Outage))
			if e.Guess {
				t.Detail += ", partly a guess"
			}
			t.Detail += "."
		}
		if i := slices.IndexFunc(r.Singles, func(s readiness.Scenario) bool { return s.Outcome.Lasting() }); i >= 0 {
			t.Detail += fmt.Sprintf(" No fail-over helps %s if %s.", r.Singles[i].Effects[0].Service, r.Singles[i].Text)
		}
	}
	return t
}

// alike makes one trouble of the services for which describe returns the same. In its text
// the first %s stands for their names, and the second for the verb that fits their number.
func alike(services []readiness.Service, one, many string, describe func(*readiness.Service) *Trouble) (out []Trouble) {
	var names [][]string
	at := map[[2]string]int{}
	for i := range services {
		t := describe(&services[i])
		if t == nil {
			continue
		}
		key := [2]string{t.Text, t.Detail}
		if len(out) >= mostTroubles { // the rest share the reason of the first of them
			key[1] = ""
		}
		if _, known := at[key]; !known {
			t.Object = services[i].ID
			at[key], out, names = len(out), append(out, *t), append(names, nil)
		}
		names[at[key]] = append(names[at[key]], services[i].ID)
	}
	for i := range out {
		verb := one
		if len(names[i]) > 1 {
			verb = many
		}
		out[i].Text = strings.Replace(out[i].Text, "%s %s", readiness.List(names[i])+" "+verb, 1)
	}
	return out
}

// mostTroubles is how many services get a line of their own for a reason of their own.
const mostTroubles = 5

// risks are the services that a single failure would take away for good.
func risks(services []readiness.Service, when string) []Trouble {
	return alike(services, "stays", "stay", func(x *readiness.Service) *Trouble {
		if x.Worst == nil || !x.Worst.Outcome.Lasting() {
			return nil
		}
		end := "."
		if x.Worst.Outcome == readiness.Waits {
			end = " until you act."
		}
		return &Trouble{Level: LevelDegraded, Code: "at-risk", Text: "If " + x.WorstIf.Text() + " " + when + ", %s %s away" + end, Detail: x.Worst.Why, Mend: x.Worst.Mend}
	})
}

func leftAlone(s *cluster.State, services []readiness.Service) []Trouble {
	troubles := alike(services, "is", "are", func(x *readiness.Service) *Trouble {
		if x.State != readiness.Unmanaged {
			return nil
		}
		return &Trouble{Level: LevelDegraded, Code: "unmanaged", Text: "%s %s left alone: no failure is mended.", Detail: "that is so in maintenance, and for what is unmanaged"}
	})
	for i := range troubles {
		v := s.Agreed().ServiceOf(troubles[i].Object)
		on, _ := s.Serving(v)
		troubles[i].Mend = cmp.Or(readiness.MendLeftAlone(s, v, on), &readiness.Mend{Command: "ha resource manage " + v.ID, Order: "manage", Resource: v.ID})
	}
	return troubles
}

// outages are the services that are away, with what they wait for.
func outages(s *cluster.State, v *Status, services []readiness.Service) []Trouble {
	held, starting := map[*cluster.Service]string{}, map[*cluster.Service]string{}
	overdue := map[string]bool{}
	for _, f := range v.Fencings {
		overdue[f.Target.Node] = readiness.Overdue(s, f.Target.Node, v.Time)
	}
	for _, g := range s.Grants {
		service, m := s.Agreed().ServiceOf(g.Resource), s.Member(g.Holders[0].Node)
		switch {
		case m.State == cluster.NodeLost || m.Cut:
			held[service] = m.Name
		case !m.MayRun(g.Instance), g.Role == cluster.GrantPromoted && !m.MayBePromoted(g.Instance):
			starting[service] = m.Name
		}
	}
	return alike(services, "is", "are", func(x *readiness.Service) *Trouble {
		if x.Stuck != nil && len(x.On) > 0 {
			return &Trouble{Level: LevelFailing, Code: "cut-off", Text: "%s %s probably out of the clients' reach on " + x.On[0] + ".", Detail: x.Stuck.Why, Mend: x.Stuck.Mend}
		}
		if x.State != readiness.Away {
			return nil
		}
		service := s.Agreed().ServiceOf(x.ID)
		t := &Trouble{Level: LevelFailing, Code: "away", Text: "%s %s away.", Detail: s.Chronicle.Service(service).Now().Why}
		failed := slices.IndexFunc(v.Failures, func(f Failure) bool {
			return (f.Operation == "start" || f.Operation == "stop") && s.Agreed().ServiceOf(f.Resource) == service
		})
		switch node := held[service]; {
		case node != "" && !suspectUntil(s, s.Member(node), v.Time).IsZero():
			t.Text = "%s %s on " + node + ", which is unreachable."
			t.Detail = "unless " + node + " returns, the failover begins " + within(suspectUntil(s, s.Member(node), v.Time), v.Time)
		case node != "" && needsConfirmation(s, s.Member(node)):
			t.Text, t.Mend = "%s %s away until you act.", confirmation(node)
			t.Detail = node + " is lost and cannot be fenced: make sure that it is off, then say so"
		case node != "" && overdue[node]:
			t.Text, t.Mend = "%s %s away: the fencing of "+node+" is overdue.", confirmation(node)
			t.Detail = "look at its fence device; or switch " + node + " off by hand, then say so"
		case node != "":
			t.Text, t.Detail = "%s %s failing over.", node+" is lost: the others make sure that it is off"
		case starting[service] != "":
			t.Text = "%s %s starting on " + starting[service] + "."
		case failed >= 0:
			f := v.Failures[failed]
			t.Detail = fmt.Sprintf("%s of %s failed on %s: %s", f.Operation, f.Resource, f.Node, f.Outcome)
			t.Mend = &readiness.Mend{Command: "ha resource cleanup " + x.ID, Order: "cleanup", Resource: x.ID}
			if brokenByLastChange(s, service) {
				t.Text, t.Mend = "%s %s away since the last change of the configuration.", &readiness.Mend{Command: "ha config rollback"}
			}
		case x.Stuck != nil:
			t.Detail, t.Mend = x.Stuck.Why, x.Stuck.Mend
		}
		return t
	})
}

// needsConfirmation tells whether only a person can end the doubt about a node.
func needsConfirmation(s *cluster.State, m *cluster.Member) bool {
	return m.Cut || m.State == cluster.NodeLost && m.WatchdogTimeout == 0 && (s.FencingFailed(m) || s.OpenFencing(m.Name) == nil)
}

func confirmation(node string) *readiness.Mend {
	return &readiness.Mend{Command: "ha fence confirm " + node, Order: "fence-confirm", Node: node}
}

// mendOf returns the command that goes with a warning, nil if no single one does.
func mendOf(s *cluster.State, w Warning) *readiness.Mend {
	switch w.Code {
	case "node-lost", "fencing-failed", "node-cut":
		for i := range s.Members {
			if m := &s.Members[i]; needsConfirmation(s, m) && (w.Object == m.Name || strings.HasSuffix(w.Hint, " "+m.Name)) {
				return confirmation(m.Name)
			}
		}
	case "last-node", "no-place", "ban", "deadline":
		for _, h := range s.Config.Holds() {
			if strings.Contains(w.Hint+",", h.Undo()+",") {
				return readiness.MendHold(h)
			}
		}
	case "maintenance":
		return readiness.MendHold(cluster.Hold{Kind: cluster.HoldMaintenance})
	case "blocked":
		return &readiness.Mend{Command: "ha resource cleanup " + w.Object, Order: "cleanup", Resource: w.Object}
	case "fence-device", "fence-device-lies", "fence-device-unsafe", "unfenceable":
		return &readiness.Mend{Command: "ha fence devices"}
	case "link-down", "few-links":
		return &readiness.Mend{Command: "ha link list"}
	case "not-promoted":
		return &readiness.Mend{Command: "ha explain " + w.Object}
	case "unconfirmed":
		return &readiness.Mend{Command: "ha config confirm"}
	}
	return nil
}
