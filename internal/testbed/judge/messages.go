package judge

import (
	"cmp"
	"slices"
	"time"
)

// messageWithin is how long a status may have settled before the last message must match it.
const messageWithin = 35 * time.Second

// messagesAbout returns the messages about a service, without repeated deliveries.
func (r *Record) messagesAbout(service string) []Message {
	var messages []Message
	seen := map[string]bool{}
	for _, m := range r.Messages {
		if m.Service == service && !seen[m.ID] {
			seen[m.ID] = true
			messages = append(messages, m)
		}
	}
	return messages
}

// judgeMessages requires that a message is sent once, and says "down" only after a failed request.
func (v *verdict) judgeMessages(service string) {
	requests, messages := v.requestsTo(service), v.messagesAbout(service)
	for i, m := range messages {
		if m.Since < v.Begin {
			continue
		}
		lately := requests.Between(m.Since-v.Patience(m.At)-recoveryTime, m.At)
		if m.State == Down && lately.all(servedPromptly) {
			v.find(Messages, "false-down", "no request had failed, and the message at %s said: %s", seconds(m.At), m.Summary)
		}
		if i > 0 && m.repeats(messages[i-1]) {
			v.find(Messages, "duplicate", "the messages at %s and %s have different IDs, and both say: %s",
				seconds(messages[i-1].At), seconds(m.At), m.Summary)
		}
	}
}

// repeats reports whether a message tells nothing but what the previous one did. Two short outages can
// have the same words, but their messages lie further apart than the retries of a delivery.
func (m Message) repeats(previous Message) bool {
	hasSameWords := m.Summary == previous.Summary && m.Hint == previous.Hint
	isSameNews := !reportsDowntime(m.Summary) || m.Since == previous.Since
	return hasSameWords && isSameNews && m.SeenFrom == previous.SeenFrom
}

// judgeLastMessage requires that the recipients know the state of a service that has settled.
func (v *verdict) judgeLastMessage(service string) {
	type view struct {
		state                State
		needsAction, quorate bool
	}
	views := map[string]view{}
	var settled time.Duration
	// The order is that of the answers, as in isTold. A slow one would otherwise miss a change before it.
	byAnswer := func(a, b Status) int { return cmp.Compare(a.Done, b.Done) }
	for _, status := range slices.SortedStableFunc(slices.Values(v.Statuses), byAnswer) {
		x := status.Services[service]
		if now := (view{x.State, x.NeedsAction, status.Quorate}); views[status.Node] != now {
			views[status.Node], settled = now, status.Done
		}
		isDue := status.At >= max(settled, v.Begin)+messageWithin
		if isDue && !v.isTold(service, status.Done) {
			v.find(Messages, "stale", "at %s the last message had the state %s, but the status had long been: %s",
				seconds(status.At), v.lastMessage(service, status.Done).State, status.Headline)
		}
	}
}

// lastMessage stands for "up" if there is none, because a new service that works is not announced.
func (r *Record) lastMessage(service string, at time.Duration) Message {
	last := Message{State: Up}
	for _, m := range r.messagesAbout(service) {
		if m.At <= at {
			last = m
		}
	}
	return last
}

// isTold reports whether the last message matches the status of a node. The sides of a partition may differ.
func (r *Record) isTold(service string, at time.Duration) bool {
	last, statuses := r.lastMessage(service, at), r.StatusesAt(at)
	matches := func(status Status) bool {
		x := status.Services[service]
		if x.State == AtRisk && x.NeedsAction != last.NeedsAction {
			return false
		}
		return x.State == last.State
	}
	return len(statuses) == 0 || slices.ContainsFunc(statuses, matches)
}
