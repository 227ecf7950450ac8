package files

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/plugin/plugintest"
	"linuxha/internal/cluster"
)

func TestTheFilesOfANewBlockAreReported(t *testing.T) {
	root, daemon := t.TempDir(), plugintest.New("a")
	if err := os.WriteFile(filepath.Join(root, "site.conf"), []byte("listen 80"), 0o644); err != nil {
		t.Fatal(err)
	}
	feature := NewFeature(Host{
		Daemon: daemon, Node: "a", Root: root, Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Runtime:  func() *Runtime { return nil },
		Announce: func(context.Context, cluster.Event) error { return nil },
	})
	plugintest.Run(t, feature)
	daemon.Configure(cluster.Config{Files: []cluster.FileSet{{ID: "site", FileScope: cluster.FileScope{Paths: []string{"/site.conf"}}}}})

	plugintest.Await(t, "the collectors are woken", func() bool { return daemon.Woken(plugin.StatusAndReports) > 0 })
	daemon.Publish(t, feature)
	if report := daemon.Self().Files("site"); report.Digest == "" {
		t.Errorf("got %+v", report)
	}
}
