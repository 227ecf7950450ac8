package crm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/compat/cib"
	"linuxha/internal/policy/placement"
)

// liveCIB writes what a node knows as a CIB.
func liveCIB(seen *client.Situation) []byte {
	config, status := model(seen, &seen.State.Config)
	return cib.Format(config, status)
}

// model returns configuration and status as a CIB has them: with an entry and a number
// for each node. The configuration is the stored one, or as the scheduler gets it.
func model(seen *client.Situation, stored *cluster.Config) (*cluster.Config, *cluster.Status) {
	s := seen.State
	config, status := *stored, placement.Status(s, time.Now())
	config.Nodes = slices.Clone(config.Nodes)
	for i := range s.Members {
		name := s.Members[i].Name
		if !slices.ContainsFunc(config.Nodes, func(n cluster.Node) bool { return n.Name == name }) {
			config.Nodes = append(config.Nodes, cluster.Node{Name: name})
		}
	}
	for i := range config.Nodes {
		config.Nodes[i].ID = s.NodeID(config.Nodes[i].Name)
	}
	for i := range status.Nodes {
		n := &status.Nodes[i]
		n.ID = s.NodeID(n.Name)
		for j := range n.Attributes {
			n.Attributes[j].Pairs = slices.DeleteFunc(slices.Clone(n.Attributes[j].Pairs), func(p cluster.NVPair) bool { return cluster.HeldAttribute(p.Name) })
		}
	}
	status.Quorate = seen.Quorate
	if seen.Leader != "" {
		status.Coordinator = s.NodeID(seen.Leader)
	}
	return &config, status
}

// errUnchanged ends an edit that has nothing to do.
var errUnchanged = errors.New("nothing is changed")

// retryStep is by how much the longest pause grows after each conflict.
const retryStep = 50 * time.Millisecond

// edit changes the configuration: change is called once more, with what is there then,
// when somebody else was faster. What change prints appears only if its attempt succeeds.
func (c *call) edit(s *source, change func(*source) error) error {
	var said, warned bytes.Buffer
	out, errs := c.out, c.err
	c.out, c.err = &said, &warned
	err := c.retryEdit(s, func(s *source) error {
		said.Reset()
		warned.Reset()
		return change(s)
	})
	if c.out, c.err = out, errs; err == nil {
		fmt.Fprint(errs, &warned)
		fmt.Fprint(out, &said)
	}
	return err
}

func (c *call) retryEdit(s *source, change func(*source) error) error {
	for attempt, end := 1, time.Now().Add(patience); ; attempt++ {
		doc, err := s.tree()
		if err != nil {
			return err
		}
		before, configuration := doc.String(), doc.At("configuration").String()
		if err := change(s); err == errUnchanged || err == nil && doc.String() == before {
			return nil
		} else if err != nil {
			return err
		}
		if s.file != "" {
			return s.save(doc.At("configuration").String() != configuration)
		}
		err = c.commit(s)
		if r, refused := errors.AsType[*client.Refusal](err); !refused || r.Kind != cluster.RefusedConflict || time.Now().After(end) {
			return explained(err)
		}
		time.Sleep(rand.N(time.Duration(attempt) * retryStep)) // or those that lost would collide again
		newer, failed := c.open(false)
		if failed != nil || attempt > 3 && newer.seen.State.Revision == s.seen.State.Revision { // the conflict has another cause
			return cmp.Or(failed, explained(err))
		}
		s = newer
	}
}

// commit makes the changed tree the cluster's configuration. What a CIB cannot hold
// stays as it is.
func (c *call) commit(s *source) error {
	var read [2]*cib.CIB
	for i, text := range []string{s.text, s.cib.String()} {
		var err error
		if read[i], err = cib.Parse(text, cib.Options{Lenient: true}); err != nil {
			return fail(exitData, "%v", err)
		}
	}
	if !reflect.DeepEqual(read[0].Status, read[1].Status) {
		return fail(exitUsage, "the status section is read-only because it reports observed state; use crm_resource --cleanup, crm_attribute --lifetime reboot or crm_ticket")
	}
	if err := lostInAdoption(read[1]); err != nil {
		return err
	}
	if err := checkNewValues(s); err != nil {
		return err
	}
	config := s.seen.State.Config
	c.adopt(&config, &read[0].Config, &read[1].Config)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, err := c.daemon().Request(ctx, client.Request{By: c.requester(), Commands: []cluster.Command{
		{Config: &cluster.ConfigChange{Base: s.seen.State.Revision, Config: config, By: c.requester()}},
	}})
	return err
}

var errNotInCIB = fail(exitUsage, "ha does not store alerts or ACLs in the CIB; no changes made; use 'ha config edit' or 'ha access'")

// lostInAdoption refuses a changed CIB of which only a part would become the configuration.
func lostInAdoption(doc *cib.CIB) error {
	switch c := &doc.Config; {
	case len(c.Alerts)+len(c.ACLRoles)+len(c.ACLTargets) > 0:
		return errNotInCIB
	case doc.Unknown != "":
		return fail(exitConfig, "nothing was changed: %s", doc.Unknown)
	}
	return nil
}
