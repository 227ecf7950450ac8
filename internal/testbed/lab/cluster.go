package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"linuxha/client"
)

// formTimeout bounds each step of the forming of a cluster.
const formTimeout = 30 * time.Second

// Form makes one cluster of the lab's nodes, as an administrator would: init on
// the first, join on the others, and apply BaseConfig.
func (l *Lab) Form(ctx context.Context, detection string) error {
	first := NodeName(1)
	printed, err := l.HA(ctx, first, append([]string{"init", "--name", l.Spec.Name, "--detection", detection}, l.nodeFlags(1)...)...)
	if err != nil {
		return fmt.Errorf("make a cluster: %w", err)
	}
	join := joinCommand().FindStringSubmatch(printed)
	for n := 2; n <= l.Spec.Nodes; n++ {
		if n > 2 {
			if printed, err = l.HA(ctx, first, "token"); err != nil {
				return fmt.Errorf("get a token: %w", err)
			}
			join = joinCommand().FindStringSubmatch(printed)
		}
		if join == nil {
			return fmt.Errorf("no join command in what ha printed: %q", printed)
		}
		args := append([]string{"join", join[1], "--token", join[2]}, l.nodeFlags(n)...)
		if _, err := l.HA(ctx, NodeName(n), args...); err != nil {
			return fmt.Errorf("join: %w", err)
		}
	}
	if err := l.prepareStore(ctx); err != nil {
		return fmt.Errorf("prepare the tie-breaker: %w", err)
	}
	if err := l.Apply(ctx, l.BaseConfig(detection)); err != nil {
		return err
	}
	_, err = l.Await(ctx, formTimeout, "every node is online", func(s *client.Status) bool { return l.AllOnline(s) })
	return err
}

var joinCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`ha join (\S+) --token (\S+)`)
})

// nodeFlags are those of init and join for node n.
func (l *Lab) nodeFlags(n int) []string {
	var flags []string
	if !l.Spec.Systemd {
		flags = append(flags, "--daemon")
	}
	for link := 1; link <= l.Spec.Links; link++ {
		flags = append(flags, "--link", Address(n, link).String())
	}
	return flags
}

// HA runs the product on a host.
func (l *Lab) HA(ctx context.Context, host string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, formTimeout)
	defer cancel()
	stdout, stderr, err := l.Output(ctx, host, append([]string{"ha"}, args...)...)
	if err != nil {
		said := strings.TrimSpace(strings.TrimPrefix(stderr, "ha: "))
		if said == "" {
			return "", fmt.Errorf("%s: ha %s: %w", host, args[0], err)
		}
		return "", fmt.Errorf("%s: ha %s: %s", host, args[0], said)
	}
	return stdout, nil
}

// WatchdogTimeout is that of clusters with watchdogs: shorter than the default,
// since every failover waits for it.
const WatchdogTimeout = 2 * time.Second

// BaseConfig is a configuration without resources: the lab's fence device, watchdogs, witness and
// tie-breaker, as far as Spec asks for them.
func (l *Lab) BaseConfig(detection string) string {
	text := fmt.Sprintf("cluster %q {\n  detection = %q\n", l.Spec.Name, detection)
	if l.Spec.HasWatchdogs() {
		timeout := WatchdogTimeout
		switch {
		case l.Spec.WatchdogTimeout != 0:
			timeout = l.Spec.WatchdogTimeout
		case l.Spec.Kernel != "":
			timeout = softdogTimeout
		case l.Spec.Tiebreaker != "":
			timeout = TiebreakerWatchdogTimeout
		}
		text += fmt.Sprintf("  watchdog  = { device = %q, timeout = %q }\n", hostWatchdog, timeout)
	}
	text += "}\n"
	if l.Spec.HasFenceDevice() {
		text += fmt.Sprintf("\nfence_device \"power\" {\n  agent = %q\n  hosts = %s\n}\n", FenceProgram, quotedList(l.Nodes()))
	}
	if l.Spec.Witness {
		text += fmt.Sprintf("\nnode %q { witness = true }\n", NodeName(l.Spec.Nodes))
	}
	return text + l.Spec.tiebreakerBlock()
}

