package serving

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
)

// runJournal returns a journal that is being kept, and a function that ends it like the end of a daemon.
func runJournal(t *testing.T, daemon *plugintest.Node, path string) (*journal, func()) {
	j := &journal{daemon: daemon, path: path, log: slog.New(slog.DiscardHandler), noted: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { j.keep(ctx) })
	t.Cleanup(running.Wait)
	return j, func() {
		cancel()
		running.Wait()
	}
}

func awaitCommit(t *testing.T, daemon *plugintest.Node, path string) []cluster.Event {
	var events []cluster.Event
	plugintest.Await(t, "the statements are committed, and the file is gone", func() bool {
		state, _ := daemon.State()
		events = state.Events
		_, err := os.Stat(path)
		return len(events) > 0 && err != nil
	})
	return events
}

func TestStatementsOutlastADaemonWithoutQuorum(t *testing.T) {
	daemon, path := plugintest.New("a"), filepath.Join(t.TempDir(), "statements.json")
	daemon.SetQuorate(false)
	first, stop := runJournal(t, daemon, path)
	for n := range 3 * mostPending {
		first.note(cluster.Statement{ID: strconv.Itoa(n / 2), Node: "a", Resource: "ip", From: time.Now()})
	}
	stop()

	runJournal(t, daemon, path)
	daemon.SetQuorate(true)
	events := awaitCommit(t, daemon, path)
	statements := cluster.StatementsIn(&events[0])
	if len(events) != 1 || len(statements) != mostPending {
		t.Fatalf("%d events, and the first has %d statements", len(events), len(statements))
	}
	if newest := statements[mostPending-1]; newest.ID != "299" || newest.To.IsZero() {
		t.Errorf("the newest is %+v, and should have ended with its daemon", newest)
	}
}

func TestADamagedJournalIsDropped(t *testing.T) {
	for _, content := range []string{"", `[{"id": "1", "from": 7}]`, `[{"id": "1", "node": "a", "res`, "\x00\x00\x00"} {
		daemon, path := plugintest.New("a"), filepath.Join(t.TempDir(), "statements.json")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		j, _ := runJournal(t, daemon, path)
		j.note(cluster.Statement{ID: "new", Node: "a", Resource: "ip", From: time.Now()})
		if statements := cluster.StatementsIn(&awaitCommit(t, daemon, path)[0]); len(statements) != 1 {
			t.Errorf("after %q, the event has %+v", content, statements)
		}
	}
}
