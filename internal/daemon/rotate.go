package daemon

import (
	"context"
	"fmt"
	"slices"

	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
	"linuxha/internal/driver/keys"
)

// RotateKeys replaces the cluster key and the authority. No step begins before every member
// that takes part has the one before on its disk, so it may end anywhere without harm.
func (d *Daemon) RotateKeys(ctx context.Context, by string, away []string) (*api.Rotated, error) {
	state, _ := d.State()
	base := state.KeySerial
	done, err := d.spreadKeys(ctx, away) // a former rotation may have ended half way
	if err != nil {
		return nil, err
	}
	fresh, err := d.credentials.shared.Load().WithFresh()
	if err != nil {
		return nil, err
	}
	texts := []string{"new ones are accepted", "the new ones are used", "the old ones are refused"}
	for i, set := range []keys.Set{fresh, fresh.UsingNewest(), fresh.UsingNewest().OnlyUsed()} {
		set.Serial = max(base, set.Serial) + 1 // a forced quorum may have lost steps of the log
		step := &cluster.KeyStep{Base: base, Serial: set.Serial, Text: fmt.Sprintf("%s rotates the keys, step %d of 3: %s", by, i+1, texts[i])}
		if reply := d.request(ctx, event.Request{By: by, Commands: []cluster.Command{{Keys: step}}}); reply.Err != nil {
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
			return nil, fmt.Errorf("step %d of 3: %w\nthe cluster works on, but old keys may still count: repeat 'ha keys rotate'", i+1, err)
		}
	}
	return done, nil
}

// spreadKeys brings this node's keys to every member. Only one that is not online and of
// which people have said that it is merely away may stay without them.
func (d *Daemon) spreadKeys(ctx context.Context, away []string) (*api.Rotated, error) {
	state, _ := d.State()
	members := slices.DeleteFunc(slices.Clone(state.Members), func(m cluster.Member) bool { return m.Name == d.settings.Node })
	absent := func(m cluster.Member) bool { return m.Off() || m.State == cluster.NodeLost }
	for _, m := range members {
		if absent(m) && !slices.Contains(away, m.Name) {
			return nil, refusal(cluster.RefusedUnsafe, "%s is %s, and as a member it would get the new keys when it returns\n"+
				"if it is in safe hands: ha keys rotate --away %[1]s\nif it was stolen or is gone for good, first: ha node remove %[1]s", m.Name, m.State)
		}
	}
	done := &api.Rotated{Nodes: []string{d.settings.Node}, Away: []string{}}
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

// keyWarnings tell of a rotation that has not come to its end here.
func (d *Daemon) keyWarnings() []api.Warning {
	if len(d.credentials.ring().Keys) == 1 {
		return nil
	}
	return []api.Warning{{Code: "keys-rotating", Severity: "warning", Text: "a rotation of the keys has not ended: the old ones still count", Hint: "if none is under way: ha keys rotate"}}
}
