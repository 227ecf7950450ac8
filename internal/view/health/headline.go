package health

import (
	"slices"
	"strings"

	"linuxha/client"
	"linuxha/internal/view/readiness"
)

// sentence words the state of one service, or of several that share it.
func (f *facts) sentence(names []string, x client.NamedService) string {
	who := subject(names, "is", "are")
	switch {
	case x.State == client.StateStopped && x.Reason != "":
		return who + " stopped: " + x.Reason + "."
	case x.State == client.StateStopped:
		return who + " stopped, as requested."
	case x.State == client.StateUp:
		return who + " up on " + readiness.List(x.On) + "."
	case x.Partial:
		return subject(names, "serves", "serve") + " only some sites, and " + needOfAction(names) + ": " + x.Reason + "."
	case x.State == client.StateAtRisk && x.NeedsAction:
		return who + " at risk, and " + needOfAction(names) + ": " + x.Reason + "."
	case x.State == client.StateAtRisk:
		return who + " at risk, because " + x.Reason + "."
	}
	text := who + " down"
	if x.State == client.StateUnknown {
		text = subject(names, "may be", "may be") + " down"
	} else if !f.Current() {
		text += " as far as " + f.Node + " knows"
	}
	if x.NeedsAction {
		return text + ", and " + needOfAction(names) + ": " + x.Reason + "."
	}
	return text + ", and the cluster is recovering " + byNumber(names, "it", "them") + ": " + x.Reason + "."
}

func needOfAction(names []string) string { return byNumber(names, "needs", "need") + " you" }

func byNumber(names []string, one, many string) string {
	if len(names) > 1 {
		return many
	}
	return one
}

// MayBeServing ends what a node without quorum says about services.
const MayBeServing = "Other nodes may be serving."

// headline says what clients get, and whether an administrator is needed.
func (r *Report) headline(services []client.NamedService) string {
	f := r.facts
	if len(f.State.Members) == 0 {
		return "This node does not know the state of the services."
	}
	var down, atRisk, stopped []client.NamedService
	for _, x := range services {
		switch {
		case MayBeDown(x.State) || x.NeedsAction:
			down = append(down, x)
		case x.State == client.StateAtRisk:
			atRisk = append(atRisk, x)
		case x.State == client.StateStopped:
			stopped = append(stopped, x)
		}
	}
	incomplete := f.incompleteGroups(services)
	served := len(services) - len(down) - len(stopped) - len(incomplete)
	sentences := slices.Concat(f.sentences(down), f.sentences(stopped), incomplete[:min(len(incomplete), mostSentences)])
	switch {
	case len(services) == 0:
		return "No service is configured."
	case served == len(services) && r.needsAction(atRisk):
		sentences = append(sentences, "All services are up, but a problem needs you.")
	case served == len(services):
		sentences = append(sentences, "All services are up.")
	case served > 0:
		sentences = append(sentences, "All other services are up.")
	}
	sentences = append(sentences, f.sentences(atRisk)...)
	if !f.Current() && down != nil {
		sentences = append(sentences, MayBeServing)
	}
	return strings.Join(sentences, " ")
}

// needsAction reports whether a problem needs an administrator now. A missing node or copy may be routine work,
// so the sentences about services at risk stand for it. They do not stand for a fault.
func (r *Report) needsAction(atRisk []client.NamedService) bool {
	if atRisk == nil {
		return Critical(r.Problems)
	}
	isFault := func(p problem) bool { return p.severity == critical && p.has(unready) }
	return slices.ContainsFunc(r.problems, isFault)
}

// incompleteGroups has a sentence for each service that is served although some of its members are stopped.
func (f *facts) incompleteGroups(services []client.NamedService) (sentences []string) {
	for i, s := range f.services() {
		isServed := services[i].On != nil && !services[i].NeedsAction
		if stopped := s.main.StoppedMembers; isServed && stopped != nil {
			sentences = append(sentences, s.Name+" runs only in part: "+subject(stopped, "is", "are")+" stopped, as requested.")
		}
	}
	return sentences
}

// mostSentences is how many reasons a headline gives for one state.
const mostSentences = 3

// sentences makes one sentence of the services that have the same state for the same reason.
func (f *facts) sentences(services []client.NamedService) (out []string) {
	rest := slices.Clone(services)
	for len(rest) > 0 && len(out) < mostSentences {
		first := rest[0]
		var names []string
		rest = slices.DeleteFunc(rest, func(x client.NamedService) bool {
			isAlike := x.State == first.State && x.Reason == first.Reason && x.NeedsAction == first.NeedsAction
			if isAlike {
				names = append(names, x.Name)
			}
			return isAlike
		})
		out = append(out, f.sentence(names, first))
	}
	if len(rest) == 0 {
		return out
	}
	var names []string
	for _, x := range rest {
		names = append(names, x.Name)
	}
	return append(out, subject(names, "is", "are")+" affected too.")
}
