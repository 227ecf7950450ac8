package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"

	"linuxha/internal/agent/postgres/retention"
	"linuxha/internal/agent/postgres/slots"
)

// withSlot returns a copy that has no server, and only the slot vault, which has saved the position 100.
func withSlot(t *testing.T) database {
	f := newFixture(t)
	db, err := f.a.agent.instance(resource).database(t.Context(), f.a.op("start"))
	f.must(err)
	f.must(db.Dir.Claim("db"))
	saved := make([]byte, 200)
	binary.NativeEndian.PutUint32(saved, 0x1051CA1)
	binary.NativeEndian.PutUint64(saved[96:], 100)
	f.must(os.MkdirAll(db.Dir.Path+"/pg_replslot/vault", 0o755))
	f.must(os.WriteFile(db.Dir.Path+"/pg_replslot/vault/state", saved, 0o644))
	return db
}

func TestALossIsRecordedUnlessTheSlotIsKnownToStay(t *testing.T) {
	db, vault := withSlot(t), retention.Slot{Name: "vault", Foreign: true}
	recorded := func() bool { return slices.Contains(db.readNote(givenUpNote), "vault") }
	db.giveUp(vault, &ownWAL{}, func(string) error {
		if !recorded() {
			t.Error("the slot is dropped before its loss is recorded")
		}
		return errors.New("read-only file system")
	})
	if recorded() {
		t.Error("a slot that has stayed is recorded as lost")
	}
	db.update(func(s *state) { s.Running = true })
	db.giveUp(vault, &ownWAL{}, func(string) error { return context.DeadlineExceeded })
	if !recorded() {
		t.Error("a timeout hides the loss")
	}
}

func TestTheClaimOfASlot(t *testing.T) {
	db := withSlot(t)
	if claim := db.claimOf(slots.Slot{Name: "vault", Logical: true, Restart: 900}, nil); claim.From != 100 {
		t.Errorf("a logical slot keeps WAL from %d, not from its saved position", claim.From)
	}
	db.config.Slots = []string{"vault"}
	for source, want := range map[string]bool{"": true, "b": false} {
		db.update(func(s *state) { s.Source = source })
		if claim := db.claimOf(slots.Slot{Name: "vault", Restart: 900}, nil); claim.Foreign != want {
			t.Errorf("with the source %q: %+v", source, claim)
		}
	}
}
