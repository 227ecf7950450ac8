package daemon

import (
	"context"
	"slices"
	"sync"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// Agents set transient attributes in the middle of a stop, too, and of one that has to
// end in known time because there is no quorum. So they wait for a leader only while
// there is one; else what they want is kept here, and the cluster is told when it can be.

const (
	// attributePatience is how long an agent waits for a leader that does not answer.
	attributePatience = 2 * time.Second
	// attributePause is how long to wait before a leader is asked again.
	attributePause = 200 * time.Millisecond
)

// attributes are changes of transient attributes that the log does not have yet.
type attributes struct {
	mu      sync.Mutex
	number  uint64
	waiting map[attributeKey]numberedChange // the newest change of each
}

type numberedChange struct {
	cluster.AttributeChange
	number uint64
}

type attributeKey struct{ node, name string }

func keyOf(c *cluster.Command) attributeKey { return attributeKey{c.Attribute.Node, c.Attribute.Name} }

// take notes changes as the newest ones, and returns their number.
func (a *attributes) take(commands []cluster.Command) uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting == nil {
		a.waiting = map[attributeKey]numberedChange{}
	}
	a.number++
	for i := range commands {
		a.waiting[keyOf(&commands[i])] = numberedChange{*commands[i].Attribute, a.number}
	}
	return a.number
}

// current returns the changes of a number that no newer one has replaced.
func (a *attributes) current(number uint64, commands []cluster.Command) []cluster.Command {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(commands), func(c cluster.Command) bool { return a.waiting[keyOf(&c)].number != number })
}

func (a *attributes) done(number uint64, commands []cluster.Command) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range commands {
		if key := keyOf(&commands[i]); a.waiting[key].number == number {
			delete(a.waiting, key)
		}
	}
}

// idle tells whether nothing waits, so that the state shows what is wanted.
func (a *attributes) idle() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.waiting) == 0
}

// Uncommitted returns the changes of transient attributes that wait for a leader.
func (d *Daemon) Uncommitted() (changes []cluster.AttributeChange) {
	d.attributes.mu.Lock()
	defer d.attributes.mu.Unlock()
	for _, c := range d.attributes.waiting {
		changes = append(changes, c.AttributeChange)
	}
	return changes
}

// onlyAttributes tells whether a request changes transient attributes and nothing else.
func onlyAttributes(r event.Request) bool {
	return len(r.Commands) > 0 && !slices.ContainsFunc(r.Commands, func(c cluster.Command) bool { return c.Attribute == nil })
}

// setAttributes has changes of transient attributes committed.
func (d *Daemon) setAttributes(ctx context.Context, r event.Request) event.Reply {
	state, local := d.State()
	if d.attributes.idle() && shows(state, r.Commands) {
		return event.Reply{Index: state.Index} // monitors say the same again and again
	}
	number := d.attributes.take(r.Commands)
	answer := make(chan event.Reply, 1)
	go func() {
		defer d.attributes.done(number, r.Commands)
		for {
			reply := d.request(context.Background(), r)
			if reply.Err == nil || reply.Err.Kind != cluster.RefusedNoLeader && reply.Err.Kind != cluster.RefusedTimeout {
				answer <- reply
				return
			}
			select {
			case <-d.ended:
				answer <- reply
				return
			case <-time.After(attributePause):
			}
			if r.Commands = d.attributes.current(number, r.Commands); len(r.Commands) == 0 {
				return
			}
		}
	}()
	patience := attributePatience
	if local.Leader == "" {
		patience = 0
	}
	select {
	case reply := <-answer:
		return reply
	case <-ctx.Done():
	case <-time.After(patience):
	}
	return event.Reply{Index: state.Index}
}

// shows tells whether a state is as if the changes had been made.
func shows(s *cluster.State, commands []cluster.Command) bool {
	return !slices.ContainsFunc(commands, func(c cluster.Command) bool {
		m := s.Member(c.Attribute.Node)
		if m == nil {
			return true // it is refused
		}
		at := slices.IndexFunc(m.Attributes, func(p cluster.NVPair) bool { return p.Name == c.Attribute.Name })
		if c.Attribute.Delete {
			return at >= 0
		}
		return at < 0 || m.Attributes[at].Value != c.Attribute.Value
	})
}
