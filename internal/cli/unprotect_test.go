package cli

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"linuxha/client"
)

func TestAReleaseIsUndoneOnlyIfTheRemovalCannotCommit(t *testing.T) {
	var requests atomic.Int32
	defer func(before string) { rootDir = before }(rootDir)
	rootDir = serveWorld(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		io.WriteString(w, `{"unit": {}}`)
	})).root
	for failure, want := range map[error]bool{
		io.EOF: false, &client.Refusal{Kind: client.RefusedTimeout}: false, &client.Refusal{Kind: client.RefusedConflict}: true,
	} {
		h := &handover{units: []string{"app"}, nodes: []string{"a"}}
		if err := h.release(t.Context()); err != nil {
			t.Fatal(err)
		}
		requests.Store(0)
		if err := h.undo(t.Context(), failure); !errors.Is(err, failure) || (requests.Load() > 0) != want {
			t.Errorf("after %#v: %d requests, and %v", failure, requests.Load(), err)
		}
	}
}

func TestConfirmWithinIsAdvisedOnlyWhereItWorks(t *testing.T) {
	for cmd, want := range map[*cobra.Command]bool{newProtect(): false, newUnprotect(): false, addProposal(&cobra.Command{}).cmd: true} {
		if advice := unconfirmedAdvice(cmd); strings.Contains(advice, "--confirm-within") != want {
			t.Errorf("%s: %s", cmd.Name(), advice)
		}
	}
}
