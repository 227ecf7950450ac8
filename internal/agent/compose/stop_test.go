package compose

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

// newAgent has no engine.
func newAgent(t *testing.T) *Agent {
	a, err := open(plugin.Host{Node: "here", Run: t.TempDir(), Log: slog.New(slog.DiscardHandler)}, filepath.Join(t.TempDir(), "none"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

func TestAStopBesideASilentEngineNeedsProof(t *testing.T) {
	var withPolicy container
	withPolicy.HostConfig.RestartPolicy.Name = "always"
	for name, c := range map[string]struct {
		seen     sighting
		isAsking bool
		isProven bool
	}{
		"all containers are known":      {sight([]container{{ID: "a"}}), false, true},
		"a start is unanswered":         {sight([]container{{ID: "a"}}), true, false},
		"Docker would restart one":      {sight([]container{withPolicy}), false, false},
		"the engine has never answered": {sighting{}, false, false},
	} {
		a := newAgent(t)
		p := a.project("shop")
		err := errors.Join(a.hold(p, event.Operation{}, running, nil), a.change(p, func(r *run) { r.Seen, r.IsAsking = c.seen, c.isAsking }))
		if err != nil {
			t.Fatal(err)
		}
		if err := a.endWithoutEngine(t.Context(), p, errSilent); (err == nil) != c.isProven {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func newVolume(t *testing.T, file string) volume {
	v := volume{Name: "shop_rows", Driver: "local", Mountpoint: filepath.Join(t.TempDir(), "volumes/shop_rows/_data")}
	if err := errors.Join(os.MkdirAll(v.Mountpoint, 0o755), os.WriteFile(filepath.Join(v.Mountpoint, file), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAVolumeKeepsItsFilesThroughItsLinkAndBack(t *testing.T) {
	v := newVolume(t, "row")
	for _, step := range []func(volume) error{func(v volume) error { return renameVolumes([]volume{v}) }, returnVolume} {
		wasLink := v.target() != ""
		err := step(v)
		if _, lost := os.Stat(filepath.Join(v.Mountpoint, "row")); err != nil || lost != nil || wasLink == (v.target() != "") {
			t.Fatalf("%v, %v; it leads to %q", err, lost, v.target())
		}
	}
}

func TestALinkDeletesNoFile(t *testing.T) {
	a, v, target := newAgent(t), newVolume(t, "stray"), t.TempDir()
	if err := a.link(v, target, cluster.ProjectRecord{}); err == nil || !strings.Contains(err.Error(), "its files are still in") {
		t.Errorf("a first start would hide the only data: %v", err)
	}
	err := a.link(v, target, cluster.ProjectRecord{Images: []cluster.ProjectImage{{}}})
	if _, lost := os.Stat(v.beside() + ".set-aside/stray"); err != nil || lost != nil || v.target() != target {
		t.Errorf("%v, %v; it leads to %q", err, lost, v.target())
	}
}
