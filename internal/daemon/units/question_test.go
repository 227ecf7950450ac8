package units

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/agent/systemd"
)

func TestASlowConfigurationTestIsNoInvalidConfiguration(t *testing.T) {
	program := t.TempDir() + "/nginx"
	if err := os.WriteFile(program, []byte("#!/bin/sh\nexec sleep 60\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var facts client.UnitFacts
	unit := systemd.State{Command: systemd.Command{Words: []string{program}}}
	err := (&Units{o: Options{Daemon: plugintest.New("a")}}).surveySites(ctx, &client.UnitQuestion{Name: "nginx"}, unit, netip.IPv4Unspecified(), &facts)
	if !strings.Contains(fmt.Sprint(err), "timed out") || facts.Invalid != "" {
		t.Errorf("error %v, invalid %q", err, facts.Invalid)
	}
}
