package postgres

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"linuxha/internal/agent/postgres/datadir"
	"linuxha/internal/agent/postgres/session"
)

// slotPrefix begins the names of the replication slots that keep WAL for other nodes. No replica
// streams through them. They advance by the cluster's record, so they are the same on every copy, and
// ready before a failover.
const slotPrefix = "ha_keep_"

func slotName(node string) string {
	const longest = 40
	name := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, node)
	if name != node || len(name) > longest {
		name = fmt.Sprintf("%.*s_%.4x", longest, name, sha256.Sum256([]byte(node)))
	}
	return slotPrefix + name
}

// retain carries out the order Retain.
func (db database) retain(ctx context.Context, s *session.Session, keep map[string]uint64) error {
	wanted := map[string]uint64{}
	for node, offset := range keep {
		wanted[slotName(node)] = offset
	}
	stranded, _ := db.reviewLosses() // the next order saves them
	for _, node := range stranded {
		delete(wanted, slotName(node))
	}
	slots, err := s.Rows(ctx, `select slot_name, restart_lsn - '0/0', wal_status = 'lost' from pg_replication_slots
		where starts_with(slot_name, '`+slotPrefix+`') and not active`)
	if err != nil {
		return err
	}
	var calls []string
	for _, slot := range slots {
		name, restart := slot[0], slot.Number(1)
		offset, ok := wanted[name]
		if !ok || restart == 0 || slot.Bool(2) {
			calls = append(calls, fmt.Sprintf("pg_drop_replication_slot(%s)", session.Literal(name)))
			continue
		}
		if delete(wanted, name); offset > restart {
			calls = append(calls, fmt.Sprintf("pg_replication_slot_advance('%s', '%s')", name, datadir.LSN(offset)))
		}
	}
	for name := range wanted {
		calls = append(calls, fmt.Sprintf("pg_create_physical_replication_slot('%s', true)", name))
	}
	for _, call := range calls {
		if err := s.Exec(ctx, "select "+call); err != nil {
			return err
		}
	}
	return nil
}
