package event

import (
	"slices"

	"linuxha/internal/core/heartbeat"
)

// Update returns a copy of a node's list of addresses with what the speaker reports.
func (e AddressHeld) Update(holds []heartbeat.Address) []heartbeat.Address {
	here := heartbeat.AddressOf(e.Resource)
	remarks := []heartbeat.Address{
		heartbeat.HeardElsewhere(e.Resource), heartbeat.HeardOnMember(e.Resource), heartbeat.UnfitFor(e.Resource), heartbeat.NoLinkFor(e.Resource),
	}
	holds = slices.DeleteFunc(slices.Clone(holds), func(a heartbeat.Address) bool { return a == here || slices.Contains(remarks, a) })
	if e.Holds {
		holds = slices.Insert(holds, 0, here) // a full packet leaves out the last ones
	}
	for i, applies := range []bool{e.Elsewhere, e.OnMember, e.Unfit, e.NoLink} {
		if applies {
			holds = append(holds, remarks[i])
		}
	}
	return holds
}
