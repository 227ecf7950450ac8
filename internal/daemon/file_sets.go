package daemon

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"linuxha/client"
	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files"
	"linuxha/internal/driver/stream"
	"linuxha/internal/host/cadence"
)

func (r Root) fileSets() string { return r.path("var/lib/ha/files") }

func (d *Daemon) newFileKeeper() *files.Keeper {
	state := func() *cluster.State { s, _ := d.State(); return s }
	return files.New(files.Options{
		Node: d.settings.Node, Root: strings.TrimSuffix(d.root.path(), "/"), Dir: d.root.fileSets(), State: state, Service: fileService{d}, Log: d.log,
		Dial: func(ctx context.Context, node string) (net.Conn, error) {
			return d.connect(ctx, state().Member(node), stream.ProtocolFiles)
		},
		Announce: func(ctx context.Context, text string) {
			ctx, cancel := context.WithTimeout(ctx, plugin.CommitTime)
			defer cancel()
			d.announceOrLog(ctx, cluster.Event{Kind: "node", Text: text})
		},
		Changed: func() {
			if l := d.life.Load(); l != nil {
				l.noteFinding()
			}
		},
	})
}

func (d *Daemon) serveFiles(conn *tls.Conn, peer string) {
	defer conn.Close()
	l := d.life.Load()
	state, _ := d.State()
	if l == nil || !d.fromMember(conn, peer) || !state.KeepsFiles(state.Member(peer), cluster.FileSet{}) {
		return
	}
	ctx, cancel := l.context()
	go func() {
		defer cancel()
		d.files.Serve(ctx, conn)
	}()
	<-ctx.Done() // a daemon that restarts must not wait for an undo: its successor completes that
}

// watchFiles needs no timer in a cluster without files blocks.
func (l *life) watchFiles() {
	ctx, cancel := l.context()
	defer cancel()
	l.node().AwaitApplied(ctx, 0)
	var seen *cluster.State
	for active := false; ctx.Err() == nil; {
		changed := l.d.Changed()
		if state, _ := l.d.State(); state != seen {
			seen, active = state, l.d.files.Watch(ctx)
		}
		var tick <-chan time.Time
		if active {
			tick = cadence.Next(plugin.ReportPause)
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-tick:
			seen = nil
		}
	}
}

// Files carries out 'ha files'.
func (d *Daemon) Files(ctx context.Context, by string, r client.FilesRequest, tell func(client.FilesUpdate)) error {
	if r.Action == client.FilesDiff {
		plan, err := d.files.Diff(ctx, r)
		if err == nil {
			tell(client.FilesUpdate{Plan: plan})
		}
		return err
	}
	began, undoesEdits := false, false
	version, err := d.files.Push(ctx, r, func(u client.FilesUpdate) {
		began = began || u.Step != ""
		undoesEdits = undoesEdits || u.Plan != nil && u.Plan.UndoesEdits
		tell(u)
	})
	if !began {
		return err
	}
	e := cluster.Event{Kind: "node", Details: cluster.Ordered(by), Text: fmt.Sprintf("the %s of the files %s by %s ", r.Action, r.Set, by)}
	switch {
	case err != nil:
		e.Severity, e.Text = "warning", e.Text+"has failed" // the error may quote a file
	case undoesEdits:
		e.Text += "has undone the edits on " + d.settings.Node
	default:
		e.Text += fmt.Sprintf("has installed version %d on %s", version.Number, strings.Join(version.Nodes, ", "))
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), plugin.CommitTime)
	defer cancel()
	if d.announceOrLog(ctx, e) {
		d.awaitFileReports(ctx, r.Set, version)
	}
	return err
}

func (d *Daemon) announceOrLog(ctx context.Context, e cluster.Event) (announced bool) {
	if _, local := d.State(); local.CanCommit() && d.announce(ctx, e) == nil {
		return true
	}
	d.log.Info(e.Text)
	return false
}

// awaitFileReports lets the next command see the result of a push.
func (d *Daemon) awaitFileReports(ctx context.Context, id string, v cluster.FilesVersion) {
	for l := d.life.Load(); l != nil && ctx.Err() == nil; l = d.life.Load() {
		state, _ := d.State()
		if !slices.ContainsFunc(state.Members, func(m cluster.Member) bool {
			return slices.Contains(v.Nodes, m.Name) && m.Files(id).Version.Compare(v) < 0
		}) {
			return
		}
		l.node().AwaitApplied(ctx, state.Index)
	}
}
