package serving

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/core/heartbeat"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
	"linuxha/internal/policy/traffic"
)

const (
	// retryWait is how long an answer waits for the probes that its question has asked for. A failover
	// waits for one answer, so a slower page counts only in the next.
	retryWait = 150 * time.Millisecond
	// askGap is the least time between two rounds of questions.
	askGap = 50 * time.Millisecond
)

// serviceResults are those of one node, by service.
type serviceResults map[string]traffic.Results

// keepAsking exchanges results with the peers while a check fails here. That needs no quorum, and
// costs nothing while all checks pass.
func (c *comparing) keepAsking(ctx context.Context) {
	var poll <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.askNow:
		case <-poll:
		}
		questions, suspect := c.questions()
		for peer, question := range questions {
			go c.ask(ctx, peer, question)
		}
		poll = nil
		if suspect {
			poll = cadence.Next(traffic.Poll)
			c.noteChange() // a peer's results may have expired
		}
		cadence.Sleep(ctx, askGap)
	}
}

// askSoon wakes keepAsking without waiting for it.
func (c *comparing) askSoon() {
	select {
	case c.askNow <- struct{}{}:
	default:
	}
}

// questions returns one for each reachable peer, about the services with suspect results.
func (c *comparing) questions() (questions map[string]serviceResults, suspect bool) {
	questions = map[string]serviceResults{}
	for _, id := range c.ids() {
		r, peers := c.message(id)
		if !r.Suspect() {
			continue
		}
		suspect = true
		for _, p := range peers {
			if questions[p.Name] == nil {
				questions[p.Name] = serviceResults{}
			}
			questions[p.Name][id] = r
		}
	}
	return questions, suspect
}

// message returns this node's results of a service, and the reachable peers.
func (c *comparing) message(id string) (r traffic.Results, peers []traffic.Peer) {
	claims := c.sv.runner.Addresses().Reports()
	_, local := c.sv.Daemon.State()
	c.with(id, func(x *compared) {
		peers = slices.DeleteFunc(slices.Clone(x.around.Peers), func(p traffic.Peer) bool { return !p.Reachable })
		r = x.Message()
		r.Leaving = slices.ContainsFunc(x.service.Parts, func(part string) bool { return c.state.StopIsPlanned(local.Node, part) })
		for _, address := range x.around.Addresses {
			v := c.state.Agreed().ServiceOf(address)
			if v == nil {
				continue
			}
			speaks := v.VRRP && c.sv.checks.Health(address) != plugin.Absent
			if speaks {
				r.Speakers = append(r.Speakers, address)
			}
			lacksLink := slices.Contains(local.Holds, heartbeat.NoLinkFor(address))
			if v.VRRP && !speaks && !x.shared || lacksLink || claims[address].Unfit {
				r.CutOff = append(r.CutOff, address)
			}
		}
	})
	return r, peers
}

func (c *comparing) ask(ctx context.Context, peer string, question serviceResults) {
	ctx, cancel := context.WithTimeout(ctx, traffic.AnswerTime)
	defer cancel()
	state, _ := c.sv.Daemon.State()
	var answer reachAnswer
	if err := plugin.Ask(ctx, c.sv.Daemon, state.Member(peer), stream.ProtocolReach, reachQuestion{Results: question}, &answer); err != nil {
		c.sv.Log.Debug("cannot compare the health checks with another node", "node", peer, "error", err)
		return
	}
	for id, theirs := range answer.Results {
		c.with(id, func(x *compared) { x.Answered(peer, question[id], theirs) })
	}
	c.noteChange()
}

// answer takes a peer's results, and returns this node's.
func (c *comparing) answer(ctx context.Context, peer string, question serviceResults) serviceResults {
	ctx, cancel := context.WithTimeout(ctx, retryWait)
	defer cancel()
	var retries sync.WaitGroup
	for id, theirs := range question {
		c.with(id, func(x *compared) {
			x.Hear(peer, theirs)
			parts := x.service.Parts
			retries.Go(func() { c.sv.checks.Retry(ctx, parts, theirs.Retry) })
		})
	}
	retries.Wait()
	c.noteChange()
	answer := serviceResults{}
	for id := range question {
		answer[id], _ = c.message(id)
	}
	return answer
}

// noteChange has a new outcome of the comparison reported.
func (c *comparing) noteChange() {
	reports := c.reports()
	if last := c.noted.Swap(&reports); last == nil || !reflect.DeepEqual(*last, reports) {
		c.sv.noteFinding()
	}
}
