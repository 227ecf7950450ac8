package daemon

import (
	"context"
	"fmt"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
)

// keyStep is a set of keys that all members are to adopt, and its description for the event.
type keyStep struct {
	set  keys.Set
	text string
}

// RotateKeys replaces the cluster key and the authority. No step begins before every member
// that takes part has the one before on its disk, so it may end anywhere without harm.
func (d *Daemon) RotateKeys(ctx context.Context, by string, r client.Rotation) (*client.Rotated, error) {
	state, _ := d.State()
	base, away := state.KeySerial, r.Away
	if r.Finish { // it makes no new secret, so it does not matter who is offline
		for _, m := range state.Members {
			away = append(away, m.Name)
		}
	}
	if r.DryRun {
		return d.previewRotation(state, r, away)
	}
	done, err := d.spreadKeys(ctx, away) // a former rotation may have ended half way
	if err != nil {
		return nil, err
	}
	steps, err := keySteps(*d.credentials.shared.Load(), r)
	if err != nil {
		return nil, err
	}
	for i, step := range steps {
		set, number := step.set, fmt.Sprintf("step %d of %d", i+1, len(steps))
		set.Serial = max(base, set.Serial) + 1 // a forced quorum may have lost steps of the log
		command := &cluster.KeyStep{Base: base, Serial: set.Serial, Text: fmt.Sprintf("%s rotates the keys, %s: %s", by, number, step.text)}
		if reply := d.request(ctx, event.Request{By: by, Commands: []cluster.Command{{Keys: command}}}); reply.Err != nil {
			return nil, reply.Err
		}
		state, _ = d.State()
		base, set.Holders = set.Serial, nil
		for _, m := range state.Members {
			set.Holders = append(set.Holders, m.CertHash)
		}
		if err = d.adopt(&set); err == nil {
			done, err = d.spreadKeys(ctx, away)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w\nthe cluster keeps running, but old keys may still be valid: run the command again", number, err)
		}
	}
	done.PreviousCA = d.credentials.shared.Load().Previous != nil
	return done, nil
}

// keySteps returns the steps from the current keys to those that r asks for.
func keySteps(current keys.Set, r client.Rotation) ([]keyStep, error) {
	switch {
	case r.Finish && len(current.Ring.Keys) > 1:
		return nil, event.Refuse(cluster.RefusedConflict, "the last rotation was interrupted or is still running: run 'ha keys rotate' first")
	case r.Finish && current.Previous == nil:
		return nil, nil
	case r.Finish:
		return []keyStep{{current.WithoutPrevious(), "the API uses the new CA"}}, nil
	}
	fresh, err := current.WithFresh()
	if err != nil {
		return nil, err
	}
	used := fresh.UsingNewest()
	if r.RevokeCA {
		used = used.WithoutPrevious()
	}
	return []keyStep{{fresh, "new ones are accepted"}, {used, "the new ones are used"}, {used.OnlyUsed(), "the old ones are refused"}}, nil
}

// spreadKeys brings this node's keys to every member. Only one that is not online and of
// which people have said that it is merely away may stay without them.
func (d *Daemon) spreadKeys(ctx context.Context, away []string) (*client.Rotated, error) {
	state, _ := d.State()
	members := slices.DeleteFunc(slices.Clone(state.Members), func(m cluster.Member) bool { return m.Name == d.settings.Node })
	if err := checkAbsent(members, away); err != nil {
		return nil, err
	}
	done := &client.Rotated{Nodes: []string{d.settings.Node}, Away: []string{}}
	for i, err := range d.shareKeys(ctx, d.credentials.shared.Load(), members) {
		switch m := members[i]; {
		case err == nil:
			done.Nodes = append(done.Nodes, m.Name)
		case absent(m):
			done.Away = append(done.Away, m.Name)
		default:
			return nil, fmt.Errorf("%s does not take keys: %w", m.Name, err)
		}
	}
	slices.Sort(done.Nodes)
	return done, nil
}

func absent(m cluster.Member) bool { return m.Off() || m.State == cluster.NodeLost }

// checkAbsent refuses a rotation while a member is absent that is not listed in away.
func checkAbsent(members []cluster.Member, away []string) error {
	for _, m := range members {
		if absent(m) && !slices.Contains(away, m.Name) {
			return event.Refuse(cluster.RefusedUnsafe, "%s is %s, and as a member it would get the new keys when it returns\n"+
				"if it is still trusted: ha keys rotate --away %[1]s\nif it was stolen or is gone permanently, first run: ha node remove %[1]s", m.Name, m.State)
		}
	}
	return nil
}

// previewRotation returns what RotateKeys would return if every online member took the keys.
func (d *Daemon) previewRotation(state *cluster.State, r client.Rotation, away []string) (*client.Rotated, error) {
	if err := checkAbsent(state.Members, away); err != nil {
		return nil, err
	}
	steps, err := keySteps(*d.credentials.shared.Load(), r)
	if err != nil {
		return nil, err
	}
	done := &client.Rotated{Away: []string{}, PreviousCA: len(steps) > 0 && steps[len(steps)-1].set.Previous != nil}
	for _, m := range state.Members {
		if absent(m) {
			done.Away = append(done.Away, m.Name)
		} else {
			done.Nodes = append(done.Nodes, m.Name)
		}
	}
	slices.Sort(done.Nodes)
	return done, nil
}
