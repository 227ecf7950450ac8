package replication

import (
	"errors"
	"fmt"
	"slices"
)

// founder returns the node that creates or adopts the database, or "" if none may.
func (r Record) founder(p Policy) string {
	if node := r.adoptee(p); node != "" {
		return node
	}
	if p.promotable(r.Primary.Node) {
		return r.Primary.Node // it may have begun
	}
	if i := slices.IndexFunc(p.Nodes, p.promotable); i >= 0 {
		return p.Nodes[i]
	}
	return ""
}

// vacant reports whether a directory may be written without destroying anything.
func (d Data) vacant() bool { return d == Empty || d == Partial }

// foundingVerdict says what keeps the database from being created or adopted. Creation waits for
// every node, since any of them may hold the data that the administrator meant to use.
func (r Record) foundingVerdict(ctx Context) Verdict {
	founder := r.founder(ctx.Policy)
	if founder == "" {
		return Verdict{Reason: NoCandidate}
	}
	nodes, adopting := ctx.Nodes, r.adoptee(ctx.Policy) != ""
	if adopting {
		nodes = []string{founder}
	}
	var silent, unsuitable []string
	for _, node := range nodes {
		answer, answered := r.Answers[node]
		switch {
		case !answered:
			silent = append(silent, node)
		case adopting && answer.Data != Present, !adopting && !answer.Data.vacant():
			unsuitable = append(unsuitable, node)
		}
	}
	switch {
	case len(unsuitable) > 0 && adopting:
		return Verdict{Reason: NothingToAdopt, Needed: unsuitable}
	case len(unsuitable) > 0:
		return Verdict{Reason: UnexpectedData, Needed: unsuitable}
	case len(silent) > 0:
		return Verdict{Reason: Unsurveyed, Needed: silent}
	}
	return Verdict{Reason: Founding, Needed: []string{founder}}
}

// claim gives the founder the ID that marks the data as the cluster's own.
func (r *Record) claim(c Change, ctx Context) error {
	if r.System != "" || r.Primary.Node == c.Node {
		return ErrOutdated
	}
	if v := r.foundingVerdict(ctx); v.Reason != Founding || c.Node != r.founder(ctx.Policy) {
		return fmt.Errorf("%s cannot set up the database: %s", c.Node, v)
	}
	r.Serial++
	r.Copies = map[string]Copy{c.Node: {ID: CopyID(r.Serial)}}
	r.Primary = r.Member(c.Node)
	return nil
}

// found records the database as if its founder had been the only copy of a closed epoch.
func (r *Record) found(c Change, ctx Context) error {
	if r.System != "" || r.Primary.Node != c.Node {
		return ErrOutdated
	}
	if c.System == "" {
		return errors.New("the database has no system identifier")
	}
	if err := c.located(); err != nil {
		return err
	}
	*r = Record{
		System: c.System, Epoch: r.Epoch + 1, Primary: r.Primary, History: c.History.recent(), Floor: c.Position,
		Sets:   []Set{{Serial: r.Serial + 1}},
		Copies: map[string]Copy{c.Node: {ID: c.Copy, Flushed: c.Position}},
		Serial: r.Serial + 1, LastTimeline: max(r.LastTimeline, c.Position.Timeline), Superseded: r.Superseded, Doubted: r.Doubted,
	}
	for _, node := range ctx.Nodes {
		if r.Superseded != 0 && node != c.Node {
			r.Copies[node] = unheardSinceAdoption
		}
	}
	return nil
}

// founding returns a node's step while the database does not exist. Only the founder touches its data.
func (d *Driver) founding(r Record, ctx Context, rep Report) Step {
	id := r.Copies[d.Node].ID
	claimed := r.Primary.Node == d.Node && r.founder(ctx.Policy) == d.Node
	if claimed && rep.Data == Present && rep.Copy == id {
		if !rep.sealed() {
			return seal(r, rep, 0)
		}
		c := r.locate(ChangeFound, d.Node, rep)
		c.System = rep.System
		return propose(c)
	}
	if r.Answers[d.Node].Data != rep.Data {
		return d.answerWithoutCopy(r, Answer{Data: rep.Data})
	}
	switch v := r.foundingVerdict(ctx); {
	case v.Reason != Founding || r.founder(ctx.Policy) != d.Node:
		return Step{Again: idleInterval}
	case !claimed:
		return propose(r.change(ChangeClaim, d.Node))
	case r.adoptee(ctx.Policy) != "":
		return order(r, Order{Kind: Label, Copy: id, Timeline: r.LastTimeline})
	}
	return order(r, Order{Kind: Create, Copy: id})
}
