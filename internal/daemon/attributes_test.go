package daemon_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// setAttribute sets a transient attribute of the node, as its agents do.
func (n *node) setAttribute(name, value string) {
	n.t.Helper()
	_, err := n.client().Request(context.Background(), client.Request{Commands: []cluster.Command{{Attribute: &cluster.AttributeChange{Node: n.name, Name: name, Value: value}}}})
	if err != nil {
		n.t.Fatalf("%s=%s on %s: %v", name, value, n.name, err)
	}
}

// attribute fails unless a node's attribute has a value, as at sees it.
func attribute(at *node, of, name, want string) error {
	s, err := at.client().State(context.Background())
	if err != nil {
		return err
	}
	if got := s.Member(of).Attribute(name); got != want {
		return fmt.Errorf("%s of %s is %q, not %q", name, of, got, want)
	}
	return nil
}

// Damped values count on all nodes at once, when none has changed for as long as they wait.
func TestDampedAttributes(t *testing.T) {
	nodes := makeCluster(t, 17734, 2)
	for _, n := range nodes {
		n.setAttribute("pingd", "1")
	}
	nodes[0].setAttribute(cluster.DampedAttribute+"pingd", "4000 0")
	time.Sleep(500 * time.Millisecond) // the other node notices later
	began := time.Now()
	nodes[1].setAttribute(cluster.DampedAttribute+"pingd", "4000 0")
	until(t, "one of the values counts", func() error { return attribute(nodes[0], nodes[0].name, "pingd", "0") })
	if took := time.Since(began); took < 4*time.Second {
		t.Errorf("a value counted after %s, though a newer one had come", took)
	}
	for _, n := range nodes {
		if err := attribute(nodes[0], n.name, "pingd", "0"); err != nil {
			t.Error(err)
		}
		if err := attribute(nodes[0], n.name, cluster.DampedAttribute+"pingd", ""); err != nil {
			t.Error(err)
		}
	}
}

// An agent that sets an attribute without a leader goes on at once: it may be stopping
// something that has to end. The last value reaches the cluster later.
func TestAttributesWithoutALeader(t *testing.T) {
	nodes := makeCluster(t, 17744, 2)
	stays, other := nodes[0], nodes[1]
	stays.setAttribute("status", "PRI")
	other.kill()
	until(t, "it has no leader", func() error {
		s, err := stays.client().Status(context.Background())
		if err == nil && s.Leader != "" {
			err = fmt.Errorf("%s leads", s.Leader)
		}
		return err
	})
	fastest := time.Hour // a wait for a leader would delay them all, a busy host only some
	for i := range 5 {
		began := time.Now()
		stays.setAttribute("status", fmt.Sprint("STOP", i))
		fastest = min(fastest, time.Since(began))
	}
	if fastest > 500*time.Millisecond {
		t.Errorf("every change took %s or more", fastest)
	}
	if seen, err := stays.client().Situation(t.Context(), false); err != nil || seen.State.Member(stays.name).Attribute("status") != "STOP4" {
		t.Errorf("an agent does not read back what it wrote: %v", err)
	}
	other.start()
	until(t, "the cluster knows the last value", func() error { return attribute(other, stays.name, "status", "STOP4") })
}
