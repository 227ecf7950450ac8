package check

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"linuxha/internal/cluster"
)

func TestRefreshDoesNotCountAnEarlierPass(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "conf")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	v := NewValidator(func() {}, slog.New(slog.DiscardHandler))
	v.Keep(map[string]Validation{"web": {Command: "rmdir " + dir}}) // it passes only once
	v.Renew(t.Context(), "web", time.Time{})
	first := v.Results()["web"]
	for since := time.Now(); !v.Refresh(since); {
		time.Sleep(time.Millisecond)
	}
	if second := v.Results()["web"]; first.State != cluster.ValidationPassed || second.State != cluster.ValidationFailed {
		t.Errorf("got %v and then %v, want a pass and a failure", first, second)
	}
}
