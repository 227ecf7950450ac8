package conf

import (
	"slices"
	"strings"
)

// SlotSync has the settings by which failover slots reach the replicas. They end ReplicationFile.
type SlotSync string

const slotHeading = "# For logical slots with failover = true:\n"

// HoldSlots is for a replica that cannot synchronise now. It keeps its copies valid.
var HoldSlots = SlotSync(Assignments(map[string]string{"hot_standby_feedback": "on"}))

// CopySlots is for a replica that synchronises, and streams through a slot.
func CopySlots(through string) SlotSync {
	return HoldSlots + SlotSync(Assignments(map[string]string{"primary_slot_name": through, "sync_replication_slots": "on"}))
}

// AwaitSlots is for a primary whose consumers wait for physical slots, in addition to the configured ones.
func (s Server) AwaitSlots(names []string) SlotSync {
	const setting = "synchronized_standby_slots"
	if configured := strings.TrimSpace(s.Settings[setting]); configured != "" {
		names = append(slices.Clone(names), configured)
	}
	return SlotSync(Assignments(map[string]string{setting: strings.Join(names, ", ")}))
}

// In returns the text of a ReplicationFile with these settings in place of earlier ones.
func (s SlotSync) In(file string) string {
	role, _, _ := strings.Cut(file, slotHeading)
	if s == "" {
		return role
	}
	return role + slotHeading + string(s)
}

// defeatsSlotSync reports whether a line of postgresql.auto.conf would override a SlotSync.
func defeatsSlotSync(name, value string) bool {
	off := slices.Contains([]string{"off", "false", "no", "0"}, strings.ToLower(value))
	return name == "synchronized_standby_slots" || off && (name == "sync_replication_slots" || name == "hot_standby_feedback")
}
