package mirror

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/volume"
	"linuxha/internal/driver/esp"
	"linuxha/internal/driver/gate"
)

// onlyProgram leaves one program on the path, which prints a text. Any other one fails to start.
func onlyProgram(t *testing.T, name, output string) {
	directory := t.TempDir()
	script := "#!/bin/sh\necho '" + output + "'\n"
	if err := os.WriteFile(filepath.Join(directory, name), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", directory)
}

func TestBlocksThatARecheckCannotReadStayDifferent(t *testing.T) {
	const marked = 2 * blockSize
	in := &instance{drbd: newDRBD(plugin.Host{Run: t.TempDir()}, "data")}
	for unreadable, program := range map[string]string{"the bitmap": "blockdev", "the blocks": "drbdmeta"} {
		onlyProgram(t, program, dump)
		_, different, err := in.findDifferences(t.Context(), volume.Record{}, marked)
		if err == nil || different != marked {
			t.Errorf("without %s, %d bytes differ (%v)", unreadable, different, err)
		}
	}
}

func TestAFailedLookComparesNoAddresses(t *testing.T) {
	d := newDRBD(plugin.Host{}, "data")
	ends := linkEnds{netip.MustParseAddrPort("10.0.0.1:7800"), netip.MustParseAddrPort("10.0.0.2:7800")}
	onlyProgram(t, "drbdadm", "")
	if compared, hasChanged := d.compareAddresses(t.Context(), ends); compared == ends || hasChanged {
		t.Errorf("got %v and %v, so the driver would not look again", compared, hasChanged)
	}
	onlyProgram(t, "drbdsetup", "_this_host {\naddress ipv4 10.0.0.9:7800;")
	if compared, hasChanged := d.compareAddresses(t.Context(), ends); compared != ends || !hasChanged {
		t.Errorf("the next look returns %v and %v", compared, hasChanged)
	}
}

func TestTheFaultOfAGateLastsThroughTheNextAttempt(t *testing.T) {
	var g clearGate
	var duringAttempt string
	blockClear = func(gate.Replication, func(error), func(error)) (*gate.Gate, error) {
		duringAttempt = g.lastFault()
		return nil, errors.New("no BPF")
	}
	defer func() { blockClear = gate.BlockClear }()
	g.block(esp.Path{})
	g.block(esp.Path{})
	if duringAttempt != "no BPF" || g.lastFault() != "no BPF" {
		t.Errorf("the fault was %q during the second attempt, and is %q", duringAttempt, g.lastFault())
	}
}

func TestAPrimaryOutlastsASlowLookAtIt(t *testing.T) {
	in := &instance{drbd: newDRBD(plugin.Host{}, "data")}
	hangs := func(ctx context.Context) (kernelStatus, error) {
		<-ctx.Done()
		return kernelStatus{}, ctx.Err()
	}
	for _, isPrimary := range []bool{true, false} {
		in.note(kernelStatus{Status: volume.Status{Exists: true, Primary: isPrimary}})
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		status, err := in.recentStatus(ctx, hangs, time.Millisecond)
		cancel()
		if outlasts := err == nil && status.Primary; outlasts != isPrimary {
			t.Errorf("primary %t: got %+v and %v", isPrimary, status, err)
		}
	}
}
