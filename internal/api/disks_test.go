package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"linuxha/client"
	"linuxha/internal/api/forecast"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/report"
	"linuxha/internal/core/event"
	"linuxha/internal/view/health"
	"linuxha/internal/view/status"
)

var slowWrite = event.Disk{Writing: 3 * time.Second}

func TestNoServiceIsReadyWhileAStateDiskIsStalled(t *testing.T) {
	d := newForeseen(t)
	f := forecast.New(d)
	for _, disk := range []event.Disk{{}, slowWrite, {}, {Failed: true}} {
		d.disk = disk
		r, err := f.Fresh(t.Context(), forecast.AskNodes, false)
		if err != nil {
			t.Fatal(err)
		}
		if well := !disk.Stalled(); r.Services[0].Ready != well || (r.Unknown == "") != well || (len(r.Singles) > 0) != well {
			t.Errorf("%+v: ready %t, unknown %q, %d scenarios", disk, r.Services[0].Ready, r.Unknown, len(r.Singles))
		}
		if _, err := f.WhatIf(t.Context(), forecast.AskNodes, []report.Fault{"node:gamma"}); (err != nil) != disk.Stalled() {
			t.Errorf("%+v: a single scenario: %v", disk, err)
		}
	}
}

func TestAStallWarningSaysWhatFollows(t *testing.T) {
	pair := func(s *cluster.State, _ *event.Local) { s.Members = s.Members[:2] }
	for _, c := range []struct {
		name, want string
		change     func(*cluster.State, *event.Local)
	}{
		{"three voters", "the services of alpha move", func(*cluster.State, *event.Local) {}},
		{"a witness", "it runs no services", func(s *cluster.State, _ *event.Local) { s.Members[0].Witness = true }},
		{"two voters", "beta fences alpha", pair},
		{"both of two disks", "cannot commit decisions", func(s *cluster.State, l *event.Local) { pair(s, l); l.Disk = slowWrite }},
		{"two of three disks", "cannot commit decisions", func(_ *cluster.State, l *event.Local) { l.Disk = slowWrite }},
		{"two voters without a device", "cannot commit decisions", func(s *cluster.State, l *event.Local) { pair(s, l); *s = *s.WithConfig(cluster.Config{}) }},
	} {
		d := newForeseen(t)
		d.disk = slowWrite
		s, l := d.State()
		c.change(s, l)
		w := health.Of(status.Of(s, l, time.Now()), nil).Problems
		if !slices.ContainsFunc(w, func(w client.Warning) bool { return w.Code == "disk-stalled" && strings.Contains(w.Hint, c.want) }) {
			t.Errorf("%s: %+v", c.name, w)
		}
	}
}
