package forecast

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/core/event"
	"linuxha/internal/view/readiness"
)

// HostTime is how long a daemon may take to tell what it hears and does.
const HostTime = 5 * time.Second

// NodeAnswer is what a node says of uses of agents, or why it does not answer.
type NodeAnswer struct {
	cluster.HostAnswer
	Err error
}

// hostFacts are what a forecast needs and only each node knows. The maps are replaced, never changed.
type hostFacts struct {
	of              string // the configuration, the lives of the nodes that were asked, and their last report
	looked, checked time.Time
	own, deaf       map[readiness.Path]bool
	unable          map[readiness.Place]string
	unreached       bool // a fence device was tried in vain
}

// Depth is how much is asked anew for a forecast.
type Depth int

const (
	AskOld     Depth = iota // what is too old
	AskNodes                // all that nodes know
	AskDevices              // that, and whether they reach the fence devices
)

// gather asks the nodes what is not known, or too old. One that does not answer is taken to be
// as it last reported.
func (h *hostFacts) gather(ctx context.Context, d Source, how Depth) {
	if how > AskOld {
		Validate(ctx, d, "")
	}
	state, local := d.State()
	of, own := fmt.Sprint(state.Revision, len(state.Rollouts)), ownDeafness(state, local)
	var online []string
	for _, m := range state.Members {
		if m.State == cluster.NodeOnline {
			online, of = append(online, m.Name), of+fmt.Sprint(m.Incarnation)
		}
	}
	for _, n := range state.Facts.Nodes {
		for _, p := range n.Problems { // if they change, the last answer of that host may be wrong
			of += p.Time.String()
		}
	}
	fresh := how > AskOld || of != h.of
	h.of = of
	if fresh || time.Since(h.looked) >= lookAgain || !maps.Equal(own, h.own) {
		h.own, h.deaf, h.looked = own, deafness(ctx, d, state, local, online), time.Now()
	}
	if fresh || time.Since(h.checked) >= checkAgain {
		h.unable, h.checked = inability(ctx, d, state, config.Uses(&state.Config), online), time.Now()
		if how == AskDevices || h.unreached {
			unreached := unreachedDevices(ctx, d, state, online)
			h.unreached = len(unreached) > 0
			maps.Copy(h.unable, unreached)
		}
	}
}

// ownDeafness returns the links on which this node does not hear one that is online.
func ownDeafness(state *cluster.State, local *event.Local) map[readiness.Path]bool {
	deaf := map[readiness.Path]bool{}
	for _, p := range local.Peers {
		for _, l := range p.Links {
			if m := state.Member(p.Node); !l.Up && m != nil && m.State == cluster.NodeOnline && !local.Unwatched(state, m) {
				deaf[readiness.Path{From: p.Node, To: local.Node, Link: l.Link + 1}] = true
			}
		}
	}
	return deaf
}

// deafness returns the links on which nodes do not hear each other. In a large cluster a voter
// is at one end of each, and only they are asked.
func deafness(ctx context.Context, d Source, state *cluster.State, local *event.Local, nodes []string) map[readiness.Path]bool {
	asked := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return local.OnlyVoters(state.Member(node)) })
	ctx, cancel := context.WithTimeout(ctx, HostTime)
	defer cancel()
	views := make(chan *client.HostView)
	for _, node := range asked {
		go func() {
			v, _ := d.AskHost(ctx, node, client.HostQuestion{})
			views <- v
		}()
	}
	deaf := map[readiness.Path]bool{}
	for range asked {
		v := <-views
		for _, peer := range nodes {
			for k := range state.Member(peer).Links {
				if v != nil && peer != v.Node && k < len(v.Addresses) && !v.Up(peer, k) {
					deaf[readiness.Path{From: peer, To: v.Node, Link: k + 1}] = true
				}
			}
		}
	}
	return deaf
}

// inability returns what nodes could not run, and why.
func inability(ctx context.Context, d Source, state *cluster.State, uses []config.Use, nodes []string) map[readiness.Place]string {
	questions := map[string][]cluster.AgentUse{}
	for _, use := range uses {
		for _, node := range nodes {
			if use.MayRun(node) && !state.IsWitness(state.Member(node)) {
				questions[node] = append(questions[node], use.AgentUse)
			}
		}
	}
	answers := d.CheckAgents(ctx, questions)
	// What a node objects to in the parameters of something that runs there keeps it from no other node.
	// A guest's definition is the exception, since only a start reads it.
	harmless := map[cluster.AgentProblem]bool{}
	for node, a := range answers {
		for _, p := range a.Problems {
			harmless[p] = harmless[p] || !p.Remark && p.Parameter != "" && !slices.Contains(state.Agreed().VMs(), p.Resource) &&
				state.Presence(state.Member(node), p.Resource) != cluster.Absent
		}
	}
	unable := map[readiness.Place]string{}
	for node, a := range answers {
		if a.Err != nil {
			for _, id := range state.Member(node).Unprepared() {
				unable[readiness.Place{Resource: id, Node: node}] = state.WhyUnprepared(node, id)
			}
		}
		for _, p := range slices.Backward(a.Problems) {
			if !harmless[p] && !startsFormerImage(state, node, p) && config.PreventsStart(&state.Config, p) {
				unable[readiness.Place{Resource: p.Resource, Node: node}] = p.Public()
			}
		}
	}
	return unable
}

// startsFormerImage reports whether p is about a new image, while the node would start the former one.
func startsFormerImage(s *cluster.State, node string, p cluster.AgentProblem) bool {
	return p.Parameter == cluster.ImageParam && s.Rollout(p.Resource).Holds(node) &&
		s.Member(node).Image(p.Resource, s.ImageOn(s.Config.FindResource(p.Resource), node)).Present
}

// factsAfter returns the facts of a state that is not there yet. Nodes are asked about what it defines anew.
func factsAfter(ctx context.Context, d Source, facts readiness.Facts, next *cluster.State) readiness.Facts {
	changed := config.Changed(config.Uses(&next.Config), config.Uses(&facts.State.Config))
	if facts.State, facts.Proposed = next, true; len(changed) == 0 {
		return facts
	}
	facts.Redefined, facts.Unfit = map[string]bool{}, maps.Clone(facts.Unfit)
	for _, use := range changed {
		facts.Redefined[use.Resource] = true
		delete(facts.Unfit, use.Resource)
	}
	var online []string
	for _, m := range next.Members {
		if m.State == cluster.NodeOnline {
			online = append(online, m.Name)
		}
	}
	unable := inability(ctx, d, next, changed, online)
	for at, why := range facts.Unable {
		if !facts.Redefined[at.Resource] {
			unable[at] = why
		}
	}
	facts.Unable = unable
	return facts
}