// quotedList formats a list for the configuration.
func quotedList(items []string) string {
	var quoted []string
	for _, item := range items {
		quoted = append(quoted, strconv.Quote(item))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// Apply makes the text the cluster's configuration.
func (l *Lab) Apply(ctx context.Context, text string) error {
	const path = "/tmp/cluster.hcl"
	var errs []error
	for _, node := range l.Nodes() { // the first that answers
		err := l.WriteFile(ctx, node, path, text)
		if err == nil {
			_, err = l.HA(ctx, node, "apply", "--yes", "--allow-removal", path)
		}
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return fmt.Errorf("apply the configuration: %w", errors.Join(errs...))
}

// ClusterStatus is the cluster's status as a node with quorum sees it.
func (l *Lab) ClusterStatus(ctx context.Context) (*client.Status, error) {
	var errs []error
	for _, node := range l.Nodes() {
		status, err := l.StatusOn(ctx, node)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if status.Quorate && status.Leader != "" {
			return status, nil
		}
		errs = append(errs, fmt.Errorf("%s has no quorum", node))
	}
	return nil, errors.Join(errs...)
}

// StatusOn asks one node. One whose daemon stands still does not answer: then another
// is to be asked before long.
func (l *Lab) StatusOn(ctx context.Context, node string) (*client.Status, error) {
	const patience = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	text, err := l.HA(ctx, node, "status", "--json")
	if err != nil {
		return nil, err
	}
	status := &client.Status{}
	if err := json.Unmarshal([]byte(text), status); err != nil {
		return nil, fmt.Errorf("read the status from %s: %w", node, err)
	}
	return status, nil
}

// Await waits until the cluster's status is as wanted.
func (l *Lab) Await(ctx context.Context, limit time.Duration, what string, wanted func(*client.Status) bool) (*client.Status, error) {
	return l.AwaitEvery(ctx, limit, 20*time.Millisecond, what, wanted)
}

// AwaitEvery is Await with an interval of its own, for when asking would disturb a measurement.
func (l *Lab) AwaitEvery(ctx context.Context, limit, interval time.Duration, what string, wanted func(*client.Status) bool) (*client.Status, error) {
	for deadline := time.Now().Add(limit); ; time.Sleep(interval) {
		status, err := l.ClusterStatus(ctx)
		if err == nil && wanted(status) {
			return status, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if time.Now().After(deadline) {
			if err != nil {
				return nil, fmt.Errorf("after %v still not: %s: %w", limit, what, err)
			}
			return nil, fmt.Errorf("after %v still not: %s (%s)", limit, what, Describe(status))
		}
	}
}

// Describe says in a line what a status shows.
func Describe(s *client.Status) string {
	var parts []string
	for _, n := range s.Nodes {
		parts = append(parts, n.Name+" "+n.State)
	}
	if s.Tiebreaker != nil {
		parts = append(parts, fmt.Sprintf("the tie-breaker is %s and lists %v (error: %q)", s.Tiebreaker.State, Listed(s), s.Tiebreaker.Error))
	}
	for _, id := range primitives(s.Resources) {
		parts = append(parts, fmt.Sprintf("%s on %q", id, PlaceOf(s, id)))
	}
	for _, f := range s.Failures {
		parts = append(parts, fmt.Sprintf("%s of %s on %s failed: %s", f.Operation, f.Resource, f.Node, f.Reason))
	}
	return strings.Join(parts, ", ")
}

// AllOnline reports whether every node of the lab is online and not in standby,
// and nothing is being fenced.
// Of three or more, three have to vote again: only then may any of them fail.
// For the same reason, a tie-breaker has to be active and list both nodes.
func (l *Lab) AllOnline(s *client.Status) bool {
	online, voters := 0, 0
	for _, n := range s.Nodes {
		if n.State == "online" && !n.Standby {
			online++
		}
		if n.Voter {
			voters++
		}
	}
	return online == l.Spec.Nodes && (online < 3 || voters >= 3) && len(s.Fencings) == 0 &&
		(l.Spec.Tiebreaker == "" || s.Tiebreaker != nil && s.Tiebreaker.State == client.TiebreakerReady)
}

// PlaceOf returns the node on which a primitive is started, "" if there is none
// or more than one.
func PlaceOf(s *client.Status, id string) string {
	var find func([]client.Resource) *client.Resource
	find = func(all []client.Resource) *client.Resource {
		for i := range all {
			if all[i].ID == id {
				return &all[i]
			}
			if r := find(all[i].Members); r != nil {
				return r
			}
		}
		return nil
	}
	r := find(s.Resources)
	if r == nil || r.State != "started" || len(r.On) != 1 || r.On[0].Unknown {
		return ""
	}
	return r.On[0].Node
}

func primitives(all []client.Resource) []string {
	var ids []string
	for _, r := range all {
		if len(r.Members) == 0 {
			ids = append(ids, r.ID)
		}
		ids = append(ids, primitives(r.Members)...)
	}
	return ids
}

// SignalDaemon is a shell command that signals the daemon of a host and leaves
// its services alone.
func SignalDaemon(signal string) string {
	return `for p in /proc/[0-9]*; do [ $p != /proc/$$ ] || continue; case "$(tr '\0' ' ' <$p/cmdline)" in "ha daemon "*|*"/ha daemon "*) kill -` + signal +
		` ${p#/proc/}; found=1;; esac; done 2>/dev/null; [ $found ]`
}
