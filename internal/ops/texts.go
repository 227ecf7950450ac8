package ops

import (
	"cmp"
	"strings"
	"unicode"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Limits on the texts of a request, in bytes. They end up in events, on every node's disk.
const (
	maxName = 255
	maxNote = 4096
)

// CheckTexts refuses a request whose names or notes are too long, or are not one line of text.
func CheckTexts(state *cluster.State, r *client.Request) (no *client.Refusal) {
	check := func(what string, limit int, texts ...string) {
		for _, text := range texts {
			no = cmp.Or(no, checkText(what, limit, text))
		}
	}
	node := func(names ...string) { check("node name", maxName, names...) }
	resource := func(id string) {
		if state.Config.FindResource(id) == nil { // a configured resource must stay manageable
			check("resource name", maxName, id)
		}
	}
	check("caller's name", maxName, r.By)
	node(r.Confirm)
	forget := func(f *cluster.HistoryForget) {
		if f != nil {
			resource(f.Resource)
			node(f.Node)
			check("caller's name", maxName, f.Requested)
		}
	}
	forget(r.Refresh)
	if r.Transfer != nil {
		node(*r.Transfer)
	}
	if r.Fence != nil {
		node(r.Fence.Node)
		check("reason", maxNote, r.Fence.Reason)
	}
	for _, c := range r.Commands {
		forget(c.Forget)
		for _, m := range []*cluster.Move{c.Move, c.MoveDone} {
			if m != nil {
				resource(m.Resource)
				node(m.Node, m.Away)
			}
		}
		if c.Restart != nil {
			resource(c.Restart.Resource)
		}
		if c.Attribute != nil {
			check("attribute name", maxNote, c.Attribute.Name)
		}
		if c.Config == nil {
			continue
		}
		check("note", maxNote, c.Config.Note)
		if d := c.Config.Deadline; d != nil {
			resource(d.Resource)
			node(d.Node)
			check("kind of override", maxName, string(d.Kind))
		}
	}
	return no
}

func checkText(what string, limit int, text string) *client.Refusal {
	switch {
	case len(text) > limit:
		return refusal(cluster.RefusedInvalid, "the %s %.40q... has %d bytes; the limit is %d", what, text, len(text), limit)
	case strings.ContainsFunc(text, unicode.IsControl):
		return refusal(cluster.RefusedInvalid, "the %s %.80q contains a line break or another control character", what, text)
	}
	return nil
}
