package replication

import "slices"

// LostSlots returns the slots of a primary whose consumers could not continue on its successor.
func LostSlots(primary, successor Report) (lost []Slot) {
	for _, slot := range primary.Slots {
		continues := func(x Slot) bool { return x.Name == slot.Name && x.Usable }
		if slot.Usable && !slices.ContainsFunc(successor.Slots, continues) {
			lost = append(lost, slot)
		}
	}
	return lost
}

// HowSlotsFollow tells an administrator how a kind of slot can be made to follow the primary.
func HowSlotsFollow(logical bool) string {
	if logical {
		return "logical slots follow the primary with failover = true, from PostgreSQL 17 on"
	}
	return "physical slots follow the primary if the option 'slots' names them"
}
